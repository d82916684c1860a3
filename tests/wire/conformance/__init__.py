# SPDX-License-Identifier: GPL-2.0-or-later
"""Conformance tests: compare the dissection, field by field, with messages serialized by Kafka's Java classes."""
