"""What an app gets on the wire: one request for each that a visitor has sent, whatever two parsers make of it."""

import contextlib
import re
import socket
import threading
import time
from collections.abc import Iterator

import pytest
from harness.programs import SETTINGS
from lab import FLOATING, Lab
from namespace import socket_in
from node import toml

ANSWER = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"


class Recorder:
    """An app that keeps each byte. It answers as soon as a request is whole, by the plainest reading of it."""

    def __init__(self, namespace: str) -> None:
        self.door = socket_in(namespace, socket.AF_INET, socket.SOCK_STREAM)
        self.door.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.door.bind(("127.0.0.1", 8000))
        self.door.listen(64)
        self.heard: list[bytes] = []
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                wire, _ = self.door.accept()
                threading.Thread(target=self._serve, args=(wire,), daemon=True).start()

    def _serve(self, wire: socket.socket) -> None:
        received = b""
        with wire, contextlib.suppress(OSError):
            while piece := wire.recv(65536):
                received += piece
                while length := whole(received):
                    self.heard.append(received[:length])
                    received = received[length:]
                    wire.sendall(ANSWER)
        if received:
            self.heard.append(received)


def whole(text: bytes) -> int:
    """How long the first request is; 0 if it isn't whole."""
    head, end, body = text.partition(b"\r\n\r\n")
    if not end:
        return 0
    begin = len(head) + 4
    if b"transfer-encoding: chunked" in head.lower():
        last = body.find(b"0\r\n\r\n") if not body.startswith(b"0\r\n\r\n") else 0
        return 0 if last < 0 else begin + last + 5
    length = re.search(rb"(?i)\r\ncontent-length: (\d+)", head)
    size = int(length[1]) if length else 0
    return begin + size if len(body) >= size else 0


@pytest.fixture(scope="module")
def recorded() -> Iterator[tuple[Lab, Recorder]]:
    """One node in front of it."""
    with Lab(1) as lab:
        node = lab.nodes[0]
        app = Recorder(node.namespace)
        node.write_configuration(toml(node.configuration) + SETTINGS.replace('check = "/up"\n', ""))
        node.start(write=False)
        lab.wait_formed()
        lab.wait_until(lambda: lab.http("/guestbook/").status == 200, "it answers")
        yield lab, app
        app.door.close()


def say(lab: Lab, app: Recorder, request: bytes) -> tuple[bytes, list[bytes]]:
    """Sends this, half-closes, and reads to the end; answers that, and what the app has heard of it."""
    app.heard.clear()
    with socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(10)
        wire.connect((FLOATING, 80))
        wire.sendall(request)
        wire.shutdown(socket.SHUT_WR)
        received = b"".join(iter(lambda: wire.recv(65536), b""))
    return received, [heard for heard in app.heard if b"GET / " not in heard]


HIDDEN = b"GET /guestbook/hidden HTTP/1.1\r\nHost: b\r\n\r\n"
TWO_READINGS = [
    b"Content-Length: %d\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n" % (len(HIDDEN) + 5),
    b"Transfer-Encoding: chunked\r\nTransfer-Encoding: identity\r\n\r\n0\r\n\r\n",
    b"Transfer-Encoding: xchunked\r\n\r\n0\r\n\r\n",
    b"Transfer-Encoding : chunked\r\n\r\n0\r\n\r\n",
    b"Transfer-Encoding:\x0bchunked\r\n\r\n0\r\n\r\n",
    b" Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n",
    b"Content-Length: 0\r\nContent-Length: %d\r\n\r\n" % len(HIDDEN),
    b"Content-Length: +0\r\n\r\n",
    b"Content-Length: 0\nX: y\r\n\r\n",
    b"Transfer-Encoding: chunked\r\n\r\n0\n\r\n",
    b"Transfer-Encoding: chunked\r\n\r\n0x0\r\n\r\n",
    b"Transfer-Encoding: chunked\r\n\r\n5;a\nb\r\nhello0\r\n\r\n",
]


@pytest.mark.parametrize("rest", TWO_READINGS)
@pytest.mark.short
def test_what_could_be_two_requests_is_refused(recorded, rest):
    answer, heard = say(*recorded, b"POST /guestbook/ HTTP/1.1\r\nHost: a\r\n" + rest + HIDDEN)
    assert re.findall(rb"HTTP/1\.1 (\d+)", answer) in ([b"400"], [b"501"]), answer
    assert not any(b"hidden" in text for text in heard), heard


def test_chunks_arrive_without_what_is_between_the_visitor_and_the_node(recorded):
    request = (
        b"POST /guestbook/ HTTP/1.1\r\nHost: a\r\nTE: trailers\r\nTrailer: X-Sum\r\nKeep-Alive: 5\r\n"
        b"Expect: 100-continue\r\nConnection: keep-alive, X-Mine, Cookie\r\n"
        b"X-Mine: 1\r\nCookie: a=b\r\nTransfer-Encoding: chunked\r\n\r\n"
        b'3;name="x"\r\nabc\r\n05\r\ndefgh\r\n0\r\nX-Sum: 7\r\nContent-Length: 9\r\n\r\n'
    )
    answer, (heard,) = say(*recorded, request)
    assert answer.endswith(ANSWER[-2:]) and answer.count(b"HTTP/1.1 ") <= 2
    head, _, body = heard.partition(b"\r\n\r\n")
    names = {line.split(b":")[0].lower() for line in head.split(b"\r\n")[1:]}
    assert not names & {b"te", b"trailer", b"keep-alive", b"expect", b"x-mine", b"cookie", b"connection"}, names
    assert b"".join(re.findall(rb"[0-9a-f]+\r\n([a-h]+)\r\n", body)) == b"abcdefgh" and b"X-Sum" not in body


def test_a_visitor_that_leaves_ends_its_request(recorded):
    """The app must not take a part of an upload for the whole."""
    lab, app = recorded
    app.heard.clear()
    with socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.connect((FLOATING, 80))
        wire.sendall(b"POST /guestbook/ HTTP/1.1\r\nHost: a\r\nContent-Length: 100\r\n\r\nhalf")
        time.sleep(0.3)
    lab.wait_until(lambda: any(heard.endswith(b"half") for heard in app.heard), "the app hears of the end")


def test_each_of_many_requests_gets_its_own_answer(recorded):
    request = b"".join(b"GET /guestbook/%d HTTP/1.1\r\nHost: a\r\n\r\n" % number for number in range(50))
    answer, heard = say(*recorded, request)
    assert answer.count(b"HTTP/1.1 200 OK") == 50
    assert [text.split(b" ")[1] for text in heard] == [b"/guestbook/%d" % number for number in range(50)]
