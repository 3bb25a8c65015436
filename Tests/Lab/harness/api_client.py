"""Requests with any headers, raw connections and the stream, at any address of the dashboard."""

import contextlib
import http.client
import json
import socket
import ssl
from collections.abc import Iterator
from typing import Any

from harness.dashboard import PORT
from lab import FLOATING, Answer, Lab
from namespace import socket_in

HTTPS_PORT = 7381
# Seconds, many times what is needed.
TIMEOUT = 60


def call(
    lab: Lab, method: str, path: str, token: str | None = None, body: object = None, address: str = FLOATING,
    headers: dict[str, str] | None = None,
) -> Answer:
    """Sends one request, with `body` as JSON."""
    own = {"Authorization": f"Bearer {token}"} if token else {}
    if body is not None:
        own["Content-Type"] = "application/json"
    data = None if body is None else json.dumps(body).encode()
    return lab.http(path, address, method, own | (headers or {}), PORT, TIMEOUT, data)


def result(answer: Answer) -> dict[str, Any]:
    """The JSON of a response that must be a success."""
    assert answer.status == 200, answer
    return json.loads(answer.body)


def error_code(answer: Answer) -> str:
    """The code of an error response."""
    return json.loads(answer.body)["error"]["code"]


def connect(lab: Lab, address: str = FLOATING, port: int = PORT) -> socket.socket:
    """Opens a TCP connection."""
    wire = socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM)
    try:
        wire.settimeout(TIMEOUT)
        wire.connect((address, port))
    except OSError:
        wire.close()
        raise
    return wire


def connect_tls(lab: Lab, address: str = FLOATING) -> ssl.SSLSocket:
    """Opens a connection to the HTTPS port as a browser does that trusts the cluster's CA."""
    lab.wait_until(lambda: lab.http("/.bramble/authority", address).status == 200, "the cluster has made its CA")
    authority = lab.http("/.bramble/authority", address).body
    context = ssl.create_default_context(cadata=authority.decode() if authority.startswith(b"-") else authority)
    context.set_alpn_protocols(["h2", "http/1.1"])
    return context.wrap_socket(connect(lab, address, HTTPS_PORT), server_hostname=address)


@contextlib.contextmanager
def stream(lab: Lab, token: str, address: str = FLOATING) -> Iterator[Iterator[tuple[str, Any]]]:
    """The events of /api/stream as (name, data), until the node ends it. A keep-alive is ("", None)."""

    def events(response: http.client.HTTPResponse) -> Iterator[tuple[str, Any]]:
        name = ""
        while line := response.readline().decode():
            field, _, value = line.rstrip("\n").partition(": ")
            if field == "event":
                name = value
            elif field == "data":
                yield name, json.loads(value)
            elif field == ":":
                yield "", None

    with contextlib.closing(http.client.HTTPConnection(address, PORT)) as connection:
        connection.sock = connect(lab, address)
        connection.request("GET", "/api/stream?topics=status", headers={"Authorization": f"Bearer {token}"})
        with connection.getresponse() as response:
            assert response.status == 200, response.read()
            yield events(response)
