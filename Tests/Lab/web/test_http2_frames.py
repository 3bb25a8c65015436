"""HTTP/2 frame by frame, with an independent client."""

import contextlib
import signal
import time
from collections.abc import Iterator

import pytest
from h2.config import H2Configuration
from h2.connection import H2Connection
from h2.events import ConnectionTerminated, DataReceived, StreamEnded, StreamReset
from harness.http2_wire import Connection, block, headers, request, secure_socket, taking_all
from hpack import Decoder, Encoder
from hyperframe.frame import (
    ContinuationFrame,
    DataFrame,
    Frame,
    GoAwayFrame,
    HeadersFrame,
    SettingsFrame,
    WindowUpdateFrame,
)
from lab import Lab
from web.conformance import start
from web.http2_cases import CASES, FINE, STALLED, TAKEN, Case

LARGE = bytes(range(256)) * 1000


@pytest.fixture(scope="module")
def served():
    """One node with the site, shared by tests that only read."""
    with Lab(1) as lab:
        with open(f"{lab.nodes[0].site_path}/large.bin", "wb") as file:
            file.write(LARGE)
        start(lab)
        yield lab


def connect(lab, **options) -> Connection:
    return Connection(lab.client, lab.nodes[0].address, **options)


@contextlib.contextmanager
def take_downloads(lab, version: str) -> Iterator[None]:
    """One connection that takes a large file again and again, as fast as it can."""
    if version == "HTTP/2":
        most = 2**31 - 1
        with connect(lab, settings={SettingsFrame.INITIAL_WINDOW_SIZE: most}) as fast:
            fast.send(
                WindowUpdateFrame(0, most - 65535), *(headers(2 * n + 1, request("/huge.bin")) for n in range(12))
            )
            with fast.taking_all():
                yield
        return
    with secure_socket(lab.client, lab.nodes[0].address, "http/1.1") as fast:
        fast.sendall(b"GET /huge.bin HTTP/1.1\r\nHost: site.example\r\n\r\n" * 12)
        with taking_all(fast):
            yield


def wrong(lab, case: Case) -> str:
    """What is wrong with the answer to a case; empty if it is right."""
    with connect(lab, settings=case.settings, preface=case.preface) as connection:
        errors = connection.errors(*case.frames)
        return "" if errors and errors <= case.allowed else f"{case.what}: {sorted(errors)} instead of {case.codes}"


def test_what_clients_must_not_do_is_answered_with_the_right_error(served):
    found = [wrong(served, case) for case in CASES]
    assert not any(found), "\n".join(filter(None, found))


@pytest.mark.parametrize("case", TAKEN, ids=lambda case: case.what)
def test_all_that_is_malformed_is_refused(served, case):
    assert wrong(served, case) == ""


def test_what_has_no_meaning_is_ignored(served):
    for what, frames in FINE.items():
        with connect(served) as connection:
            connection.send(*frames, headers(9, request()))
            assert connection.answer(9)[0][":status"] == "200", what


def test_a_head_may_come_in_pieces_with_padding_and_priority(served):
    text = block([*request(), *((f"x-{number}", "a" * 100) for number in range(50))])
    first = HeadersFrame(1, text[:10], pad_length=200, depends_on=0, stream_weight=7)
    first.flags |= {"PADDED", "PRIORITY", "END_STREAM"}
    # More than a few pieces are taken for an attack.
    pieces = [ContinuationFrame(1, text[start : start + 2000]) for start in range(10, len(text), 2000)]
    pieces[-1].flags.add("END_HEADERS")
    with connect(served) as connection:
        connection.send(first, *pieces)
        assert connection.answer(1)[0][":status"] == "200"


def data(frames: list[Frame | None]) -> int:
    """How many bytes of content these have."""
    return sum(len(frame.data) for frame in frames if isinstance(frame, DataFrame))


def take(connection: Connection, count: int) -> None:
    """Reads until so many bytes of content have come; then no more may come."""
    while count > 0:
        count -= data([connection.next()])
    assert count == 0
    assert data(connection.reaction()) == 0


def test_no_more_is_sent_than_a_window_allows(served):
    with connect(served, settings={SettingsFrame.INITIAL_WINDOW_SIZE: 3}) as connection:
        connection.send(headers(1, request("/large.bin")))
        take(connection, 3)
        connection.send(WindowUpdateFrame(1, 20))
        take(connection, 20)
        # It shrinks by 2 and is below zero: the next 2 bytes only bring it back (RFC 9113 §6.9.2).
        connection.send(SettingsFrame(settings={SettingsFrame.INITIAL_WINDOW_SIZE: 1}), WindowUpdateFrame(1, 2))
        take(connection, 0)
        connection.send(WindowUpdateFrame(1, 1))
        take(connection, 1)
    with connect(served, settings={SettingsFrame.INITIAL_WINDOW_SIZE: 1 << 20}) as connection:
        connection.send(headers(1, request("/large.bin")), headers(3, request("/large.bin")))
        take(connection, 65535)
        connection.send(WindowUpdateFrame(0, 1000))
        take(connection, 1000)


def test_a_client_may_forbid_to_remember_headers(served):
    with connect(served, settings={SettingsFrame.HEADER_TABLE_SIZE: 0}) as connection:
        connection.reaction()
        connection.forget_headers()
        for stream in (1, 3, 5):
            connection.send(headers(stream, request()))
            assert connection.answer(stream)[0][":status"] == "200"


def test_repeated_response_headers_are_indexed(served):
    with connect(served) as connection:
        connection.reaction()
        heads = [
            frame.data
            for stream in (1, 3)
            for frame in connection.reaction(headers(stream, request()))
            if isinstance(frame, HeadersFrame)
        ]
    decoder = Decoder()
    first, second = (dict(decoder.decode(head)) | {"date": ""} for head in heads)
    assert first == second and len(heads[1]) < len(heads[0]) / 3


def test_headers_are_remembered_for_the_client(served):
    encoder = Encoder()
    with connect(served) as connection:
        for stream, path in ((1, "/large.bin"), (3, "/"), (5, "/large.bin")):
            connection.send(headers(stream, encoder.encode(request(path))))
            assert (connection.answer(stream)[1] == LARGE) == (path == "/large.bin")


@pytest.mark.short
def test_a_strict_client_gets_many_files_at_once(served):
    client = H2Connection(H2Configuration(client_side=True))
    client.initiate_connection()
    left = {stream: b"" for stream in range(1, 41, 2)}
    for stream in left:
        client.send_headers(stream, request("/large.bin"), end_stream=True)
    with secure_socket(served.client, served.nodes[0].address) as wire:
        while left:
            wire.sendall(client.data_to_send())
            # It raises an error for whatever the server may not say.
            for event in client.receive_data(wire.recv(65536)):
                if isinstance(event, DataReceived):
                    left[event.stream_id] += event.data
                    client.acknowledge_received_data(event.flow_controlled_length, event.stream_id)
                elif isinstance(event, StreamEnded):
                    assert left.pop(event.stream_id) == LARGE
                assert not isinstance(event, StreamReset | ConnectionTerminated), event


def test_a_node_that_stops_answers_what_was_asked(single):
    start(single)
    with connect(single, settings=STALLED) as connection:
        connection.send(headers(1, request()))
        connection.reaction()
        single.nodes[0].signal(signal.SIGTERM)
        while not isinstance(frame := connection.next(), GoAwayFrame):
            assert frame, "it ends without a word"
        assert frame.error_code == 0
        connection.send(WindowUpdateFrame(1, 1 << 20))
        received = []
        while frame := connection.next():
            received.append(frame)
        assert data(received) > 0
        assert any("END_STREAM" in frame.flags for frame in received)


@pytest.mark.alone
@pytest.mark.parametrize("version", ["HTTP/2", "HTTP/1.1"])
def test_one_fast_download_leaves_the_others_their_turn(single, version):
    """A client that takes everything at once never has the server wait, so only a rule can end its turn."""
    start(single)
    node = single.nodes[0]
    with open(f"{node.site_path}/huge.bin", "wb") as file:
        file.write(LARGE * 80)
    node.run_command("publish", "--socket", node.socket_path, node.site_path, timeout=60)
    with take_downloads(single, version):
        for _ in range(20):
            began = time.monotonic()
            assert single.http("/", address=node.address).status == 200
            # Without the rule, all of the download comes first, which takes ten times as long.
            assert time.monotonic() - began < 2
    assert not node.status().report["health"]["reasons"]
