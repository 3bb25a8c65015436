"""Finds out from outside the daemon which value of a key is in force at a node."""

import base64
import contextlib
import http.client
import itertools
import json
import re
import socket
from ipaddress import IPv4Address

from harness.dashboard import PORT
from namespace import socket_in
from node import NoAnswer
from year.model import Key, Value
from year.pi import Pi
from year.world import APP, FAMILY, MAIN, SITES, Violation, World

# The node gave an error or no answer.
REFUSED = "(no service)"
SECRET = "for the family only"
_visitors = itertools.count(int(IPv4Address("127.1.0.1")))


def request(pi: Pi, path: str, headers: dict[str, str], port: int = 80, body: bytes | None = None) -> tuple[int, str]:
    """Status and text, or 503 without an answer. It uses the node's loopback interface, which no split affects.

    Each request is another visitor, because a node limits the wrong passwords from one address.
    """
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
        connection.sock = wire = socket_in(pi.node.namespace, socket.AF_INET, socket.SOCK_STREAM)
        try:
            wire.settimeout(20)
            wire.bind((str(IPv4Address(next(_visitors))), 0))
            wire.connect(("127.0.0.1", port))
            connection.request("GET" if body is None else "POST", path, body, headers)
            response = connection.getresponse()
            return response.status, response.read().decode(errors="replace")
        except (OSError, http.client.HTTPException) as error:
            return 503, str(error)


def page(site: Key, release: str) -> str:
    """The text of a release's index.html."""
    return f"<{site.name} {release}>"


def look(world: World, pi: Pi) -> dict[Key, Value]:
    """The value of each key. Raises `Violation` if a private page is open."""
    for site, headers in ({str(site): _host(site) for site in SITES} | world.previews).items():
        status, text = request(pi, "/family/", headers)
        if SECRET in text:
            raise Violation(f"private: {pi} shows a private page of {site} without a password: {status} {text}")
    readers = {"site": _release, "setting": _setting, "password": _password, "token": _token}
    return {key: _program(pi) if key == APP else readers[key.kind](world, pi, key) for key in world.keys(pi)}


def _host(site: Key) -> dict[str, str]:
    return {} if site == MAIN else {"Host": site.name}


def _release(_: World, pi: Pi, site: Key) -> Value:
    status, text = request(pi, "/", _host(site))
    if status >= 500:
        return REFUSED
    if match := re.fullmatch(r"<(\S+) (\S+)>", text):
        # A host without a site shows the main one.
        return match[2] if match[1] == site.name else None
    return None if status == 200 and "<html" in text else f"({status} {text[:40]!r})"


def _program(pi: Pi) -> Value:
    """Only the status tells a removed program from one that is down."""
    status, text = request(pi, "/app", {})
    if status < 500:
        return None if status == 404 else text
    try:
        return None if any(not app.get("release") for app in pi.node.status().report.get("apps", [])) else REFUSED
    except NoAnswer:
        return REFUSED


def _setting(_: World, pi: Pi, key: Key) -> Value:
    """The request of `bramble config get`, without the cost of a process."""
    try:
        with socket.socket(socket.AF_UNIX) as wire, wire.makefile("rb") as lines:
            wire.settimeout(20)
            wire.connect(pi.node.socket_path)
            query = {"command": "config", "config": {"action": "get", "path": key.name}}
            wire.sendall(json.dumps(query).encode() + b"\n")
            reply = lines.readline().decode()
        if "error" in json.loads(reply):
            return REFUSED
    except (OSError, ValueError):
        return REFUSED
    match = re.search(r"value\d+[@.\w]*", reply)
    return match[0] if match else None


def _password(world: World, pi: Pi, key: Key) -> Value:
    """The password that works. For the admin's, a session stands in, because a sign-in is slow and rate-limited."""
    if key == FAMILY and (status := request(pi, "/family/", {})[0]) not in (401, 403):
        return REFUSED if status >= 500 else None
    passwords = [change.value for change in reversed(world.changes) if change.key == key and change.value]
    for password in sorted(dict.fromkeys(passwords), key=lambda each: each != pi.view.get(key)):
        if key == FAMILY:
            credentials = base64.b64encode(f"ann:{password}".encode()).decode()
            status = request(pi, "/family/", {"Authorization": f"Basic {credentials}"})[0]
            # The path may have been opened since the first request.
            if status == 404 and request(pi, "/family/", {})[0] == 404:
                return None
        elif password in world.handles:
            status = request(pi, "/api/session", {"Authorization": f"Bearer {world.handles[password]}"}, PORT)[0]
            # A restored password has new sessions.
            if status == 401 and passwords.count(password) > 1:
                status = _sign_in(world, pi, password)
        else:
            status = _sign_in(world, pi, password)
        if status not in (401, 403):
            return password if status in (200, 404) else REFUSED
    return None


def _sign_in(world: World, pi: Pi, password: str) -> int:
    if password not in pi.knowledge.allowed(Key("password", "admin", pi.home)):
        return 401
    body = json.dumps({"password": password}).encode()
    status, text = request(pi, "/api/session", {"Content-Type": "application/json"}, PORT, body)
    if status == 200:
        world.handles[password] = json.loads(text)["token"]
    return 401 if status in (409, 429) else status


def _token(world: World, pi: Pi, key: Key) -> Value:
    headers = {"Authorization": f"Bearer {world.handles[key.name]}"}
    if key.home:
        status = request(pi, "/api/session", headers, PORT)[0]
    else:
        # A valid token for sites gets 403 here, and nothing is published.
        status = request(pi, "/.bramble/api/apps/none", headers, body=b"")[0]
    return {200: "valid", 403: "valid", 401: None}.get(status, REFUSED)
