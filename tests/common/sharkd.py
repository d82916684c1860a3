# SPDX-License-Identifier: GPL-2.0-or-later
"""Dissects frames in any order."""

import json
import subprocess

from tests.common.tshark import Tshark


class Sharkd:
    """A sharkd client. sharkd redissects frames in any order, like selecting packets in the GUI."""

    def __init__(self, tshark: Tshark, path: str) -> None:
        # "-" makes it read commands from stdin
        command = tshark.command(["-"], program="sharkd")
        self.process = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
        )
        self.number = 0
        self.call("load", file=path)

    def call(self, method: str, **params) -> dict:
        self.number += 1
        request = {"jsonrpc": "2.0", "id": self.number, "method": method, "params": params}
        assert self.process.stdin and self.process.stdout
        self.process.stdin.write(json.dumps(request) + "\n")
        self.process.stdin.flush()
        response = json.loads(self.process.stdout.readline())
        assert "error" not in response, response
        return response["result"]

    def kafka(self, frame: int) -> list[dict]:
        tree = self.call("frame", frame=frame, proto=True)["tree"]
        return [node for node in tree if node.get("f") == "kafka"]

    def close(self) -> None:
        assert self.process.stdin
        self.process.stdin.close()
        self.process.wait(30)
