"""HTTP/2 frame by frame, made and read by hyperframe and hpack, which have nothing in common with the server."""

import contextlib
import socket
import ssl
import threading
from collections.abc import Iterator
from typing import Self, cast

from hpack import Decoder, Encoder
from hyperframe.frame import (
    ContinuationFrame,
    DataFrame,
    Frame,
    GoAwayFrame,
    HeadersFrame,
    PingFrame,
    RstStreamFrame,
    SettingsFrame,
    WindowUpdateFrame,
)
from namespace import socket_in

PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
CODES = """NO_ERROR PROTOCOL_ERROR INTERNAL_ERROR FLOW_CONTROL_ERROR SETTINGS_TIMEOUT STREAM_CLOSED FRAME_SIZE_ERROR
REFUSED_STREAM CANCEL COMPRESSION_ERROR CONNECT_ERROR ENHANCE_YOUR_CALM INADEQUATE_SECURITY HTTP_1_1_REQUIRED""".split()
# What is in order comes back after everything that was said of what came before it.
MARK = b"in order"


def raw(kind: int, flags: int, stream: int, body: bytes) -> bytes:
    """A frame that hyperframe would not make."""
    return len(body).to_bytes(3, "big") + bytes([kind, flags]) + stream.to_bytes(4, "big") + body


def request(path: str | None = "/", **changes: str | None) -> list[tuple[str, str]]:
    """The fields of an ordinary request; `method=None` leaves one out."""
    pseudo = {"method": "GET", "scheme": "https", "path": path, "authority": "site.example", **changes}
    return [(f":{name}", value) for name, value in pseudo.items() if value is not None]


def block(fields: list[tuple[str, str]]) -> bytes:
    """Fields as they are on the wire, without a memory of earlier ones."""
    encoder = Encoder()
    encoder.header_table_size = 0
    # The first says that the table is empty now: no server needs to be told again and again.
    return encoder.encode(fields, huffman=False)


def headers(stream: int, fields: list[tuple[str, str]] | bytes, *flags: str) -> HeadersFrame:
    """A request's head; with END_HEADERS and END_STREAM unless flags are named."""
    data = fields if isinstance(fields, bytes) else block(fields)
    return HeadersFrame(stream, data, flags=list(flags) or ["END_HEADERS", "END_STREAM"])


def secure_socket(namespace: str, address: str, protocol: str = "h2") -> ssl.SSLSocket:
    """A connection to a node's HTTPS that has agreed on HTTP/2, or on another protocol."""
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_alpn_protocols([protocol])
    wire = socket_in(namespace, socket.AF_INET, socket.SOCK_STREAM)
    # Only for a server that says nothing any more.
    wire.settimeout(30)
    wire.connect((address, 443))
    secure = context.wrap_socket(wire)
    assert secure.selected_alpn_protocol() == protocol
    return secure


@contextlib.contextmanager
def taking_all(wire: ssl.SSLSocket) -> Iterator[None]:
    """Reads whatever comes meanwhile, as fast as it can."""

    def take() -> None:
        with contextlib.suppress(OSError):
            while wire.recv(1 << 20):
                pass

    reader = threading.Thread(target=take, daemon=True)
    reader.start()
    try:
        yield
    finally:
        # Closed while it's read, it would be read on as whatever has its number next.
        with contextlib.suppress(OSError):
            wire.shutdown(socket.SHUT_RDWR)
        reader.join()


class Connection:
    """A connection to a node, in a `with` statement."""

    def __init__(
        self, namespace: str, address: str, settings: dict[int, int] | None = None, preface: bytes = PREFACE
    ) -> None:
        self._wire = secure_socket(namespace, address)
        self._received = b""
        self._decoder = Decoder()
        self.is_closed = False
        self.send(preface, SettingsFrame(settings=settings or {}))

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._wire.close()

    def send(self, *frames: Frame | bytes) -> None:
        """Sends these at once."""
        self._wire.sendall(b"".join(frame if isinstance(frame, bytes) else frame.serialize() for frame in frames))

    def next(self) -> Frame | None:
        """The next frame that comes; None at the end of the connection."""
        while len(self._received) < 9 or len(self._received) < 9 + int.from_bytes(self._received[:3], "big"):
            try:
                more = self._wire.recv(65536)
            except (ConnectionError, ssl.SSLEOFError):
                more = b""
            if not more:
                self.is_closed = True
                return None
            self._received += more
        frame, length = Frame.parse_frame_header(memoryview(self._received[:9]))
        frame.parse_body(memoryview(self._received[9 : 9 + length]))
        self._received = self._received[9 + length :]
        if isinstance(frame, SettingsFrame) and "ACK" not in frame.flags:
            self.send(SettingsFrame(flags=["ACK"]))
        return frame

    def taking_all(self) -> contextlib.AbstractContextManager[None]:
        """Reads whatever comes meanwhile, as fast as it can. Nothing can be asked afterwards."""
        return taking_all(self._wire)

    def reaction(self, *frames: Frame | bytes) -> list[Frame]:
        """All that comes because of these frames."""
        self.send(*frames, PingFrame(opaque_data=MARK))
        found: list[Frame] = []
        while frame := self.next():
            if isinstance(frame, PingFrame) and frame.opaque_data == MARK:
                break
            found.append(frame)
        return found

    def errors(self, *frames: Frame | bytes) -> set[str]:
        """What the server says is wrong with these frames: `stream 1: PROTOCOL_ERROR`, or of the connection."""
        found = {
            f"stream {frame.stream_id}: {CODES[frame.error_code]}"
            if isinstance(frame, RstStreamFrame)
            else f"connection: {CODES[frame.error_code]}"
            for frame in self.reaction(*frames)
            if isinstance(frame, RstStreamFrame | GoAwayFrame)
        }
        return found or ({"connection: closed"} if self.is_closed else set())

    def forget_headers(self) -> None:
        """From now on, the server may not refer to headers that it has sent."""
        self._decoder.max_allowed_table_size = 0

    def answer(self, stream: int) -> tuple[dict[str, str], bytes]:
        """The head and the content of the answer to a request; fails if there is none."""
        fields: dict[str, str] = {}
        body = b""
        while frame := self.next():
            if isinstance(frame, HeadersFrame | ContinuationFrame):
                assert "END_HEADERS" in frame.flags, "heads in several frames are not read here"
                # hpack declares bytes, but returns strings unless it is asked for raw fields.
                decoded = cast(dict[str, str], dict(self._decoder.decode(frame.data)))
                if frame.stream_id == stream:
                    fields = decoded
            if frame.stream_id == stream:
                assert not isinstance(frame, RstStreamFrame), frame
                if isinstance(frame, DataFrame) and frame.data:
                    body += frame.data
                    self.send(*(WindowUpdateFrame(of, len(frame.data)) for of in (0, stream)))
                if "END_STREAM" in frame.flags:
                    return fields, body
            assert not isinstance(frame, GoAwayFrame), frame
        raise AssertionError("the connection has ended")
