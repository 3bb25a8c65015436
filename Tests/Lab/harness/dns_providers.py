"""Stand-ins for DNS providers: "cloudflare", "route53", "duckdns" and "dyndns2". RFC 2136 needs none: it has Knot.
"desec" and "ovh" are dialects of dyndns2. `on` makes deSEC reachable over IPv6 only.

    with FakeProvider.on(internet, "cloudflare") as fake:   # HTTPS on a host of its own; Knot mirrors its records
        ...                                                 # give the daemon fake.url and fake.credentials
        fake.put("www.example.org", "A", "192.0.2.1", proxied=True)
        fake.fail("throttle", 2)
        assert fake.records("www.example.org", "A") == [home.public_address]

Each is a process that runs fake_providers/server.py with the packages that .ci/setup-providers installs. It is
controlled through its standard input, so also while its line is cut.
"""

import dataclasses
import json
import os
import secrets
import subprocess
import threading
from pathlib import Path
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from harness.internet import Internet
    from harness.internet_lines import Line

PROJECT = Path(__file__).resolve().parents[3]
PYTHON = str(PROJECT / ".build/providers/bin/python")
FAKES = Path(__file__).resolve().parent / "fake_providers"


@dataclasses.dataclass
class Mirror:
    """A name server that gets a provider's records by RFC 2136. `secret` is an hmac-sha256 key in Base64."""

    server: str
    key_name: str
    secret: str


def new_credentials(kind: str) -> dict[str, str]:
    """Random credentials. The characters that need encoding are those that real ones can have."""
    if kind == "route53":
        secret = f"{secrets.token_hex(19)}/+"
        return {"access_key_id": f"AKIA{secrets.token_hex(8).upper()}", "secret_access_key": secret}
    if kind in ("dyndns2", "desec", "ovh"):
        return {"username": "me@example.org", "password": f"{secrets.token_hex(8)}:&"}
    return {"token": secrets.token_hex(20)}


class FakeProvider:
    """A running stand-in at `url`. Use it in a `with` statement, or call `close`.

    `zones` are the account's zones; at DuckDNS and dyndns2, all names below them belong to it.
    `tls` is a host name, and the paths of its certificate and key.
    """

    line: "Line"  # set by `on`

    def __init__(
        self,
        kind: str,
        namespace: str,
        address: str,
        zones: list[str] | None = None,
        mirror: Mirror | None = None,
        tls: tuple[str, str, str] | None = None,
    ) -> None:
        subprocess.run([PROJECT / ".ci/setup-providers"], check=True)
        self.kind, self.namespace, self.address = kind, namespace, address
        self.credentials = new_credentials(kind)
        self.url = f"https://{tls[0]}" if tls else f"http://{address}"
        self.url += "/client/v4" if kind == "cloudflare" else ""
        self._lock = threading.Lock()
        self._process = subprocess.Popen(
            self.command("server.py"), stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )
        self._call(
            "start",
            kind=kind,
            address=address,
            zones=zones or ["duckdns.org" if kind == "duckdns" else "example.org"],
            credentials=self.credentials,
            mirror=mirror and dataclasses.asdict(mirror),
            tls=tls and tls[1:],
        )

    @classmethod
    def on(cls, internet: "Internet", kind: str, zones: list[str] | None = None) -> "FakeProvider":
        """Starts a stand-in on a new host of the lab's Internet. `internet.cut(fake)` cuts its line."""
        name, dns = f"{kind}.example.net", internet.dns
        host = internet.add_host(kind, name, ipv6=kind == "desec")
        address = host.address6 if kind == "desec" else host.address
        mirror = Mirror(dns.address, dns.key_name, dns.secret)
        fake = cls(kind, host.namespace, address, zones, mirror, (name, *internet.certificate(name)))
        fake.line = host.line
        return fake

    def __enter__(self) -> "FakeProvider":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Ends the process."""
        self._process.kill()
        self._process.communicate()

    def command(self, script: str) -> list[str]:
        """The command line that runs a script of fake_providers in this stand-in's namespace."""
        return ["nsenter", f"--net=/run/netns/{self.namespace}", "--", PYTHON, "-B", os.fspath(FAKES / script)]

    def records(self, name: str, kind: str = "A") -> list[str]:
        """The sorted values that the provider's name servers would serve. TXT values have no quotes."""
        return self._call("records", name=name, kind=kind)

    def put(self, name: str, kind: str, *values: str, **attributes: object) -> None:
        """Replaces a record as the account's owner would. No values delete it.

        `attributes` are in the provider's terms: `proxied` or `comment`; `SetIdentifier` or `Weight`.
        """
        self._call("put", name=name, kind=kind, values=values, attributes=attributes)

    def details(self, name: str) -> list[dict]:
        """The records of a name at Cloudflare or Route 53, in the provider's terms."""
        return self._call("details", name=name)

    def health_checks(self) -> list[dict]:
        """Route 53's health checks."""
        return self._call("health_checks")

    def fail(self, kind: str, count: int = 1, method: str | None = None) -> None:
        """Makes the next `count` requests fail, or those with this HTTP method. `recover` ends that early.

        Kinds: "throttle", "error" (HTTP 500), "denied", "garbage" (HTML), "redirect", "hang", and "drop" (the request
        is executed, and its response lost). Route 53 also has "busy", and dyndns2 each of its return codes.
        """
        self._call("fail", kind=kind, count=count, method=method)

    def recover(self) -> None:
        """Cancels the failures that are left."""
        self._call("recover")

    def configure(self, **options: float) -> None:
        """Sets `page_size`, `retry_after` (seconds), `pending_polls` (Route 53) or `clock_offset` (seconds)."""
        self._call("configure", options=options)

    def requests(self) -> list[dict]:
        """All requests: `time` (monotonic), `client`, `method`, `target`, `status`, and `fault` if one was injected."""
        return self._call("requests")

    def _call(self, command: str, **arguments: object) -> Any:  # noqa: ANN401
        assert self._process.stdout
        with self._lock:
            print(json.dumps([command, arguments]), file=self._process.stdin, flush=True)
            line = self._process.stdout.readline()
        assert line, f"the stand-in for {self.kind} has ended; see its standard error"
        return json.loads(line)
