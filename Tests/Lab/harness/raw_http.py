"""HTTP/1.1 as bytes: what is sent is what a test wrote, and what came back is taken apart without a server's help."""

import gzip
import socket

import brotli
from lab import Answer
from namespace import socket_in


def exchange(namespace: str, address: tuple[str, int], request: bytes, timeout: float = 20) -> bytes:
    """Sends these bytes at once, and answers all that comes until the server closes."""
    with socket_in(namespace, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(timeout)
        wire.connect(address)
        wire.sendall(request)
        parts = []
        while part := wire.recv(65536):
            parts.append(part)
        return b"".join(parts)


def until(wire: socket.socket, wanted: bytes) -> bytes:
    """Reads until these bytes have come; fails if the connection ends first."""
    received = b""
    while wanted not in received:
        part = wire.recv(65536)
        assert part, f"the connection ended after {received[-200:]!r}"
        received += part
    return received


def replies(received: bytes, methods: list[str]) -> list[Answer]:
    """Takes the responses to requests with these methods apart (RFC 9112 §6.3); fails if they don't add up."""
    found: list[Answer] = []
    for method in methods:
        status = 100
        while 100 <= status < 200:
            if not received:
                return found
            head, end, received = received.partition(b"\r\n\r\n")
            assert end, f"a head without an end: {head!r}"
            first, *lines = head.decode("latin-1").split("\r\n")
            version, status_text, _ = first.split(" ", 2)
            assert version == "HTTP/1.1", first
            status = int(status_text)
        headers: dict[str, str] = {}
        for line in lines:
            name, colon, value = line.partition(":")
            assert colon and name == name.strip(), line
            name = name.lower()
            headers[name] = f"{headers[name]}, {value.strip()}" if name in headers else value.strip()
        if method == "HEAD" or status in (204, 304):
            body = b""
        elif headers.get("transfer-encoding") == "chunked":
            body, received = _chunks(received)
        elif "content-length" in headers:
            length = int(headers["content-length"])
            assert len(received) >= length, f"{len(received)} bytes of {length} of {first!r}"
            body, received = received[:length], received[length:]
        else:
            body, received = received, b""
        found.append(Answer(status, headers, body))
    assert not received, f"more than was asked for: {received[:200]!r}"
    return found


def _chunks(received: bytes) -> tuple[bytes, bytes]:
    """The content of chunks, and what comes after them; trailers are not expected."""
    body = b""
    while True:
        size, _, received = received.partition(b"\r\n")
        length = int(size, 16)
        body += received[:length]
        assert received[length : length + 2] == b"\r\n", size
        received = received[length + 2 :]
        if length == 0:
            return body, received


def content(reply: Answer) -> bytes:
    """The content without its coding."""
    unpack = {"gzip": gzip.decompress, "br": brotli.decompress}.get(reply.headers.get("content-encoding", ""), bytes)
    return unpack(reply.body) if reply.body else b""
