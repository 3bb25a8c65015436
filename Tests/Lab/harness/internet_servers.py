"""The real servers of the lab's Internet: Knot, Unbound, coturn and Pebble."""

import base64
import json
import os
import signal
from typing import TYPE_CHECKING

from harness.internet_hosts import Host
from harness.internet_lines import nft
from namespace import ip

if TYPE_CHECKING:
    from harness.internet import Internet

ZONE = "example.org"
# The key may read this zone, but not update it.
READ_ONLY_ZONE = "denied.example"
ZONES = (ZONE, "duckdns.org", READ_ONLY_ZONE)
# The servers that Bramble asks by default.
STUN_NAMES = ("stun.cloudflare.com", "stun.l.google.com")
STUN_PORT, GOOGLE_STUN_PORT = 3478, 19302


class NameServer:
    """Knot, authoritative for the root and ZONES, and Unbound as the caching resolver that everybody asks.

    Knot is `name` at `address`, and accepts updates that are signed with `key_name`, `algorithm` and `secret` (Base64).
    Missing names are cached for one second.
    """

    name = f"ns.{ZONE}"
    key_name = "bramble"
    algorithm = "hmac-sha256"

    def __init__(self, internet: "Internet") -> None:
        self.host = internet.add_host("knot")
        self.address, self.line = self.host.address, self.host.line
        self.secret = base64.b64encode(os.urandom(32)).decode()
        self._start_knot()
        self._start_unbound(internet.resolver)

    def _start_knot(self) -> None:
        folder = self.host.directory
        start = f"$TTL 60\n@ SOA {self.name}. root.{ZONE}. 1 60 60 600 1\n@ NS {self.name}.\n"
        glue = f"{self.name}. A {self.address}\n"
        files = {zone: self.host.write(f"{zone}.zone", start + (glue if zone == ZONE else "")) for zone in ZONES}
        delegations = "".join(f"{zone}. NS {self.name}.\n" for zone in ZONES)
        files["."] = self.host.write("root.zone", start + glue + delegations)
        settings = f"""
server:
  rundir: {folder}
  listen: [{self.address}@53, {self.host.address6}@53]
  udp-workers: 1
  tcp-workers: 1
  background-workers: 1
log:
  - target: stderr
    any: info
database:
  storage: {folder}
key:
  - id: {self.key_name}
    algorithm: {self.algorithm}
    secret: {self.secret}
acl:
  - id: signed
    key: {self.key_name}
    action: [update, transfer]
  - id: read-only
    key: {self.key_name}
    action: transfer
template:
  - id: default
    zonefile-sync: -1
    journal-content: none
zone:
"""
        for zone, file in files.items():
            acl = "read-only" if zone == READ_ONLY_ZONE else "signed"
            settings += f"  - domain: {zone}\n    file: {file}\n    acl: {acl}\n"
        self.host.start("knotd", "-c", self.host.write("knot.conf", settings), port=53)
        self.host.internet.wait_until(lambda: all(self.records(zone, "SOA") for zone in files), "Knot answers")

    def _start_unbound(self, resolver: Host) -> None:
        hints = resolver.write("hints", f". 60 NS {self.name}.\n{self.name}. 60 A {self.address}\n")
        settings = f"""
server:
  interface: {resolver.address}
  access-control: 0.0.0.0/0 allow
  root-hints: {hints}
  module-config: "iterator"
  qname-minimisation: no
  do-ip6: no
  chroot: ""
  username: ""
  pidfile: ""
  use-syslog: no
  log-queries: yes
"""
        self._unbound = resolver.start("unbound", "-d", "-c", resolver.write("unbound.conf", settings), port=53)

    def query(self, asker: Host, server: str, name: str, kind: str) -> list[str]:
        """The sorted values that a server gives to a host. TXT values have no quotes."""
        lines = asker.run("dig", "+short", "+tries=2", "+time=3", f"@{server}", name, kind).stdout.splitlines()
        return sorted(line.replace('" "', "").strip('"') for line in lines if line and not line.startswith(";"))

    def records(self, name: str, kind: str = "A") -> list[str]:
        """The sorted values of a record at Knot, with no cache between."""
        return self.query(self.host, self.address, name, kind)

    def set(self, name: str, kind: str, *values: str, ttl: int = 1) -> None:
        """Replaces a record of any name, also outside ZONES. No values delete it."""
        zone = next((zone for zone in ZONES if f".{name}".endswith(f".{zone}")), ".")
        lines = [f"server {self.address}", f"key {self.algorithm}:{self.key_name} {self.secret}", f"zone {zone}"]
        lines.append(f"update delete {name}. {kind}")
        lines += [f"update add {name}. {ttl} {kind} {json.dumps(v) if kind == 'TXT' else v}" for v in values]
        done = self.host.run("nsupdate", typed="\n".join([*lines, "send", ""]))
        assert done.returncode == 0, done.stdout + done.stderr

    def flush_cache(self) -> None:
        """Empties the resolver's cache, as if all TTLs had passed."""
        resolver = self.host.internet.resolver
        starts = resolver.log().count("start of service")
        self._unbound.send_signal(signal.SIGHUP)
        self.host.internet.wait_until(lambda: resolver.log().count("start of service") > starts, "Unbound reloads")


def start_stun(internet: "Internet") -> Host:
    """Starts coturn under STUN_NAMES. Each name has an IPv4 and an IPv6 address of its own."""
    host = internet.add_host("stun")
    addresses = []
    for number, name in enumerate(STUN_NAMES, 10):
        for kind, address in (("A", host.line.address(number)), ("AAAA", host.line.address6(number))):
            ip("address", "add", address, "dev", "eth0", *(["nodad"] if kind == "AAAA" else []), inside=host.namespace)
            internet.dns.set(name, kind, address, ttl=60)
            addresses.append(address)
    rule = f"type nat hook prerouting priority 0; udp dport {GOOGLE_STUN_PORT}"
    chains = f"chain v4 {{ {rule} dnat ip to ip daddr : {STUN_PORT}; }}"
    chains += f"; chain v6 {{ {rule} dnat ip6 to ip6 daddr : {STUN_PORT}; }}"
    nft(host.namespace, f"table inet stun {{ {chains}; }}")
    options = "-n --stun-only --no-cli --no-tls --no-dtls --no-tcp --no-rfc5780 --relay-threads=0 --log-file=stdout"
    files = [f"--pidfile={host.directory}/pid", f"--db={host.directory}/users"]
    host.start("turnserver", *options.split(), *files, *(f"-L{address}" for address in addresses), port=STUN_PORT)
    return host


class Pebble:
    """An ACME server at `directory` that validates HTTP-01 and DNS-01 through the caching resolver.

    Visitors and nodes trust the certificates that it issues.
    """

    name = "acme.example.net"
    directory = f"https://{name}/dir"

    def __init__(self, internet: "Internet", lifetime: int, settings: dict[str, str]) -> None:
        self.host = internet.add_host("pebble", self.name)
        self.line = self.host.line
        certificate, key = internet.certificate(self.name)
        configuration = {
            "listenAddress": "0.0.0.0:443",
            "managementListenAddress": "0.0.0.0:15000",
            "certificate": certificate,
            "privateKey": key,
            "httpPort": 80,
            "tlsPort": 443,
            "certificateValidityPeriod": lifetime,
        }
        path = self.host.write("pebble.json", json.dumps({"pebble": configuration}))
        environment = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_AUTHZREUSE": "0"} | settings
        resolver = f"{internet.resolver.address}:53"
        self.process = self.host.start("pebble", "-config", path, "-dnsserver", resolver, port=443, **environment)
        root = internet.wait_until(lambda: self.host.get(f"https://{self.name}:15000/roots/0"), "Pebble answers")
        with open(internet.trusted, "ab") as file:
            file.write(root.body)

    def orders(self) -> int:
        """How many certificates have been ordered."""
        return self.host.log().count("Added order ")
