"""A stand-in for Hugo's releases at GitHub."""

import contextlib
import hashlib
import io
import os
import subprocess
import sys
import tarfile
from collections.abc import Iterator
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from harness.gitea import Gitea

PORT = 8099
LATEST = "0.170.1"


def add_release(folder: Path, version: str, program: bytes = b"") -> Path:
    """Writes a release, and returns its checksums file. By default, its Hugo makes a page with its version and URL."""
    script = f'#!/bin/sh\n[ "$1" = version ] || {{ mkdir public; printf %s "{version} $URL" >public/index.html; }}\n'
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w:gz", compresslevel=1) as tar:
        # A push gets an archive of this size in several parts.
        for name, content in (("LICENSE", os.urandom(600_000)), ("hugo", program or script.encode())):
            member = tarfile.TarInfo(name)
            member.size, member.mode = len(content), 0o755
            tar.addfile(member, io.BytesIO(content))
    checksums = folder / f"download/v{version}/hugo_{version}_checksums.txt"
    checksums.parent.mkdir(parents=True, exist_ok=True)
    names = [f"hugo_extended_{version}_linux-{processor}.tar.gz" for processor in ("amd64", "arm64")]
    for name in names:
        checksums.with_name(name).write_bytes(archive.getvalue())
    digest = hashlib.sha256(archive.getvalue()).hexdigest()
    checksums.write_text("".join(f"{digest}  {name}\n" for name in names), encoding="ascii")
    return checksums


@contextlib.contextmanager
def serving(folder: Path, gitea: Gitea) -> Iterator[str]:
    """Serves a folder's releases on Gitea's host, and yields their URL."""
    command = ["nsenter", f"--net=/run/netns/{gitea.namespace}", "--", sys.executable, "-B", __file__]
    environment = os.environ | {"PYTHONPATH": os.pathsep.join(sys.path)}
    with subprocess.Popen(command, cwd=folder, env=environment) as server:
        try:
            gitea.lab.wait_until(lambda: gitea.lab.http("/", gitea.address, port=PORT).status == 200, "it listens")
            yield f"http://{gitea.address}:{PORT}"
        finally:
            server.kill()


class Handler(SimpleHTTPRequestHandler):
    """Serves files, and redirects /latest as GitHub does."""

    def do_GET(self) -> None:
        if self.path != "/latest":
            super().do_GET()
            return
        self.send_response(302)
        self.send_header("Location", f"/tag/v{LATEST}")
        self.send_header("Content-Length", "0")
        self.end_headers()


if __name__ == "__main__":
    ThreadingHTTPServer(("", PORT), Handler).serve_forever()
