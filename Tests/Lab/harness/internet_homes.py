"""Homes in the lab's Internet. Each is a `Lab` with its own cluster key, switch and client, and a line."""

import json
import os
import subprocess
from typing import TYPE_CHECKING, Any

from harness.internet_lines import Line
from harness.internet_router import Router
from harness.waiting import wait_for
from lab import FLOATING, Lab, new_key
from namespace import ip, ip_batch
from node import Node, toml

if TYPE_CHECKING:
    from harness.internet import Internet


class HomeNode(Node):
    """A node whose daemon and commands see the lab's resolver and root certificates, and a synchronized clock."""

    def command(self, *arguments: str, through: tuple[str, ...] = ()) -> list[str]:
        """As `Node.command`."""
        return super().command(*arguments, through=(*self.lab.internet.view(self.directory), *through))

    def run(self, *words: str, typed: str = "", timeout: float = 180) -> subprocess.CompletedProcess:
        """Runs `bramble WORDS` for this node's daemon, with `typed` on its standard input."""
        return subprocess.run(
            self.command(*words, "--config", self.config_path),
            input=typed,
            capture_output=True,
            text=True,
            timeout=timeout,
            check=False,
            cwd=self.directory,
            env=self.environment(),
        )


class BaseHome(Lab):
    """What homes and VPSes have in common."""

    node_type = HomeNode
    nodes: list[HomeNode]  # type: ignore[assignment]  # Lab is not generic over `node_type`
    line: Line

    def __init__(self, internet: "Internet", name: str) -> None:
        self.internet, self.name = internet, name
        super().__init__(nodes=0)
        internet.homes.append(self)
        self.key = new_key()

    @property
    def public_address(self) -> str:
        """Where visitors reach it, or would."""
        raise NotImplementedError

    def add_node(self, configuration: dict | None = None, site: str | None = None) -> HomeNode:
        """As `Lab.add_node`."""
        node = super().add_node(configuration, site)
        assert isinstance(node, HomeNode)
        return node

    def start(self, *nodes: Node, sections: str = "") -> None:
        """Starts these nodes, or all. `sections` is TOML that is appended to their files, such as `[[app]]`."""
        for node in nodes or self.nodes:
            node.write_configuration(toml(node.configuration) + sections)
            node.start(write=False)

    @property
    def running(self) -> list[HomeNode]:
        """The nodes whose daemons run and answer."""
        return [node for node in self.nodes if node.running and not node.hung and node.reachable]

    def bramble(self, *words: str, typed: str = "") -> str:
        """Runs a command that must succeed on the first running node, and returns its standard output."""
        done = self.running[0].run(*words, typed=typed)
        assert done.returncode == 0, f"{self.name}: {words}: {done.stdout}{done.stderr}\n{self.internet.describe()}"
        return done.stdout

    def json(self, *words: str) -> Any:  # noqa: ANN401
        """As `bramble`, with `--json`, decoded."""
        return json.loads(self.bramble(*words, "--json"))

    def publish(self, pages: dict[str, str | bytes]) -> None:
        """Publishes a site that consists of these files."""
        folder = os.path.join(self.directory, f"published-{os.urandom(4).hex()}")
        for name, content in pages.items():
            os.makedirs(os.path.dirname(os.path.join(folder, name)), exist_ok=True)
            with open(os.path.join(folder, name), "wb") as file:
                file.write(content.encode() if isinstance(content, str) else content)
        self.bramble("publish", folder, "--force")

    def worker(self) -> HomeNode:
        """The node that does the home's outside work: the one that `status` names, or else the lowest ID."""

        def find() -> HomeNode | None:
            homes = self.running[0].status().report.get("homes", [])
            name = next((home.get("worker") for home in homes if home["is_self"]), None)
            if name is None:
                return min(self.running, key=lambda node: node.status().node_id)
            return next((node for node in self.running if node.name == name), None)

        return wait_for(self, find, "a running node is the worker")

    def kill_worker(self) -> HomeNode:
        """Kills the worker, and returns it. `node.start(write=False)` starts it again."""
        worker = self.worker()
        worker.kill()
        return worker

    def describe(self) -> str:
        """As `Lab.describe`, with the home's name."""
        return f"=== {self.name} ({self.public_address})\n{super().describe()}"


class Home(BaseHome):
    """Nodes in 10.77.0.0/24, as in every `Lab`, behind a NAT `router` at 10.77.0.1.

    With IPv6, each node has a public `address6`, and `public_address6` is a second floating address.
    """

    def __init__(self, internet: "Internet", name: str, cgnat: bool, ipv6: bool) -> None:
        super().__init__(internet, name)
        self._cable(f"{self.prefix}-router", "router", 1)
        self.router = Router(self, f"{self.prefix}-router", cgnat, ipv6)
        self.line = self.router.line
        self.public_address6 = self.router.lan_address6(250) if ipv6 else None
        self._route(self.client, 200)

    @property
    def public_address(self) -> str:
        """The IPv4 address that the Internet sees: the router's, or the carrier's behind CGNAT."""
        return self.router.public_address

    def _route(self, namespace: str, number: int) -> None:
        commands = ["route add default via 10.77.0.1"]
        if self.public_address6:
            commands.append(f"address add {self.router.lan_address6(number)}/64 dev eth0 nodad")
            commands.append("route add ::/0 via fd77::1")
        ip_batch(namespace, *commands)

    def add_node(self, configuration: dict | None = None, site: str | None = None) -> HomeNode:
        """As `Lab.add_node`, with a default route."""
        configuration = dict(configuration or {})
        if self.public_address6:
            floating = {"addresses": [FLOATING, self.public_address6]}
            configuration["floating"] = floating | configuration.get("floating", {})
        node = super().add_node(configuration, site)
        self._route(node.namespace, 10 + node.index)
        if self.public_address6:
            node.address6 = self.router.lan_address6(10 + node.index)
        return node

    def kill_leader(self) -> HomeNode:
        """Kills the node that has the floating address, and returns it."""
        leader = self.wait_until(lambda: [node for node in self.holders() if node.running], "there is a leader")[0]
        assert isinstance(leader, HomeNode)
        leader.kill()
        return leader


class VPS(BaseHome):
    """One node with a public address on its own interface, with no router and no floating address."""

    def __init__(self, internet: "Internet", name: str, ipv6: bool) -> None:
        self._has_ipv6 = ipv6
        super().__init__(internet, name)
        self.public_address6 = self.address6_of(1) if ipv6 else None

    @property
    def public_address(self) -> str:
        """The node's own address."""
        return self.address_of(1)

    def _make_switch(self) -> None:
        super()._make_switch()
        self.line = self.internet.backbone.add_line(self.switch, "wan")
        ip("link", "set", "wan", "master", "br0", "up", inside=self.switch)

    def _cable(self, namespace: str, port: str, number: int) -> None:
        ip("netns", "add", namespace)
        veth = f"link add {port} type veth peer name eth0 netns {namespace}"
        ip_batch(self.switch, veth, f"link set {port} master br0 up")
        self.line.configure(namespace, "eth0", number, self._has_ipv6)

    def address_of(self, number: int) -> str:  # type: ignore[override]  # static in Lab
        """As `Lab.address_of`."""
        return self.line.address(10 + number)

    def address6_of(self, number: int) -> str:  # type: ignore[override]  # static in Lab
        """As `Lab.address6_of`."""
        return self.line.address6(10 + number)

    def add_node(self, configuration: dict | None = None, site: str | None = None) -> HomeNode:
        """As `Lab.add_node`."""
        return super().add_node({"floating": {"addresses": []}} | (configuration or {}), site)

    def wait_formed(self, *nodes: Node, timeout: float = 60) -> Node:
        """Waits until the node serves the page, and returns it."""
        self.wait_until(lambda: self.http(address=self.public_address).status == 200, "it serves the page", timeout)
        return self.nodes[0]

    wait_settled = wait_formed
