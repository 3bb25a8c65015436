"""Opens many HTTP connections to one node."""

import socket

from lab import Lab
from namespace import within
from node import Node

PAGE = b"GET / HTTP/1.1\r\nHost: a\r\n\r\n"


def connect(lab: Lab, node: Node, count: int) -> list[socket.socket]:
    """Connections of the client that have asked for the page."""

    def open_all() -> list[socket.socket]:
        made = []
        for _ in range(count):
            wire = socket.socket()
            wire.settimeout(20)
            wire.connect((node.address, 80))
            wire.sendall(PAGE)
            made.append(wire)
        return made

    return within(lab.client, open_all)


def answers(wire: socket.socket) -> bool:
    """Whether something comes before the end."""
    try:
        return wire.recv(12) == b"HTTP/1.1 200"
    except OSError:
        return False
