"""Asks the script fetch-source as the daemon does, for tests of the script alone."""

import io
import socket
import tarfile
from dataclasses import dataclass, field

from harness.sandboxes import Sandboxes


@dataclass
class Response:
    """The response's lines by their first word, and the archive's files and links by path."""

    lines: dict[str, list[str]] = field(default_factory=dict)
    files: dict[str, bytes] = field(default_factory=dict)
    links: dict[str, str] = field(default_factory=dict)

    @property
    def error(self) -> str:
        """The error's kind, address and detail; empty if there is none."""
        return "".join(self.lines.get("error", []))


def send(
    sandboxes: Sandboxes,
    address: str,
    operation: str = "folder",
    *,
    branch: str = "main",
    folder: str = "",
    token: str = "",
    known_hosts: str = "",
    keys: dict[str, str] | None = None,
    seconds: int = 300,
    max_kib: int = 1 << 20,
) -> socket.socket:
    """Sends a request, and returns its connection."""
    fields = [operation, seconds, max_kib, address, branch, folder, token, known_hosts, len(keys or {})]
    fields += [text for pair in (keys or {}).items() for text in pair]
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(300)
    connection.connect(sandboxes.environment["BRAMBLE_FETCHER"])
    connection.sendall("".join(f"{text}\0" for text in fields).encode())
    return connection


def receive(connection: socket.socket) -> Response:
    """Reads the response, and closes the connection."""
    with connection, connection.makefile("rb") as stream:
        header, archive = stream.read().split(b"\0", 1)
    response = Response()
    for line in header.decode().splitlines():
        keyword, _, rest = line.partition(" ")
        response.lines.setdefault(keyword, []).append(rest)
    assert [len(archive)] == [int(size) for size in response.lines.get("archive", ["0"])]
    if archive:
        with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
            for member in tar:
                name = member.name.removeprefix("./")
                if member.issym():
                    response.links[name] = member.linkname
                elif content := tar.extractfile(member):
                    response.files[name] = content.read()
    return response
