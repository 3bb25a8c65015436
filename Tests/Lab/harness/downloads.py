"""Large downloads that stay open while a test changes the cluster."""

import os
import socket
import time
from collections.abc import Iterable

from lab import FLOATING, Lab
from namespace import socket_in
from node import Node


class Download:
    """A client that has begun to read a large file from a floating address, and reads on when it is told to."""

    def __init__(self, lab: Lab, address: str = FLOATING) -> None:
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        self.wire = socket_in(lab.client, family, socket.SOCK_STREAM)
        self.wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        self.wire.settimeout(30)
        self.wire.connect((address, 80))
        self.wire.sendall(b"GET /large HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
        self.received = self.wire.recv(1000)

    @property
    def served_by(self) -> str:
        """The node that sends it."""
        head = self.received.split(b"\r\n\r\n", 1)[0].decode().lower()
        return head.split("x-served-by: ")[1].split("\r\n")[0]

    def finish(self) -> bytes:
        """Reads the rest, as fast as it can."""
        self.wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 20)
        while piece := self.wire.recv(65536):
            self.received += piece
        self.wire.close()
        return self.received.split(b"\r\n\r\n", 1)[1]


def large_file(nodes: Iterable[Node], size: int = 1 << 20) -> bytes:
    """Puts one large file into the site of each node."""
    content = os.urandom(size)
    for node in nodes:
        with open(os.path.join(node.site_path, "large"), "wb") as file:
            file.write(content)
    return content


def downloads_from_all(lab: Lab, address: str = FLOATING) -> dict[str, Download]:
    """A download that each node has begun to send, by the names of the nodes."""
    found: dict[str, Download] = {}
    end = time.monotonic() + 60
    while len(found) < len(lab.nodes):
        assert time.monotonic() < end, lab.describe()
        download = Download(lab, address)
        if download.served_by in found:
            download.wire.close()
        else:
            found[download.served_by] = download
    return found
