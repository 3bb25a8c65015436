"""A TLS front for docker-registry that adds Docker Hub's tokens, redirects to a CDN and pull limit."""

import base64
import contextlib
import http.client
import json
import re
import secrets
import socket
import socketserver
import ssl
import threading
import time
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from urllib.parse import parse_qs, urlsplit

from namespace import enter, within

BACKEND = "127.0.0.1:5000"
CDN = "production.cloudflare.docker.com"
NAMES = ("docker.io", "registry-1.docker.io", "auth.docker.io", "ghcr.io", CDN)
LIMITED = ("You have reached your pull rate limit. You may increase the limit by authenticating and upgrading: "
           "https://www.docker.com/increase-rate-limits")


class Front:
    """Serves port 443 in a namespace. A repository's name begins with its registry's, here and in the backend."""

    # Whether a manifest's GET gets a 429.
    is_limited = False
    # One limit for all blob downloads together.
    bytes_per_second: float | None = None
    # Authorized GETs, also refused ones. A pull through an index takes two.
    manifest_gets = 0
    blob_bytes = 0

    def __init__(self, namespace: str, certificate: Path, key: Path) -> None:
        self.namespace = namespace
        # Each repository's user:token, or None for a public one.
        self.logins: dict[str, str | None] = {}
        # The repository that each token may pull.
        self.tokens: dict[str, str] = {}
        self.lock = threading.Lock()
        self.is_stopped = False
        self._line_free_at = 0.0
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(certificate, key)

    def start(self) -> None:
        self._server = within(self.namespace, lambda: Server(self))
        threading.Thread(target=self._serve, daemon=True).start()

    def _serve(self) -> None:
        # The handlers' threads inherit the namespace.
        enter(self.namespace)
        self._server.serve_forever(poll_interval=0.05)

    def stop(self) -> None:
        self.is_stopped = True
        self._server.shutdown()
        self._server.server_close()

    @staticmethod
    def has_backend() -> bool:
        """Whether docker-registry listens in the caller's namespace."""
        with contextlib.suppress(ConnectionError), contextlib.closing(http.client.HTTPConnection(BACKEND)) as backend:
            backend.connect()
            return True
        return False

    def transmit(self, size: int) -> None:
        """Counts a piece of a blob, and waits until the line has carried it."""
        with self.lock:
            self.blob_bytes += size
            if not self.bytes_per_second:
                return
            # The slack makes up for sleeps that took too long.
            self._line_free_at = max(self._line_free_at, time.monotonic() - 0.05) + size / self.bytes_per_second
            end = self._line_free_at
        time.sleep(max(0, end - time.monotonic()))


class Server(socketserver.ThreadingTCPServer):
    daemon_threads = True
    request_queue_size = 64

    def __init__(self, front: Front) -> None:
        super().__init__(("", 443), Handler)
        self.front = front

    def finish_request(self, request: socket.socket | tuple[bytes, socket.socket], client_address: object) -> None:
        assert isinstance(request, socket.socket)
        request.settimeout(60)
        # Clients reject the certificate, or lose their power.
        with contextlib.suppress(OSError), self.front.tls.wrap_socket(request, server_side=True) as connection:
            Handler(connection, client_address, self)


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Server

    def log_message(self, format: str, *args: object) -> None:
        pass

    def do_GET(self) -> None:
        front, url = self.server.front, urlsplit(self.path)
        registry = "ghcr.io" if self.headers["Host"] == "ghcr.io" else "docker.io"
        credentials = self.headers.get("Authorization", "").partition(" ")[2]
        if front.is_stopped:
            self.close_connection = True
        elif self.headers["Host"] == CDN:
            self.forward(url.path, is_blob=True)
        elif url.path == "/token":
            scope = parse_qs(url.query).get("scope", ["::"])[0].split(":")[1]
            self.issue_token(registry, scope, base64.b64decode(credentials).decode())
        elif match := re.fullmatch(r"/v2/(.+)/(manifests|blobs|tags)/[^/]+", url.path):
            if front.tokens.get(credentials) == f"{registry}/{match[1]}":
                self.pull(f"/v2/{registry}{url.path.removeprefix('/v2')}", match[2])
            else:
                error = ',error="insufficient_scope"' if credentials in front.tokens else ""
                self.challenge(registry, f',scope="repository:{match[1]}:pull"{error}')
        elif credentials in front.tokens:
            self.answer(200, {})
        else:
            self.challenge(registry, "")

    do_HEAD = do_GET

    def challenge(self, registry: str, details: str) -> None:
        host, service = ("auth.docker.io", "registry.docker.io") if registry == "docker.io" else (registry, registry)
        header = f'Bearer realm="https://{host}/token",service="{service}"{details}'
        self.refuse(401, "UNAUTHORIZED", "authentication required", {"WWW-Authenticate": header})

    def issue_token(self, registry: str, name: str, login: str) -> None:
        """For an unknown or forbidden repository, Docker Hub issues a token without access, and ghcr.io none."""
        front, repository = self.server.front, f"{registry}/{name}"
        is_wrong = bool(login) and login not in front.logins.values()
        may_pull = repository in front.logins and front.logins[repository] in (None, login)
        if registry == "ghcr.io" and (is_wrong or name and not may_pull):
            self.refuse(403, "DENIED", "requested access to the resource is denied", {})
        elif is_wrong:
            self.answer(401, {"details": "incorrect username or password"})
        else:
            token = secrets.token_urlsafe()
            front.tokens[token] = repository if may_pull else ""
            self.answer(200, {"token": token, "access_token": token, "expires_in": 300})

    def pull(self, path: str, kind: str) -> None:
        front = self.server.front
        if kind == "blobs":
            return self.answer(307, {}, {"Location": f"https://{CDN}{path}"})
        remaining = 0 if front.is_limited else max(1, 100 - front.manifest_gets)
        limits = {"ratelimit-limit": "100;w=21600", "ratelimit-remaining": f"{remaining};w=21600",
                  "docker-ratelimit-source": self.client_address[0]}
        if kind == "manifests" and self.command == "GET":
            with front.lock:
                front.manifest_gets += 1
            if front.is_limited:
                return self.refuse(429, "TOOMANYREQUESTS", LIMITED, limits)
        self.forward(path, limits)

    def forward(self, path: str, headers: dict[str, str] | None = None, is_blob: bool = False) -> None:
        front = self.server.front
        passed = {name: ", ".join(values) for name in ("Accept", "Range") if (values := self.headers.get_all(name))}
        with contextlib.closing(http.client.HTTPConnection(BACKEND, timeout=60)) as backend:
            backend.request(self.command, path, headers=passed)
            answer = backend.getresponse()
            self.send_head(answer.status, dict(answer.getheaders()) | (headers or {}))
            while not front.is_stopped and (piece := answer.read(1 << 16)):
                if is_blob:
                    front.transmit(len(piece))
                self.wfile.write(piece)
            self.close_connection |= answer.length != 0

    def refuse(self, status: int, code: str, message: str, headers: dict[str, str]) -> None:
        self.answer(status, {"errors": [{"code": code, "message": message}]}, headers)

    def answer(self, status: int, document: object, headers: dict[str, str] | None = None) -> None:
        body = json.dumps(document).encode()
        self.send_head(status, {"Content-Type": "application/json", "Content-Length": str(len(body)),
                                "Docker-Distribution-Api-Version": "registry/2.0", **(headers or {})})
        if self.command == "GET":
            self.wfile.write(body)

    def send_head(self, status: int, headers: dict[str, str]) -> None:
        self.send_response_only(status)
        for name, value in headers.items():
            # http.client has removed the chunking.
            if name != "Transfer-Encoding":
                self.send_header(name, value)
        self.end_headers()
