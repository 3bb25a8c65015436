"""Visitors from twelve addresses: pages, HTTPS, HTTP/2, an app, streams and broken downloads.

They go on through faults. A broken connection is only counted. A wrong answer is reported: no fault excuses it.
"""

import collections
import hashlib
import http.client
import json
import random
import ssl
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from typing import NamedTuple

from bench.browsers import ASSET, get
from bench.children import Child
from namespace import ip

SOURCES = [f"10.77.0.{number}" for number in range(201, 213)]
TIMEOUT = 3
# Seconds between two visits of one kind.
PAUSE = 0.1
# A node that is cut off, behind or just starting says so with one of these.
UNAVAILABLE = (502, 503, 504)
# The content of /medium.bin, which is too large for the cache in memory.
MEDIUM = random.Random(1).randbytes(600_000)


class WrongAnswer(Exception):
    """A complete response that is not the right one."""


def expect(status: int, is_right: bool, what: str) -> None:
    """Raises unless the response is right."""
    if status in UNAVAILABLE:
        raise ConnectionError(f"{what}: {status}")
    if status != 200 or not is_right:
        raise WrongAnswer(f"{what}: {status}")


def load_page(connection: http.client.HTTPConnection) -> None:
    """The page, and the script that only its release has."""
    status, page = get(connection, "/")
    found = ASSET.search(page)
    expect(status, bool(found), "the page")
    assert found
    status, script = get(connection, found[1].decode())
    expect(status, script == found[2], "the page's script")


def post_to_app(connection: http.client.HTTPConnection) -> None:
    """A request with a body."""
    body = random.randbytes(random.randrange(100_000))
    connection.request("POST", "/guestbook/new", body)
    answer = connection.getresponse()
    expect(answer.status, hashlib.sha256(body).hexdigest().encode() in answer.read(), "the app")


def stream_from_app(connection: http.client.HTTPConnection) -> None:
    """A response that lasts long enough for the nodes to share its connection."""
    status, body = get(connection, "/guestbook/stream?pieces=8&pause=0.25")
    expect(status, body.count(b"data: ") == 8, "the app's stream")


def abandon_download(connection: http.client.HTTPConnection) -> None:
    """A whole file, and then only the start of a large one."""
    status, body = get(connection, "/medium.bin")
    expect(status, body == MEDIUM, "the file")
    connection.request("GET", "/large.bin")
    answer = connection.getresponse()
    answer.read(1000)
    expect(answer.status, True, "the download")


def use_http2(connection: http.client.HTTPConnection) -> None:
    """A few hundred requests, with nghttp2's client."""
    command = ["h2load", "-n200", "-c2", "-m8", "-T3", f"https://{connection.host}/text.html"]
    output = subprocess.run(command, capture_output=True, text=True, check=False).stdout
    if "status codes" in output and " 0 4xx" not in output:
        raise WrongAnswer("a status of 4xx")
    if "200 2xx" not in output:
        raise ConnectionError("h2load")
    time.sleep(2)


# What each kind does, and whether with TLS.
KINDS: dict[str, tuple[Callable[[http.client.HTTPConnection], None], bool]] = {
    "page": (load_page, False),
    "page over HTTPS": (load_page, True),
    "app": (post_to_app, True),
    "stream": (stream_from_app, False),
    "download": (abandon_download, False),
    "download over HTTPS": (abandon_download, True),
    "HTTP/2": (use_http2, True),
}


class Counts(NamedTuple):
    """The good visits by kind, the number of broken ones, and the wrong answers."""

    good: collections.Counter
    broken: int
    wrong: list[str]

    def plus(self, other: "Counts") -> "Counts":
        """Both together."""
        return Counts(self.good + other.good, self.broken + other.broken, self.wrong + other.wrong)


class MixedLoad(Child):
    """The visitors, seen from the harness."""

    def __init__(self, namespace: str, address: str) -> None:
        for source in SOURCES:
            ip("address", "add", f"{source}/24", "dev", "eth0", inside=namespace)
        super().__init__(namespace, "mixed_load", address)

    def take_counts(self) -> Counts:
        """The counts since the last call."""
        good, broken, wrong = self.tell(b"c")
        return Counts(collections.Counter(good), broken, wrong)


def visit_forever(address: str, kind: str, outcomes: collections.deque) -> None:
    """Appends `(kind, error)` for each visit."""
    visit, uses_tls = KINDS[kind]
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    while True:
        time.sleep(PAUSE)
        source = (random.choice(SOURCES), 0)
        connection: http.client.HTTPConnection
        if uses_tls:
            connection = http.client.HTTPSConnection(address, context=context, timeout=TIMEOUT, source_address=source)
        else:
            connection = http.client.HTTPConnection(address, timeout=TIMEOUT, source_address=source)
        try:
            visit(connection)
            outcomes.append((kind, None))
        except (OSError, http.client.HTTPException, WrongAnswer) as error:
            outcomes.append((kind, error))
        finally:
            connection.close()


def main() -> None:
    outcomes: collections.deque = collections.deque()
    for kind in KINDS:
        threading.Thread(target=visit_forever, args=(sys.argv[1], kind, outcomes), daemon=True).start()
    while sys.stdin.read(1):
        taken = [outcomes.popleft() for _ in range(len(outcomes))]
        good = collections.Counter(kind for kind, error in taken if error is None)
        wrong = [f"{kind}: {error}" for kind, error in taken if isinstance(error, WrongAnswer)]
        print(json.dumps([good, len(taken) - good.total() - len(wrong), wrong]), flush=True)


if __name__ == "__main__":
    main()
