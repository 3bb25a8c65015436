"""Clients that behave as people's programs do: they wait for an answer, or only listen.

They run in the client's namespace, each from an address of its own, and say afterwards what they went through.
"""

import contextlib
import http.client
import json
import socket
import sys
import threading
import time
from typing import NamedTuple

from bench.arithmetic import MILLISECOND
from bench.children import Child, take_priority

# Seconds between two requests of the ordinary client, and the most that it waits.
PAUSE, PATIENCE = 0.02, 10
# The listener reads so many bytes every so many seconds.
PIECE, PIECE_PAUSE = 16 << 10, 0.005


def connect(address: str, source: str, timeout: float = PATIENCE) -> http.client.HTTPConnection:
    """A connection from `source`, which opens with its first request."""
    return http.client.HTTPConnection(address, timeout=timeout, source_address=(source, 0))


def get(connection: http.client.HTTPConnection) -> str:
    """Asks for the page, and returns the name of the node that sent it; "" if the request failed."""
    try:
        connection.request("GET", "/")
        answer = connection.getresponse()
        answer.read()
    except (OSError, http.client.HTTPException):
        connection.close()
        return ""
    return answer.getheader("X-Served-By", "") if answer.status == 200 else ""


class Felt(NamedTuple):
    """What the clients of one visitor went through, in milliseconds."""

    # The slowest request of a client that opens a connection, waits for the answer, pauses, and asks again.
    slowest: float
    failed: int
    # The longest silence of a download before it went on or broke, and whether it still lasted at the end.
    silence: float
    still_silent: bool


class _Visiting:
    """The process of `Visitor`."""

    def __init__(self, address: str, source: str) -> None:
        self.address, self.source, self.ending = address, source, threading.Event()
        self.slowest, self.failed, self.silence, self.still_silent = 0, 0, 0, False

    def ask(self) -> None:
        while not self.ending.wait(PAUSE):
            began = time.monotonic_ns()
            with contextlib.closing(connect(self.address, self.source)) as connection:
                self.failed += not get(connection)
            self.slowest = max(self.slowest, time.monotonic_ns() - began)

    def listen(self) -> None:
        with socket.socket() as wire:
            wire.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, PIECE)
            wire.bind((self.source, 0))
            wire.connect((self.address, 80))
            wire.sendall(b"GET /large.bin HTTP/1.1\r\nHost: floating.test\r\n\r\n")
            wire.settimeout(0.05)
            is_open, since = True, time.monotonic_ns()
            while is_open and not self.ending.is_set():
                self.still_silent = False
                try:
                    is_open = bool(wire.recv(PIECE))
                except TimeoutError:
                    self.still_silent = True
                except OSError:
                    is_open = False
                self.silence = max(self.silence, time.monotonic_ns() - since)
                if not self.still_silent:
                    time.sleep(PIECE_PAUSE)
                    since = time.monotonic_ns()

    def run(self) -> None:
        threads = [threading.Thread(target=work, daemon=True) for work in (self.ask, self.listen)]
        for thread in threads:
            thread.start()
        sys.stdin.read(1)
        self.ending.set()
        for thread in threads:
            thread.join()
        felt = Felt(self.slowest / MILLISECOND, self.failed, self.silence / MILLISECOND, self.still_silent)
        print(json.dumps(felt), flush=True)


class Visitor(Child):
    """An ordinary client and a download from one address."""

    def __init__(self, namespace: str, address: str, source: str) -> None:
        super().__init__(namespace, "visitors", "visit", address, source)

    def finish(self) -> Felt:
        """Waits for the request in progress, and ends both."""
        return Felt(*self.tell(b"q"))


def hold(address: str, sources: list[str]) -> None:
    """The process of `Regulars`."""
    connections = [connect(address, source, 60) for source in sources]
    broken, ending = 0, threading.Event()

    def wait_for_end() -> None:
        sys.stdin.read(1)
        ending.set()

    threading.Thread(target=wait_for_end, daemon=True).start()
    while not ending.wait(1):
        broken += sum(not get(connection) for connection in connections)
    print(broken, flush=True)


class Regulars(Child):
    """Visitors who each keep one connection open, and use it once a second."""

    def __init__(self, namespace: str, address: str, sources: list[str]) -> None:
        super().__init__(namespace, "visitors", "hold", address, *sources)

    def finish(self) -> int:
        """Ends them, and returns how often a connection broke."""
        return self.tell(b"q")


if __name__ == "__main__":
    take_priority()
    if sys.argv[1] == "visit":
        _Visiting(*sys.argv[2:]).run()
    else:
        hold(sys.argv[2], sys.argv[3:])
