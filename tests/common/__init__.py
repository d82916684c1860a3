# SPDX-License-Identifier: GPL-2.0-or-later
"""Shared test helpers: a tshark runner, capture readers and writers, and an independent Kafka stream splitter."""
