"""What the stand-ins have in common."""

import dataclasses
import functools
import time
import urllib.parse
from email.message import Message

import dns.rdata
from dns.rdtypes.ANY.TXT import TXT

# (name, type) -> (TTL, sorted values). TXT values have no quotes.
Served = dict[tuple[str, str], tuple[int, list[str]]]


@dataclasses.dataclass
class Request:
    """An HTTP request."""

    method: str
    target: str
    headers: Message
    body: bytes
    client: str

    @property
    def path(self) -> str:
        """The target without the query."""
        return self.target.partition("?")[0]

    @functools.cached_property
    def query(self) -> dict[str, str]:
        """The decoded parameters."""
        return dict(urllib.parse.parse_qsl(self.target.partition("?")[2], keep_blank_values=True))


@dataclasses.dataclass
class Response(Exception):
    """An HTTP response. Raising it ends a request early."""

    status: int
    body: str
    headers: dict[str, str] = dataclasses.field(default_factory=dict)


class Provider:
    """A provider's API and state. The server calls it from one thread at a time."""

    page_size = 100
    retry_after = 3
    pending_polls = 1
    clock_offset = 0

    def __init__(self, zones: list[str], credentials: dict[str, str]) -> None:
        self.zones, self.credentials = zones, credentials

    def now(self) -> float:
        """The provider's Unix time."""
        return time.time() + self.clock_offset

    def zone_of(self, name: str) -> str | None:
        """The innermost of the account's zones that contains a name."""
        return max((zone for zone in self.zones if f".{name}".endswith(f".{zone}")), key=len, default=None)

    def required_zone(self, name: str) -> str:
        """As `zone_of`, for a name that must be in one of the zones."""
        zone = self.zone_of(name)
        assert zone is not None, f"{name} is in none of {self.zones}"
        return zone

    def handle(self, request: Request) -> Response:
        """Executes a request."""
        raise NotImplementedError

    def failure(self, kind: str) -> Response:
        """The provider's response for an injected failure."""
        raise NotImplementedError

    def put(self, name: str, kind: str, values: list[str], attributes: dict) -> None:
        """Replaces a record set."""
        raise NotImplementedError

    def details(self, name: str) -> list[dict]:
        """A name's records in the provider's own format, if it has one."""
        raise NotImplementedError

    def health_checks(self) -> list[dict]:
        """The account's health checks, if the provider offers them."""
        raise NotImplementedError

    def served(self) -> Served:
        """What the provider's name servers would serve."""
        raise NotImplementedError


def is_valid(kind: str, text: str) -> bool:
    """Whether this is the data of a record, as a zone file has it."""
    try:
        dns.rdata.from_text("IN", kind, text)
    except dns.exception.DNSException:
        return False
    return True


def unquoted(kind: str, text: str) -> str:
    """The value of a record: for TXT, its joined strings."""
    if kind != "TXT" or not text.startswith('"'):
        return text
    record = dns.rdata.from_text("IN", "TXT", text)
    assert isinstance(record, TXT)
    return b"".join(record.strings).decode(errors="replace")


def quoted(kind: str, value: str) -> str:
    """The inverse of `unquoted`."""
    if kind != "TXT":
        return value
    pieces = (value[start : start + 255] for start in range(0, max(len(value), 1), 255))
    return " ".join('"' + piece.replace("\\", "\\\\").replace('"', '\\"') + '"' for piece in pieces)
