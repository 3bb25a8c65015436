"""A web server for bundles and `update.json`, and what the tests of bundles share.

Like GitHub's releases, it redirects twice, and the last URL is signed, valid once, and has no files beside it.
"""

import contextlib
import hashlib
import json
import os
import re
import secrets
import socket
import ssl
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from harness.cluster_settings import run
from harness.issuer import ADDRESS as CLIENT
from lab import Lab
from namespace import within
from node import Node
from updates.card import COMPATIBLE

PORT = 8124


class ReleaseServer(ThreadingHTTPServer):
    """Serves `files`. `cuts` has the numbers of bytes after which the next responses with a bundle break off."""

    daemon_threads = True

    def __init__(self, scheme: str) -> None:
        super().__init__((CLIENT, PORT), _Handler)
        self.base = f"{scheme}://{CLIENT}:{PORT}/latest"
        self.feed = f"{self.base}/update.json"
        self.files: dict[str, bytes] = {}
        self.cuts: list[int] = []
        self.has_ranges = True
        self.signed: dict[str, str] = {}
        # The name and the first byte of each file that was sent.
        self.requests: list[tuple[str, int]] = []

    def server_bind(self) -> None:
        """Binds without the lookup of a name, for which the lab has no resolver."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(self.server_address)

    def release(self, version: str, content: bytes, compatible: str = COMPATIBLE) -> str:
        """Makes a bundle the latest one, and returns its URL."""
        name = f"bramble-{version}.raucb"
        entry = {"compatible": compatible, "url": name, "sha256": digest(content), "size": len(content)}
        other = entry | {"compatible": "other-board", "url": "other.raucb"}
        self.files[name] = content
        self.files["update.json"] = json.dumps({"version": version, "bundles": [other, entry], "new": 1}).encode()
        return f"{self.base}/{name}"

    @property
    def looks(self) -> int:
        """How often `update.json` was read."""
        return self.requests.count(("update.json", 0))

    @property
    def downloads(self) -> list[int]:
        """The first byte of each response with a bundle."""
        return [start for name, start in self.requests if name.endswith(".raucb")]


class _Handler(BaseHTTPRequestHandler):
    server: ReleaseServer
    protocol_version = "HTTP/1.1"

    def log_message(self, *_: object) -> None:
        pass

    def handle(self) -> None:
        with contextlib.suppress(OSError):
            super().handle()

    def _head(self, status: int, length: int = 0, **headers: str) -> None:
        self.send_response(status)
        for name, value in (headers | {"Content_Length": str(length)}).items():
            self.send_header(name.replace("_", "-"), value)
        self.end_headers()

    def do_GET(self) -> None:
        folder, _, name = self.path[1:].partition("/")
        if folder == "latest":
            self._head(302, Location=f"/tag/{name}")
        elif folder == "tag" and name in self.server.files:
            path = f"/blob/{secrets.token_hex(8)}?signature={'a%2F' * 250}"
            self.server.signed[path] = name
            self._head(302, Location=self.server.base.removesuffix("/latest") + path)
        elif self.path in self.server.signed:
            self._send(self.server.signed.pop(self.path))
        else:
            self._head(404)

    def _send(self, name: str) -> None:
        content = self.server.files[name]
        tag, start = f'"{digest(content)}"', 0
        asked = re.fullmatch(r"bytes=(\d+)-", self.headers["Range"] or "")
        if asked and self.server.has_ranges and self.headers["If-Range"] == tag:
            start = int(asked[1])
            self._head(
                206, len(content) - start, ETag=tag, Content_Range=f"bytes {start}-{len(content) - 1}/{len(content)}"
            )
        else:
            self._head(200, len(content), ETag=tag)
        self.server.requests.append((name, start))
        self.close_connection = bool(self.server.cuts) and name.endswith(".raucb")
        self.wfile.write(memoryview(content)[start:][: self.server.cuts.pop(0) if self.close_connection else None])


@contextlib.contextmanager
def release_server(lab: Lab, certificates: str = "") -> Iterator[ReleaseServer]:
    """Runs the server at the lab's client, with HTTPS if a folder with cert.pem and key.pem is given."""
    with within(lab.client, lambda: ReleaseServer("https" if certificates else "http")) as server:
        if certificates:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(f"{certificates}/cert.pem", f"{certificates}/key.pem")
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


def digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def stored(node: Node) -> dict[str, int]:
    """The size of each file in a running node's folder for bundles."""
    sizes = {}
    for path in Path(f"/proc/{node.pid}/root{node.data_path}/updates").glob("*"):
        with contextlib.suppress(FileNotFoundError):
            sizes[path.name] = path.stat().st_size
    return sizes


def wait_stored(content: bytes, *nodes: Node) -> None:
    """Waits until these nodes have this bundle, and no other."""
    name = f"{digest(content)}.raucb"
    for node in nodes:
        node.lab.wait_until(lambda node=node: list(stored(node)) == [name], f"{node.name} has the bundle", 180)
        assert digest(Path(node.data_path, "updates", name).read_bytes()) == digest(content)


def as_file(lab: Lab, content: bytes) -> str:
    """Writes a bundle, and returns its path."""
    path = os.path.join(lab.directory, f"{digest(content)[:8]}.raucb")
    Path(path).write_bytes(content)
    return path


def update_status(node: Node) -> dict:
    return node.status().report.get("update", {})


def wait_cards(*nodes: Node, count: int = 0) -> None:
    """Waits until these nodes know the systems of so many cards, or of as many as they are."""
    for node in nodes:
        node.lab.wait_until(
            lambda node=node: (
                sum("version" in entry for entry in update_status(node).get("nodes", [])) == (count or len(nodes))
            ),
            f"{node.name} knows the cards",
        )


def start_update(node: Node, *words: str) -> None:
    """Starts an update, and doesn't wait for it. The exit status is 3 if it already waits for the owner."""
    done = run(node, "update", *words, "--no-wait")
    assert done.returncode in (0, 3), f"{done.stdout}{done.stderr}\n{node.lab.describe()}"


def failure(node: Node, *words: str) -> str:
    """The output of a `bramble update` that must fail, on one line."""
    done = run(node, "update", *words)
    assert done.returncode == 1, done.stdout + done.stderr
    return " ".join((done.stdout + done.stderr).split())
