"""A stand-in for Wi-Fi: a link to the switch that has a delay, carries one MAC address, and is wireless in sysfs."""

import json
import subprocess
import sys
from typing import Self

from harness import internet_delay
from namespace import bridge, ip, ip_batch
from node import Node

DELAY = 0.003


class Radio:
    """A node's radio, for a `with` statement. Make it before the node starts.

    It replaces the cable and takes its name and addresses, so `lab.holders` and `lab.blackhole` still work.
    With `beside_cable`, it is a second interface, wlan0, which has no addresses yet.
    With `looks_wired`, the node takes it for a cable, as behind a mesh repeater or a powerline adapter.
    """

    def __init__(self, node: Node, beside_cable: bool = False, looks_wired: bool = False) -> None:
        self.node, self.switch = node, node.lab.switch
        self.interface, self.port = ("wlan0", f"{node.name}w") if beside_cable else ("eth0", node.name)
        self.mac = f"02:77:00:00:01:{node.index:02x}"
        if not beside_cable:
            ip("link", "delete", "eth0", inside=node.namespace)
        command = [sys.executable, internet_delay.__file__, "--radio", self.mac, self.interface, self.port]
        self._relay = subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{self.switch}", "--", *command],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            start_new_session=True,
        )
        assert self._relay.stdout
        self._relay.stdout.readline()
        self.set_quality(DELAY, DELAY)
        ip_batch(
            self.switch, f"link set {self.interface} netns {node.namespace}", f"link set {self.port} master br0 up"
        )
        ip("link", "set", self.interface, "address", self.mac, "up", inside=node.namespace)
        if not beside_cable:
            self.add_addresses(node.address, node.address6)
        if looks_wired:
            return
        folders = f"/sys/class/net/eth0/device /sys/class/net/{self.interface}/wireless"
        script = f'mount -t tmpfs tmpfs /sys/class/net && mkdir -p {folders} && exec "$@"'
        node.wrapper = ("unshare", "--mount", "sh", "-c", script, "sh")

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._relay.kill()
        self._relay.communicate()

    def add_addresses(self, ipv4: str, ipv6: str) -> None:
        """Gives the interface static addresses in the lab's subnets."""
        ip_batch(
            self.node.namespace,
            f"address add {ipv4}/24 broadcast + dev {self.interface}",
            f"address add {ipv6}/64 dev {self.interface} nodad",
        )

    def set_quality(self, least: float, greatest: float, loss: float = 0) -> None:
        """Sets the range of each frame's delay in seconds, and the probability of its loss, for both directions."""
        assert self._relay.stdin and self._relay.stdout
        print(least, greatest, loss, file=self._relay.stdin, flush=True)
        self._relay.stdout.readline()

    def set_silent(self, is_silent: bool) -> None:
        """Has the access point drop all frames, or pass them again. The node keeps its carrier."""
        bridge("link", "set", "dev", self.port, "state", "0" if is_silent else "3", inside=self.switch)

    def bytes_sent(self) -> int:
        """How much the node has sent over the radio."""
        (link,) = json.loads(ip("-json", "-statistics", "link", "show", self.interface, inside=self.node.namespace))
        return int(link["stats64"]["tx"]["bytes"])
