"""What clients must not do in HTTP/2, and what servers must say of it: the cases that h2spec is known for."""

from typing import NamedTuple

from harness.http2_wire import PREFACE, block, headers, raw, request
from hyperframe.frame import (
    ContinuationFrame,
    DataFrame,
    Frame,
    PingFrame,
    PriorityFrame,
    RstStreamFrame,
    SettingsFrame,
    WindowUpdateFrame,
)

GET = headers(1, request())
OPEN = headers(1, request(method="POST"), "END_HEADERS")
BEGUN = headers(1, block(request()), "END_STREAM")
MOST = 2**31 - 1
# With this setting of the client, an answer waits for its window, and its stream is half closed.
STALLED = {SettingsFrame.INITIAL_WINDOW_SIZE: 0}


class Case(NamedTuple):
    """What is sent after the preface, and what may be said of it. `of`: the stream, or 0 for all of the connection. An
    error of a stream may always be taken for one of the connection (RFC 9113 §5.4.2)."""

    what: str
    frames: list[Frame | bytes]
    codes: str
    of: int = 0
    settings: dict[int, int] = {}
    preface: bytes = PREFACE

    @property
    def allowed(self) -> set[str]:
        """The errors that are right."""
        of_connection = {f"connection: {code}" for code in self.codes.split()}
        return of_connection | ({f"stream {self.of}: {code}" for code in self.codes.split()} if self.of else set())


def malformed(what: str, fields: list[tuple[str, str]]) -> Case:
    """A request that is none (RFC 9113 §8.1.1)."""
    return Case(what, [headers(1, fields)], "PROTOCOL_ERROR", 1)


CASES = [
    Case("§3.4 another preface", [], "PROTOCOL_ERROR closed", preface=b"GET / HTTP/1.1\r\nHost: a\r\n\r\n"),
    Case("§4.2 a frame that is too long", [OPEN, raw(0, 0, 1, bytes(16385))], "FRAME_SIZE_ERROR", 1),
    Case("§4.2 a head that is too long", [raw(1, 5, 1, bytes(16385))], "FRAME_SIZE_ERROR"),
    Case("§4.3 a head that can't be read", [raw(1, 5, 1, b"\xff\xff\xff\xff\xff")], "COMPRESSION_ERROR"),
    Case("§4.3 another frame within a head", [BEGUN, PriorityFrame(1)], "PROTOCOL_ERROR"),
    Case("§4.3 another stream within a head", [BEGUN, headers(3, request())], "PROTOCOL_ERROR"),
    Case("§5.1 DATA on an idle stream", [DataFrame(1, b"a")], "PROTOCOL_ERROR"),
    Case("§5.1 RST_STREAM on an idle stream", [RstStreamFrame(1)], "PROTOCOL_ERROR"),
    Case("§5.1 WINDOW_UPDATE on an idle stream", [WindowUpdateFrame(1, 100)], "PROTOCOL_ERROR"),
    Case("§5.1 CONTINUATION on an idle stream", [ContinuationFrame(1, block(request()))], "PROTOCOL_ERROR"),
    Case("§5.1 DATA after the end", [GET, DataFrame(1, b"a")], "STREAM_CLOSED", 1, STALLED),
    Case("§5.1 HEADERS after the end", [GET, GET], "STREAM_CLOSED", 1, STALLED),
    Case(
        "§5.1 CONTINUATION after the end", [GET, ContinuationFrame(1, b"")], "STREAM_CLOSED PROTOCOL_ERROR", 1, STALLED
    ),
    Case("§5.1 DATA after RST_STREAM", [OPEN, RstStreamFrame(1, 8), DataFrame(1, b"a")], "STREAM_CLOSED", 1, STALLED),
    Case("§5.1.1 an even stream", [headers(2, request())], "PROTOCOL_ERROR"),
    Case("§5.1.1 a lower stream", [headers(5, request()), headers(3, request())], "PROTOCOL_ERROR STREAM_CLOSED"),
    Case(
        "§5.1.2 more streams than are allowed",
        [headers(1 + 2 * n, request()) for n in range(101)],
        "PROTOCOL_ERROR REFUSED_STREAM",
        201,
        STALLED,
    ),
    Case("§6.1 DATA on no stream", [raw(0, 0, 0, b"a")], "PROTOCOL_ERROR"),
    Case("§6.1 more padding than there is", [OPEN, raw(0, 8, 1, b"\x09abc")], "PROTOCOL_ERROR"),
    Case("§6.2 HEADERS on no stream", [raw(1, 5, 0, block(request()))], "PROTOCOL_ERROR"),
    Case("§6.2 more padding than there is", [raw(1, 13, 1, b"\xff" + block(request()))], "PROTOCOL_ERROR"),
    Case("§6.3 PRIORITY on no stream", [raw(2, 0, 0, bytes(5))], "PROTOCOL_ERROR"),
    Case("§6.3 PRIORITY of another length", [raw(2, 0, 1, bytes(4))], "FRAME_SIZE_ERROR", 1),
    Case("§6.4 RST_STREAM on no stream", [raw(3, 0, 0, bytes(4))], "PROTOCOL_ERROR"),
    Case("§6.4 RST_STREAM of another length", [OPEN, raw(3, 0, 1, bytes(3))], "FRAME_SIZE_ERROR"),
    Case("§6.5 an acknowledgement with settings", [raw(4, 1, 0, bytes(6))], "FRAME_SIZE_ERROR"),
    Case("§6.5 SETTINGS on a stream", [raw(4, 0, 1, bytes(6))], "PROTOCOL_ERROR"),
    Case("§6.5 SETTINGS of another length", [raw(4, 0, 0, bytes(3))], "FRAME_SIZE_ERROR"),
    Case("§6.5.2 a push that is neither on nor off", [SettingsFrame(settings={2: 2})], "PROTOCOL_ERROR"),
    Case("§6.5.2 a window that is too large", [SettingsFrame(settings={4: MOST + 1})], "FLOW_CONTROL_ERROR"),
    Case("§6.5.2 a frame size that is too small", [SettingsFrame(settings={5: 16383})], "PROTOCOL_ERROR"),
    Case("§6.5.2 a frame size that is too large", [SettingsFrame(settings={5: 2**24})], "PROTOCOL_ERROR"),
    Case("§6.6 a push from a client", [raw(5, 4, 1, bytes([0, 0, 0, 2]) + block(request()))], "PROTOCOL_ERROR"),
    Case("§6.7 PING on a stream", [raw(6, 0, 1, bytes(8))], "PROTOCOL_ERROR"),
    Case("§6.7 PING of another length", [raw(6, 0, 0, bytes(6))], "FRAME_SIZE_ERROR"),
    Case("§6.8 GOAWAY on a stream", [raw(7, 0, 1, bytes(8))], "PROTOCOL_ERROR"),
    Case("§6.9 a window that grows by nothing", [raw(8, 0, 0, bytes(4))], "PROTOCOL_ERROR"),
    Case("§6.9 a stream's window that grows by nothing", [GET, raw(8, 0, 1, bytes(4))], "PROTOCOL_ERROR", 1, STALLED),
    Case("§6.9 WINDOW_UPDATE of another length", [raw(8, 0, 0, bytes(3))], "FRAME_SIZE_ERROR"),
    Case("§6.9.1 a window that grows too large", [WindowUpdateFrame(0, MOST)], "FLOW_CONTROL_ERROR"),
    Case(
        "§6.9.1 a stream's window that grows too large",
        [GET, WindowUpdateFrame(1, MOST), WindowUpdateFrame(1, 1)],
        "FLOW_CONTROL_ERROR",
        1,
        STALLED,
    ),
    Case("§6.10 CONTINUATION after a whole head", [OPEN, ContinuationFrame(1, b"")], "PROTOCOL_ERROR"),
    Case("§6.10 CONTINUATION after DATA", [OPEN, DataFrame(1, b"a"), ContinuationFrame(1, b"")], "PROTOCOL_ERROR"),
    Case("§6.10 CONTINUATION on no stream", [BEGUN, raw(9, 4, 0, b"")], "PROTOCOL_ERROR"),
    Case(
        "§8.1 a second head that doesn't end the request",
        [OPEN, headers(1, [("a", "b")], "END_HEADERS")],
        "PROTOCOL_ERROR",
        1,
        STALLED,
    ),
    malformed("§8.2.1 a capital letter", [*request(), ("X-A", "b")]),
    malformed("§8.2.1 a line end in a value", [*request(), ("a", "b\r\nc: d")]),
    malformed("§8.2.1 a NUL in a value", [*request(), ("a", "b\0c")]),
    malformed("§8.2.2 a field of HTTP/1.1", [*request(), ("connection", "keep-alive")]),
    malformed("§8.2.2 transfer-encoding", [*request(), ("transfer-encoding", "chunked")]),
    malformed("§8.2.2 TE with more than trailers", [*request(), ("te", "trailers, deflate")]),
    malformed("§8.3 an unknown pseudo-header", [*request(), (":a", "b")]),
    malformed("§8.3 a pseudo-header of answers", [*request(), (":status", "200")]),
    malformed("§8.3 a pseudo-header after a field", [*request()[1:], ("a", "b"), *request()[:1]]),
    malformed("§8.3.1 no method", request(method=None)),
    malformed("§8.3.1 no scheme", request(scheme=None)),
    malformed("§8.3.1 no path", request(path=None)),
    malformed("§8.3.1 an empty path", request(path="")),
    malformed("§8.3.1 two methods", [*request(), (":method", "GET")]),
    malformed("§8.3.1 two paths", [*request(), (":path", "/")]),
    Case("RFC 7541 §2.3.3 a field that isn't in the table", [raw(1, 5, 1, b"\xff\x7f")], "COMPRESSION_ERROR"),
    Case("RFC 7541 §4.2 a new table size at the end", [raw(1, 5, 1, block(request()) + b"\x20")], "COMPRESSION_ERROR"),
    Case(
        "RFC 7541 §5.2 padding that is too long",
        [raw(1, 5, 1, block(request()) + b"\x00\x85\xf2\xb2\x4a\x84\xff\x81a")],
        "COMPRESSION_ERROR",
    ),
    Case("RFC 7541 §6.1 the field 0", [raw(1, 5, 1, b"\x80")], "COMPRESSION_ERROR"),
    Case(
        "RFC 7541 §6.3 a table that is too large",
        [raw(1, 5, 1, b"\x3f\xe1\xff\x03" + block(request()))],
        "COMPRESSION_ERROR",
    ),
]

# Requests that only look whole.
TAKEN = [
    malformed("§8.2.1 a space before a value", [*request(), ("a", " b")]),
    malformed("§8.1.1 a length without a body", [*request(), ("content-length", "5")]),
]

# What must be ignored: the request after it has its answer.
FINE: dict[str, list[Frame | bytes]] = {
    "§4.1 an unknown frame": [raw(99, 255, 0, b"what")],
    "§4.1 flags without a meaning": [raw(6, 0x16, 0, bytes(8))],
    "§5.5 an unknown setting": [raw(4, 0, 0, b"\x00\x99\x00\x00\x00\x01")],
    "§5.3.2 PRIORITY before a request": [PriorityFrame(3, depends_on=1, stream_weight=9)],
    "§6.7 a PING that answers nothing": [PingFrame(opaque_data=bytes(8), flags=["ACK"])],
    "§5.1 RST_STREAM of a stream that has ended": [headers(1, request()), RstStreamFrame(1, 8)],
    "§5.1 WINDOW_UPDATE on a stream that has ended": [headers(1, request()), WindowUpdateFrame(1, 100)],
    "§6.5.3 many settings": [SettingsFrame(settings={4: 1000 * n}) for n in range(1, 20)],
}
