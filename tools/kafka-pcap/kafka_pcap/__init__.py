# SPDX-License-Identifier: GPL-2.0-or-later
"""The kafka-pcap command."""

__version__ = "1.0.0"
