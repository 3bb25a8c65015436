"""Stands in for bramble-helper.socket. It never runs systemctl: a "restart" only stops the daemon, as systemd would.

The real helper is tested in Tests/System/test_helper.py.
"""

import json
import os
import signal
import socketserver
import threading
import time

from node import Node


class Helper:
    """The helper of one node. Use it in a `with` statement, and start the node with `start_node`."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.path = os.path.join(node.directory, "helper")
        # What the daemon has sent, except "ping".
        self.commands: list[str] = []
        # If set, a restart fails with this reason.
        self.failure = ""
        self._journal: list[tuple[str, str]] = []
        respond = self._respond

        class Handler(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                lines = respond(self.rfile.readline().decode().strip())
                self.wfile.write("".join(line + "\n" for line in lines).encode())

        self._server = socketserver.ThreadingUnixStreamServer(self.path, Handler)
        self._thread = threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.05})

    def __enter__(self) -> "Helper":
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._server.shutdown()
        self._thread.join()
        self._server.server_close()

    def start_node(self, write: bool = True) -> None:
        """Starts the daemon, which knows this helper."""
        self.node.start(write=write, environment={"BRAMBLE_HELPER": self.path})

    def add_line(self, program: str, text: str, priority: int = 6) -> None:
        """Adds a line to the journal of "app NAME" or "tunnel NAME", in journalctl's format."""
        entry = {
            "__CURSOR": f"s=1;i={len(self._journal):x};b=1",
            "__MONOTONIC_TIMESTAMP": str(time.monotonic_ns() // 1000),
            "PRIORITY": str(priority),
            "MESSAGE": text if text.isprintable() else list(text.encode()),
        }
        self._journal.append((program, json.dumps(entry)))

    def _respond(self, command: str) -> list[str]:
        if command == "ping":
            return ["ok"]
        self.commands.append(command)
        if command in ("reboot", "poweroff"):
            if self.failure:
                return [f"error {self.failure}"]
            self.node.signal(signal.SIGTERM)
            return ["ok"]
        _, kind, name, count, *_ = command.split()
        return [entry for program, entry in self._journal if program == f"{kind} {name}"][-int(count) :] + ["ok"]
