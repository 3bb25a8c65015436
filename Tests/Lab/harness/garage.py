"""Garage, a real S3 server, with one bucket, and a proxy in front of it that records requests and injects faults.

with garage(lab) as server:
    config(node, "set", "mirror.spare", inline_table(server.fields()))
    server.proxy.fault = lambda request: error(503, "SlowDown") if request.method == "PUT" else None
"""

import contextlib
import email.utils
import hashlib
import hmac
import http.client
import os
import socket
import subprocess
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import NamedTuple
from urllib.parse import quote, unquote
from xml.etree import ElementTree

from harness.dashboard import tool
from lab import Answer, Lab
from namespace import socket_in, within
from node import NoAnswer

CLIENT = "10.77.0.200"
BUCKET = "my-site"
REGION = "garage"
KEY_ID = "GK" + "0123456789ab" * 2
SECRET = "5ec2e7" * 10 + "abcd"
S3_PORT, WEB_PORT, PROXY_PORT = 3900, 3902, 3910
# A fault that closes the connection without passing the request on, and one that does so after Garage has answered.
DROP = Answer(0, {}, b"")
LOSE_ANSWER = Answer(-1, {}, b"")


class Request(NamedTuple):
    """A request that reached the proxy. `key` is decoded, and empty for the bucket itself."""

    method: str
    key: str
    query: str
    headers: dict[str, str]
    body: bytes
    client: tuple[str, int]


def error(status: int, code: str, **headers: str) -> Answer:
    """An error of S3, for a fault."""
    body = f"<Error><Code>{code}</Code><Message>Injected.</Message></Error>".encode()
    return Answer(status, {name.replace("_", "-"): value for name, value in headers.items()}, body)


class Garage:
    """The server. Its methods reach it directly, as another program would. Objects survive `stop` and `start`."""

    def __init__(self, lab: Lab, namespace: str, address: str) -> None:
        self.lab, self.namespace, self.address = lab, namespace, address
        self.program = tool("garage") / "bin/garage"
        self.folder = Path(tempfile.mkdtemp(prefix="garage-", dir=lab.directory))
        self.process: subprocess.Popen | None = None
        (self.folder / "garage.toml").write_text(
            f'metadata_dir = "{self.folder}/meta"\ndata_dir = "{self.folder}/data"\nreplication_factor = 1\n'
            f'compression_level = "none"\nrpc_bind_addr = "127.0.0.1:3901"\nrpc_public_addr = "127.0.0.1:3901"\n'
            f'rpc_secret = "{os.urandom(32).hex()}"\n'
            f'[s3_api]\ns3_region = "{REGION}"\napi_bind_addr = "{address}:{S3_PORT}"\n'
            'root_domain = ".s3.example.org"\n'
            f'[s3_web]\nbind_addr = "{address}:{WEB_PORT}"\nroot_domain = ".web.test"\n'
        )
        self.proxy = within(namespace, lambda: Proxy(self))

    def _command(self, *words: str) -> list[str]:
        program = [str(self.program), "--config", f"{self.folder}/garage.toml"]
        return ["nsenter", f"--net=/run/netns/{self.namespace}", "--", *program, *words]

    def admin(self, *words: str) -> str:
        """Runs a `garage` command."""
        done = subprocess.run(self._command(*words), capture_output=True, text=True, check=False, timeout=60)
        if done.returncode != 0:
            raise NoAnswer(f"garage {words[:2]}: {done.stderr}")
        return done.stdout

    def start(self) -> None:
        is_new = not (self.folder / "meta").exists()
        with open(self.folder / "log", "ab") as log:
            environment = os.environ | {"RUST_LOG": "warn"}
            self.process = subprocess.Popen(self._command("server"), stdout=log, stderr=log, env=environment)
        self.lab.wait_until(lambda: self.admin("status"), "Garage runs")
        if is_new:
            self.admin("layout", "assign", "-z", "lab", "-c", "10G", self.admin("node", "id", "-q")[:16])
            self.admin("layout", "apply", "--version", "1")
            self.admin("key", "import", "--yes", "-n", "lab", KEY_ID, SECRET)
            self.create_bucket(BUCKET)
        self.lab.wait_until(lambda: self.request("GET", query={"max-keys": "1"}).status == 200, "Garage answers")

    def stop(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def create_bucket(self, name: str) -> None:
        """Creates a bucket that the key may use, and that is a website."""
        self.admin("bucket", "create", name)
        self.admin("bucket", "allow", "--read", "--write", "--owner", name, "--key", KEY_ID)
        self.admin("bucket", "website", "--allow", name)

    def fields(self, direct: bool = False, **others: str) -> dict[str, str]:
        """The settings for the bucket, through the proxy unless `direct`. Bramble has to learn the region."""
        endpoint = f"http://{self.address}:{S3_PORT if direct else PROXY_PORT}"
        return {"bucket": BUCKET, "endpoint": endpoint, "key_id": KEY_ID, "secret": SECRET} | others

    def send(self, port: int, method: str, target: str, headers: dict[str, str], body: bytes = b"") -> Answer:
        """Sends one request as it is."""
        with socket_in(self.namespace, socket.AF_INET, socket.SOCK_STREAM) as wire:
            connection = http.client.HTTPConnection(self.address, port)
            try:
                wire.settimeout(60)
                wire.connect((self.address, port))
                wire.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                connection.sock = wire
                # A server that refuses a request may not read its body.
                with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                    connection.request(method, target, body or None, headers)
                answer = connection.getresponse()
                return Answer(answer.status, {k.lower(): v for k, v in answer.getheaders()}, answer.read())
            except (OSError, http.client.HTTPException) as problem:
                raise NoAnswer(f"Garage: {problem}") from problem

    def request(
        self, method: str, key: str = "", body: bytes = b"", query: dict | None = None, headers: dict | None = None
    ) -> Answer:
        """Sends a signed request for an object of the bucket, or for the bucket."""
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        digest = hashlib.sha256(body).hexdigest()
        path = f"/{BUCKET}" + (f"/{quote(key)}" if key else "")
        parameters = "&".join(f"{name}={quote(value, safe='')}" for name, value in sorted((query or {}).items()))
        own = {"host": f"{self.address}:{S3_PORT}", "x-amz-content-sha256": digest, "x-amz-date": now}
        signed = dict(sorted((own | (headers or {})).items()))
        lines = "".join(f"{name}:{value}\n" for name, value in signed.items())
        canonical = "\n".join([method, path, parameters, lines, ";".join(signed), digest])
        scope = f"{now[:8]}/{REGION}/s3/aws4_request"
        text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(canonical.encode()).hexdigest()}"
        signature = f"AWS4{SECRET}".encode()
        for part in [*scope.split("/"), text]:
            signature = hmac.digest(signature, part.encode(), "sha256")
        authorization = f"Credential={KEY_ID}/{scope},SignedHeaders={';'.join(signed)},Signature={signature.hex()}"
        signed["authorization"] = f"AWS4-HMAC-SHA256 {authorization}"
        return self.send(S3_PORT, method, path + (f"?{parameters}" if parameters else ""), signed, body)

    def put(self, key: str, content: bytes | str, headers: dict | None = None) -> None:
        answer = self.request("PUT", key, content.encode() if isinstance(content, str) else content, headers=headers)
        assert answer.status == 200, answer

    def get(self, key: str) -> Answer:
        return self.request("GET", key)

    def delete(self, key: str) -> None:
        assert self.request("DELETE", key).status == 204

    def objects(self, prefix: str = "") -> dict[str, str]:
        """The entity tag of each object, by key. It is the MD5 of an object that was written in one part."""
        found, query = {}, {"list-type": "2", "encoding-type": "url", "prefix": prefix}
        while True:
            answer = self.request("GET", query=query)
            assert answer.status == 200, answer
            root = ElementTree.fromstring(answer.body)
            for entry in root.findall("{*}Contents"):
                found[unquote(entry.findtext("{*}Key", ""))] = entry.findtext("{*}ETag", "").strip('"')
            if root.findtext("{*}IsTruncated") != "true":
                return found
            query["continuation-token"] = root.findtext("{*}NextContinuationToken", "")

    def visit(self, path: str) -> Answer:
        """What a visitor of the bucket's website gets."""
        return self.send(WEB_PORT, "GET", quote(path), {"Host": f"{BUCKET}.web.test"})


class Proxy(ThreadingHTTPServer):
    """Passes requests on to Garage. `fault` may block, and returns the answer to give instead, or None.

    With a `clock_offset` in seconds, the provider's clock is ahead, and it refuses 15 minutes of skew as AWS does."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, upstream: Garage) -> None:
        super().__init__((upstream.address, PROXY_PORT), _Handler)
        self.upstream = upstream
        self.requests: list[Request] = []
        self.fault: Callable[[Request], Answer | None] = lambda _: None
        self.clock_offset = 0

    def server_bind(self) -> None:
        """Binds without the lookup of a name, for which the lab has no resolver."""
        self.socket.bind(self.server_address)

    def handle_error(self, *_: object) -> None:
        """Tests kill clients in the middle of their requests."""

    def keys(self, method: str) -> list[str]:
        """The objects that were asked for with a method, in order."""
        return [request.key for request in self.requests if request.method == method and request.key]

    def answer(self, request: Request, target: str) -> Answer:
        self.requests.append(request)
        if self.clock_offset and "x-amz-date" in request.headers:
            signed = datetime.strptime(request.headers["x-amz-date"], "%Y%m%dT%H%M%SZ").replace(tzinfo=UTC)
            if abs(signed.timestamp() - time.time() - self.clock_offset) > 900:
                return error(403, "RequestTimeTooSkewed")
        fault = self.fault(request)
        if fault not in (None, LOSE_ANSWER):
            return fault
        try:
            answer = self.upstream.send(S3_PORT, request.method, target, request.headers, request.body)
        except NoAnswer:
            return DROP
        return fault or answer


class _Handler(BaseHTTPRequestHandler):
    server: Proxy
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *_: object) -> None:
        pass

    def _answer(self) -> None:
        headers = {name.lower(): value for name, value in self.headers.items()}
        body = self.rfile.read(int(headers.get("content-length", 0)))
        path, _, query = self.path.partition("?")
        key = unquote(path[1:] if ".s3.example.org" in headers["host"] else path[1:].partition("/")[2])
        answer = self.server.answer(Request(self.command, key, query, headers, body, self.client_address), self.path)
        if answer.status <= 0:
            self.close_connection = True
            return
        fields = {name: value for name, value in answer.headers.items() if name != "transfer-encoding"}
        fields["date"] = email.utils.formatdate(time.time() + self.server.clock_offset, usegmt=True)
        if self.command != "HEAD":
            fields["content-length"] = str(len(answer.body))
        self.send_response_only(answer.status)
        for name, value in fields.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(answer.body)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = _answer


@contextlib.contextmanager
def garage(lab: Lab, namespace: str | None = None, address: str = CLIENT) -> Iterator[Garage]:
    """Runs Garage and its proxy, by default in the lab's client. Skips the test without micromamba."""
    server = Garage(lab, namespace or lab.client, address)
    threading.Thread(target=server.proxy.serve_forever, daemon=True).start()
    try:
        server.start()
        yield server
    finally:
        server.stop()
        server.proxy.shutdown()
        server.proxy.server_close()
