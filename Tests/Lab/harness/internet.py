"""A small Internet in network namespaces, with no route to the real one.

    with Internet() as internet:                            # or the fixture `internet`
        home = internet.add_home("home", nodes=3)           # a Lab behind a router that forwards 80 and 443
        parents = internet.add_home("parents", cgnat=True)
        internet.start()                                    # all nodes; waits until each home serves
        internet.link(home, parents)
        internet.dns.set("www.example.org", "A", home.public_address)
        assert internet.visitor.get("http://www.example.org/").status == 200
        internet.cut(home)

internet_homes.py has homes and VPSes, internet_router.py their routers, internet_hosts.py other computers,
internet_servers.py DNS, STUN and ACME, and internet_lines.py delay, loss, rate limits and byte counts (`home.line`).
A server starts when a test first uses it. Everything is removed as a `Lab` is.
"""

import contextlib
import functools
import itertools
import os
import subprocess
import tempfile
from collections.abc import Callable
from ipaddress import ip_address
from typing import Protocol, cast

import leftovers
from harness.certificates import make_certificate
from harness.internet_homes import VPS, BaseHome, Home
from harness.internet_hosts import Host
from harness.internet_lines import Backbone, Line
from harness.internet_servers import NameServer, Pebble, start_stun
from lab import Lab, Result

WEB_PORTS = (80, 443)
_count = itertools.count(1)

# Arguments: a directory for /run, resolv.conf, the root certificates, and the command. The mounts are private.
# /etc/resolv.conf may be a link into /run.
VIEW = """
mkdir -p "$1/systemd/timesync"
[ -e "$1/systemd/timesync/synchronized" ] || : >"$1/systemd/timesync/synchronized"
mount -n --bind "$1" /run
[ -e /etc/resolv.conf ] || [ ! -L /etc/resolv.conf ] || install -D /dev/null "$(readlink -m /etc/resolv.conf)"
mount -n --bind "$2" /etc/resolv.conf
mount -n --bind "$3" /etc/ssl/certs/ca-certificates.crt
export SSL_CERT_FILE="$3" CURL_CA_BUNDLE="$3"
shift 3
exec "$@"
"""


class Connected(Protocol):
    """A home, a VPS, a host or a server."""

    line: Line


class Internet:
    """A backbone, and what a test connects to it. Use it in a `with` statement, or call `close`."""

    poll_interval = 0.1

    def __init__(self) -> None:
        self.prefix = f"bl{os.getpid()}i{next(_count)}"
        self.directory = tempfile.mkdtemp(prefix=self.prefix + "-")
        self.homes: list[BaseHome] = []
        self.hosts: list[Host] = []
        # The root certificates that all programs in this Internet trust.
        self.trusted = os.path.join(self.directory, "roots.pem")
        self._watch = leftovers.Watch(self.prefix, self.directory)
        try:
            self.backbone = Backbone(f"{self.prefix}-backbone")
            self.resolver = self.add_host("resolver")
            self._resolv_conf = self.resolver.write("resolv.conf", f"nameserver {self.resolver.address}\n")
            make_certificate(self.directory, "root.example")
            with open(f"{self.directory}/cert.pem", "rb") as root, open(self.trusted, "wb") as trusted:
                trusted.write(root.read())
        except BaseException:
            self.close()
            raise

    def __enter__(self) -> "Internet":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Ends all programs, and removes all namespaces and files."""
        with contextlib.ExitStack() as stack:
            stack.callback(self._watch.end)
            for home in self.homes:
                stack.callback(home.close)

    # Waiting. Lab's methods only use `poll_interval` and `describe`, which this class has too.

    def wait_until(self, predicate: Callable[[], Result], what: str, timeout: float = 60) -> Result:
        """As `Lab.wait_until`. A failure describes all homes."""
        return Lab.wait_until(cast(Lab, self), predicate, what, timeout)

    def stays_true(self, predicate: Callable[[], bool], what: str, seconds: float) -> None:
        """As `Lab.stays_true`."""
        Lab.stays_true(cast(Lab, self), predicate, what, seconds)

    # Places

    def add_home(
        self,
        name: str,
        nodes: int = 1,
        configuration: dict | None = None,
        *,
        forward: tuple[int, ...] = WEB_PORTS,
        hairpin: bool = False,
        upnp: bool = False,
        cgnat: bool = False,
        ipv6: bool = False,
        site: str | None = None,
    ) -> Home:
        """Adds a home whose nodes are not started. `configuration` and `site` are as for `Lab`.

        The router forwards the ports in `forward` to the floating address, and with `ipv6` lets the same ports through
        its firewall. Behind `cgnat`, IPv4 forwards have no effect. `home.router` can change all this later.
        """
        home = Home(self, name, cgnat, ipv6)
        home.router.forward(*forward, hairpin=hairpin)
        if ipv6:
            home.router.allow_ipv6(*forward)
        if upnp:
            home.router.start_upnp()
        for _ in range(nodes):
            home.add_node(configuration, site)
        return home

    def add_vps(self, name: str, configuration: dict | None = None, *, ipv6: bool = False) -> VPS:
        """Adds a home of one node with a public address, not started."""
        vps = VPS(self, name, ipv6)
        vps.add_node(configuration)
        return vps

    def add_host(self, name: str, *dns_names: str, ipv6: bool = False) -> Host:
        """Adds a computer, such as a provider's stand-in. `dns_names` get A records for it, and AAAA with `ipv6`."""
        host = Host(self, name)
        self.hosts.append(host)
        for dns_name in dns_names:
            self.dns.set(dns_name, "A", host.address, ttl=60)
            if ipv6:
                self.dns.set(dns_name, "AAAA", host.address6, ttl=60)
        return host

    @functools.cached_property
    def visitor(self) -> Host:
        """A computer outside all homes: `visitor.get(URL)`, `visitor.resolve(NAME)`."""
        return self.add_host("visitor")

    # Servers

    @functools.cached_property
    def dns(self) -> NameServer:
        """Knot and the resolver. Until the first use, no name resolves."""
        return NameServer(self)

    def start_stun(self) -> Host:
        """Starts coturn under the names that Bramble asks by default."""
        return start_stun(self)

    def start_pebble(self, lifetime: int = 90 * 86400, **settings: str) -> Pebble:
        """Starts an ACME server for `[https] issuer = pebble.directory`. `settings` are its PEBBLE_… variables."""
        return Pebble(self, lifetime, settings)

    def certificate(self, *names: str) -> tuple[str, str]:
        """The paths of a new certificate and its key, for names or addresses. All programs here trust it."""

        def alternative(name: str) -> str:
            try:
                return f"IP:{ip_address(name)}"
            except ValueError:
                return f"DNS:{name}"

        folder = tempfile.mkdtemp(dir=self.directory)
        command = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 30".split()
        command += ["-CA", f"{self.directory}/cert.pem", "-CAkey", f"{self.directory}/key.pem"]
        command += ["-subj", f"/CN={names[0]}", "-addext", "basicConstraints=critical,CA:FALSE"]
        command += ["-addext", f"subjectAltName={','.join(map(alternative, names))}"]
        command += ["-out", f"{folder}/cert.pem", "-keyout", f"{folder}/key.pem"]
        subprocess.run(command, check=True, capture_output=True)
        return f"{folder}/cert.pem", f"{folder}/key.pem"

    def view(self, directory: str) -> tuple[str, ...]:
        """A prefix for a command, which then sees this Internet's resolver and roots, and `directory`/run as /run."""
        files = (os.path.join(directory, "run"), self._resolv_conf, self.trusted)
        return ("unshare", "--mount", "--propagation=private", "sh", "-ec", VIEW, "view", *files)

    # Clusters

    def start(self, *homes: BaseHome) -> None:
        """Starts all nodes of these homes, or of all, and waits until each home serves its page."""
        for home in homes or self.homes:
            home.start()
        for home in homes or self.homes:
            home.wait_settled() if len(home.nodes) > 1 else home.wait_formed()

    def link(self, inviter: BaseHome, joiner: BaseHome, *options: str, address: str | None = None) -> None:
        """Runs `bramble home invite` with `options` in one home, and `bramble home join` in the other.

        Both get their lab names. The joiner dials `address` or the inviter's public address.
        """
        inviter.bramble("home", "rename", inviter.name)
        invitation = ("home", "invite", joiner.name, "--address", address or inviter.public_address, *options)
        joiner.bramble("home", "join", inviter.json(*invitation)["code"], "--yes")

    # Faults

    def cut(self, place: Connected) -> None:
        """Silently drops everything on a line. The network inside a home keeps working."""
        self.backbone.cut(place.line, None)

    def cut_between(self, one: Connected, other: Connected) -> None:
        """Silently drops everything between two places. Both still reach all others."""
        self.backbone.cut(one.line, other.line)

    def restore(self, place: Connected | None = None) -> None:
        """Ends the cuts that involve a place, or all cuts."""
        self.backbone.restore(place.line if place else None)

    def change_address(self, home: Home) -> str:
        """Gives a home a new public IPv4 address, and returns it."""
        return home.router.change_address()

    def describe(self) -> str:
        """All homes with their nodes, and the ends of the servers' logs."""
        logs = [f"=== {host.name} ({host.address})\n{host.log()[-1000:]}" for host in self.hosts if host.log()]
        return "\n".join([home.describe() for home in self.homes] + logs)
