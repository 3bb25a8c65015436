"""The services that get alerts: a real ntfy server, and strict stand-ins for the others."""

import base64
import contextlib
import json
import re
import subprocess
import threading
import time
from collections.abc import Iterator
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import NamedTuple

from harness.dashboard import tool
from lab import Lab
from namespace import within
from node import NoAnswer

CLIENT = "10.77.0.200"
SECRET = "hush-0123456789"
BOT_TOKEN = f"123456:{SECRET}"
CHAT = "-100123"


class Ntfy:
    """ntfy in the lab's client, with one topic. Its messages survive `stop` and `start`."""

    port = 2586
    url = f"http://{CLIENT}:{port}/{SECRET}"

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.program = tool("ntfy") / "bin/ntfy"
        self.start()

    def start(self) -> None:
        options = ["--listen-http", f"{CLIENT}:{self.port}", "--cache-file", f"{self.lab.directory}/ntfy.db"]
        # The tests poll from that address, more often than ntfy allows.
        options += ["--visitor-request-limit-exempt-hosts", CLIENT, "--no-log-dates", "--log-level", "warn"]
        self.process = subprocess.Popen(["ip", "netns", "exec", self.lab.client, self.program, "serve", *options])
        self.lab.wait_until(lambda: self.lab.http("/v1/health", CLIENT, port=self.port).status == 200, "ntfy answers")

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def messages(self) -> list[dict]:
        """All messages of the topic, oldest first."""
        answer = self.lab.http(f"/{SECRET}/json?poll=1", CLIENT, port=self.port)
        if answer.status != 200:
            raise NoAnswer(f"ntfy: {answer.status}")
        return [json.loads(line) for line in answer.body.splitlines()]

    def text(self) -> str:
        return "\n".join(message["message"] for message in self.messages())


class Request(NamedTuple):
    kind: str
    time: float
    client: str
    status: int
    body: dict


def _kind(method: str, path: str, headers: Message, body: dict) -> tuple[str, bool]:
    """The service that a request is for, and whether that would take it."""
    is_authorized = headers["Authorization"] == f"Bearer {SECRET}"
    if path == "/basic?a=b":
        login = base64.b64encode(f"ann:{SECRET}/".encode()).decode()
        return "heartbeat" if method == "GET" else "json", headers["Authorization"] == f"Basic {login}"
    if method == "GET":
        return "heartbeat", path == f"/api/push/{SECRET}?status=up&msg=OK"
    if headers["Content-Type"] != "application/json":
        return "unknown", False
    if path == "/gotify/message":
        return "gotify", headers["X-Gotify-Key"] == SECRET and body.keys() == {"title", "message", "priority"}
    if path == f"/services/T0/B0/{SECRET}":
        return "slack", body.get("mrkdwn") is False and not re.search("[<>]", body.get("text", "<"))
    if path == f"/api/webhooks/1/{SECRET}":
        return "discord", 0 < len(body.get("content", "")) <= 2000 and body.get("allowed_mentions") == {"parse": []}
    if path == f"/bot{BOT_TOKEN}/sendMessage":
        return "telegram", body.get("chat_id") == CHAT and 0 < len(
            body.get("text", "")
        ) <= 4096 and "parse_mode" not in body
    if path == "/api/services/notify/notify":
        # Home Assistant refuses the keys that an action doesn't have.
        return "home-assistant", is_authorized and body.keys() == {"title", "message"}
    return "json", path == f"/hook/{SECRET}" and is_authorized and {"title", "message", "test", "alerts"} <= body.keys()


class StandIns(ThreadingHTTPServer):
    """All other services at one address. `failing` has the status and the headers with which a kind answers instead."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self, address: str) -> None:
        super().__init__((address, 8123), _Handler)
        self.base = f"http://{address}:8123"
        self.requests: list[Request] = []
        self.failing: dict[str, tuple[int, dict[str, str]]] = {}
        self.heartbeat = f"{self.base}/api/push/{SECRET}?status=up&msg=OK"

    def server_bind(self) -> None:
        """Binds without the lookup of a name, for which the lab has no resolver."""
        self.socket.bind(self.server_address)

    def fields(self, kind: str) -> dict[str, str]:
        """The keys of an `[[alert]]` for a service, without its name."""
        path, token = {
            "gotify": ("/gotify", SECRET),
            "slack": (f"/services/T0/B0/{SECRET}", ""),
            "discord": (f"/api/webhooks/1/{SECRET}", ""),
            "telegram": ("", BOT_TOKEN),
            "home-assistant": ("/api/services/notify/notify", SECRET),
            "json": (f"/hook/{SECRET}", SECRET),
        }[kind]
        return {"kind": kind, "url": self.base + path, "token": token, "chat": CHAT if kind == "telegram" else ""}

    def of(self, kind: str) -> list[Request]:
        return [request for request in self.requests if request.kind == kind]

    def texts(self, kind: str) -> list[str]:
        """The messages that a service has taken."""
        bodies = [request.body for request in self.of(kind) if request.status < 300]
        return [body.get("text") or body.get("content") or body["message"] for body in bodies]

    def events(self) -> list[tuple[str, str, str]]:
        """The kind, name and state of each alert that has arrived as JSON."""
        alerts = [alert for request in self.of("json") if request.status < 300 for alert in request.body["alerts"]]
        return [(alert["kind"], alert["name"], alert["state"]) for alert in alerts]


class _Handler(BaseHTTPRequestHandler):
    server: StandIns

    def log_message(self, *_: object) -> None:
        pass

    def _answer(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"] or 0)) or "{}")
        kind, is_valid = _kind(self.command, self.path, self.headers, body)
        status, headers = (
            self.server.failing.get(kind, (204 if kind == "discord" else 200, {})) if is_valid else (400, {})
        )
        self.server.requests.append(Request(kind, time.monotonic(), self.client_address[0], status, body))
        self.send_response(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        if status >= 300:
            # Like many servers, it repeats the URL in its errors.
            self.wfile.write(f"Cannot {self.command} {self.path}".encode())

    do_GET = do_POST = _answer


@contextlib.contextmanager
def stand_ins(namespace: str, address: str = CLIENT) -> Iterator[StandIns]:
    """Runs the stand-ins in a namespace."""
    with within(namespace, lambda: StandIns(address)) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


def inline_table(fields: dict[str, str]) -> str:
    """A value for `bramble config set`."""
    return "{ " + ", ".join(f"{key} = {json.dumps(value)}" for key, value in fields.items()) + " }"
