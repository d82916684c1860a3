# SPDX-License-Identifier: GPL-2.0-or-later
"""The value of --ports."""

import argparse
import re

DEFAULT_PORT = "9092"  # The plugin's.


def parse_ports(text: str) -> list[range]:
    """Parses a list such as "9093,19092-19094". Raises argparse.ArgumentTypeError."""
    spans = []
    for part in text.split(","):
        match = re.fullmatch(r"(\d{1,5})(?:-(\d{1,5}))?", part.strip())
        spans.append(range(int(match[1]), int(match[2] or match[1]) + 1) if match else range(0))
    if not all(span and span[0] > 0 and span[-1] < 65536 for span in spans):
        raise argparse.ArgumentTypeError("expected TCP ports, such as 9093 or 9093,19092-19094")
    return spans


def configured_ports(tshark: list[str]) -> set[int]:
    """Returns the ports that a tshark command decodes as Kafka."""
    setting = [DEFAULT_PORT, *(word for word in tshark if word.startswith("kafka.tcp.ports:"))][-1]
    spans = re.findall(r"(\d+)(?:-(\d+))?", setting)
    return {port for low, high in spans for port in range(int(low), int(high or low) + 1)}


def format_ports(ports: list[range]) -> str:
    return ",".join(f"{span[0]}-{span[-1]}" if len(span) > 1 else str(span[0]) for span in ports)
