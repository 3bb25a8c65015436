"""The backbone of the lab's Internet: one router, and a line from it to each host or home.

Line N has the networks 11.77.N.0/24 and 2a77:N::/32. They look public because routers and Bramble treat documentation
addresses as unusable. No namespace has a route to this machine or beyond, so no packet leaves the lab.
"""

import json
import os
import subprocess
import sys

from namespace import ip, ip_batch, within

DELAYER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "internet_delay.py")


def inside(namespace: str, *command: str, typed: str = "") -> str:
    """Runs a command that must succeed in a namespace, and returns its output."""
    whole = ["nsenter", f"--net=/run/netns/{namespace}", "--", *command]
    done = subprocess.run(whole, input=typed, capture_output=True, text=True, check=False, timeout=120)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)}: {done.stderr or done.stdout}{typed}")
    return done.stdout


def nft(namespace: str, rules: str) -> None:
    """Applies nftables commands as one transaction."""
    inside(namespace, "nft", "-f", "-", typed=rules + "\n")


def make_router(namespace: str) -> None:
    """Turns on forwarding. Interfaces that are added later skip duplicate address detection."""
    settings = {"ipv4/ip_forward": 1, "ipv6/conf/all/forwarding": 1}
    for scope in ("all", "default"):
        settings |= {f"ipv4/conf/{scope}/rp_filter": 0, f"ipv4/conf/{scope}/send_redirects": 0}
        settings |= {f"ipv6/conf/{scope}/accept_dad": 0}

    def write() -> None:
        for name, value in settings.items():
            with open(f"/proc/sys/net/{name}", "w", encoding="ascii") as file:
                file.write(str(value))

    within(namespace, write)


class Backbone:
    """The router in the middle."""

    def __init__(self, namespace: str) -> None:
        self.namespace = namespace
        self.lines: list[Line] = []
        self._cuts: set[tuple[Line, Line | None]] = set()
        ip("netns", "add", namespace)
        make_router(namespace)
        hook = "type filter hook forward priority"
        nft(namespace, f"table inet lines {{ chain cuts {{ {hook} 0; }}; chain count {{ {hook} 1; }}; }}")

    def add_line(self, namespace: str, interface: str) -> "Line":
        """A new line, whose far end is a new interface in an existing namespace."""
        self.lines.append(Line(self, len(self.lines) + 1, namespace, interface))
        return self.lines[-1]

    def cut(self, one: "Line", other: "Line | None") -> None:
        """Drops all packets between two lines, or all of one line."""
        self._cuts.add((one, other))
        self.write_rules()

    def restore(self, line: "Line | None") -> None:
        """Ends the cuts that involve a line, or all cuts."""
        self._cuts = {cut for cut in self._cuts if line is not None and line not in cut}
        self.write_rules()

    def write_rules(self) -> None:
        """Applies the cuts and each line's packet loss."""
        rules = []
        for one, other in self._cuts:
            if other is None:
                rules += [f"iifname {one.name} drop", f"oifname {one.name} drop"]
                continue
            for source, target in ((one, other), (other, one)):
                rules.append(f"iifname {source.name} ip daddr {target.network} drop")
                rules.append(f"iifname {source.name} ip6 daddr {target.network6} drop")
        for line in self.lines:
            if line.loss:
                chance = f"numgen random mod 10000 < {round(line.loss * 10000)}"
                rules += [f"{side} {line.name} {chance} drop" for side in ("iifname", "oifname")]
        added = "".join(f"add rule inet lines cuts {rule}\n" for rule in rules)
        nft(self.namespace, "flush chain inet lines cuts\n" + added)


class Line:
    """The connection of one host or home to the backbone."""

    def __init__(self, backbone: Backbone, number: int, namespace: str, interface: str) -> None:
        self.backbone, self.number, self.namespace, self.interface = backbone, number, namespace, interface
        self.name = f"line{number}"
        self.network, self.network6 = f"11.77.{number}.0/24", f"2a77:{number}::/32"
        self.gateway, self.gateway6 = self.address(1), self.address6(1)
        self.loss = 0.0
        self._delayer: subprocess.Popen | None = None
        ip_batch(
            backbone.namespace,
            f"link add {self.name} type veth peer name {interface} netns {namespace}",
            f"address add {self.gateway}/24 dev {self.name}",
            f"address add {self.gateway6}/64 dev {self.name} nodad",
            f"link set {self.name} up",
        )
        counters = "".join(
            f"add rule inet lines count {side} {self.name} counter name {self.name}\n"
            for side in ("iifname", "oifname")
        )
        nft(backbone.namespace, f"add counter inet lines {self.name}\n{counters}")

    def address(self, host: int) -> str:
        """An IPv4 address on this line."""
        return f"11.77.{self.number}.{host}"

    def address6(self, host: int) -> str:
        """An IPv6 address on this line."""
        return f"2a77:{self.number}::{host}"

    def configure(self, namespace: str, interface: str, host: int, ipv6: bool = True) -> None:
        """Gives an interface on this line its addresses and default routes."""
        commands = ["link set lo up", f"link set {interface} up"]
        commands += [f"address add {self.address(host)}/24 dev {interface}", f"route add default via {self.gateway}"]
        if ipv6:
            commands.append(f"address add {self.address6(host)}/64 dev {interface} nodad")
            commands.append(f"route add ::/0 via {self.gateway6}")
        ip_batch(namespace, *commands)

    def bytes(self) -> int:
        """The bytes of all IP packets that have crossed this line, in both directions."""
        listed = inside(self.backbone.namespace, "nft", "-j", "list", "counter", "inet", "lines", self.name)
        return json.loads(listed)["nftables"][-1]["counter"]["bytes"]

    def shape(self, delay: float = 0, loss: float = 0, mbits: float | None = None) -> None:
        """Sets the delay in seconds, the share of lost packets and the rate limit, each for both directions."""
        self.loss = loss
        self.backbone.write_rules()
        for namespace, interface in ((self.backbone.namespace, self.name), (self.namespace, self.interface)):
            queue = f"tbf rate {mbits}mbit burst 32kb latency 100ms" if mbits else "pfifo limit 1000"
            inside(namespace, "tc", "qdisc", "replace", "dev", interface, "root", *queue.split())
        if self._delayer is None and delay:
            self._start_delayer()
        if self._delayer is not None:
            assert self._delayer.stdin and self._delayer.stdout
            self._delayer.stdin.write(f"{delay}\n")
            self._delayer.stdin.flush()
            self._delayer.stdout.readline()

    def _start_delayer(self) -> None:
        """Routes each direction through a TUN device of `internet_delay.py`: not every kernel has netem."""
        namespace, up, down = self.backbone.namespace, f"up{self.number}", f"down{self.number}"
        command = ["nsenter", f"--net=/run/netns/{namespace}", "--", sys.executable, DELAYER, up, down]
        self._delayer = subprocess.Popen(
            command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=True
        )
        assert self._delayer.stdout
        self._delayer.stdout.readline()
        ip_batch(namespace, *(f"link set {device} txqueuelen 10000 up" for device in (up, down)))
        for family, network in (("-4", self.network), ("-6", self.network6)):
            commands = [
                f"route add default dev {up} table {1000 + self.number}",
                f"route add default dev {down} table {2000 + self.number}",
                "rule add priority 100 iif lo lookup main" if self._is_first_delayed else "",
                f"rule add priority 101 iif {down} lookup main",
                f"rule add priority 200 iif {self.name} lookup {1000 + self.number}",
                f"rule add priority 300 to {network} lookup {2000 + self.number}",
            ]
            inside(namespace, "ip", family, "-batch", "-", typed="\n".join(commands) + "\n")

    @property
    def _is_first_delayed(self) -> bool:
        return sum(line._delayer is not None for line in self.backbone.lines) == 1
