"""Homes of machines with systemd in the lab's Internet, and the providers that they use."""

import contextlib
import shlex
import shutil
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Protocol, cast

from containers import install
from databases import DataSite, engines
from harness import tunnels
from harness.dashboard import Dashboard, open_dashboard
from harness.gitea import Gitea
from harness.internet import WEB_PORTS, Internet
from harness.internet_homes import VPS, Home, HomeNode
from lab import FLOATING
from machine import ROOT, Machine, Rack
from reader import Pc, block
from registry import HOST, Registry
from registry_front import NAMES

STAND_INS = Path("/opt/lab/harness")


class HomeMachine(Machine, HomeNode):  # type: ignore[misc]  # `run` is Machine's
    """A machine in a home, or a VPS."""


class Nodes(Protocol):
    """What a home of machines and a home of cards have in common."""

    floating: str

    @property
    def machines(self) -> list[Machine]: ...


class MachineHome(Home):
    """A home whose nodes are machines."""

    node_type = HomeMachine
    floating = FLOATING

    @property
    def machines(self) -> list[Machine]:
        return cast(list[Machine], self.nodes)


class MachineVPS(VPS):
    """A rented server with plain Debian."""

    node_type = HomeMachine

    def install_and_join(self, deb: str, code: str) -> None:
        """Pastes the manual's block and the code. A copy stands in for the download, and apt has no sources."""
        machine = cast(Machine, self.nodes[0])
        shutil.copy(deb, machine.path("/opt/release.deb"))
        curl = Path(machine.path("/usr/local/bin/curl"))
        curl.write_text('#!/bin/sh\nexec cp "$3" "$2"\n', encoding="ascii")
        curl.chmod(0o755)
        machine.run("sh", "-c", "rm -f /etc/apt/sources.list /etc/apt/sources.list.d/*", check=True)
        commands = "cd /root\n" + block("homes.md", "floating.addresses").replace("LINK", "/opt/release.deb")
        login = ["nsenter", f"--target={machine.leader}", "--all", "--", "bash", "--login", "-c", commands]
        Pc(self, Path(self.directory, "reader")).paste(shlex.join(login), {"Paste the code": code, "Join?": "y"})


class Cloudflare(tunnels.Cloudflare):
    """Its cloudflared runs on a machine."""

    script = STAND_INS / "cloudflared.py"


class PublicGitea(Gitea):
    """A git host that sends its webhooks into the lab's Internet."""

    def __init__(self, providers: VPS) -> None:
        self.view = providers.internet.view(providers.directory)
        super().__init__(providers, address=providers.line.address(200))
        settings = self.folder / "app.ini"
        settings.write_text(settings.read_text().replace("HOST_LIST = private", "HOST_LIST = *.example.org"))

    def _command(self, *arguments: str) -> list[str]:
        command = super()._command(*arguments)
        start = command.index("--") + 1
        return [*command[:start], *self.view, *command[start:]]


class PublicRegistry(Registry):
    """A registry that all homes reach."""

    def __init__(self, providers: VPS, processors: Sequence[str]) -> None:
        super().__init__(providers, processors)
        self.internet = providers.internet
        self.environment: list[str] = []
        for name in NAMES:
            self.internet.dns.set(name, "A", providers.line.address(210), ttl=60)

    @property
    def roots(self) -> str:
        """The root certificates of the registry and of all other servers."""
        return (self.folder / "cert.pem").read_text() + Path(self.internet.trusted).read_text()

    def trust(self, machine: Machine) -> None:
        """Connects a booted machine to the lab's Internet. As a card, it then has no Jekyll."""
        with open(machine.path("/etc/ssl/certs/ca-certificates.crt"), "a", encoding="ascii") as file:
            file.write(self.roots)
        script = f"""
            rm -f /etc/resolv.conf /usr/bin/jekyll /usr/bin/ruby
            echo nameserver {self.internet.resolver.address} >/etc/resolv.conf
            mkdir -p /run/systemd/timesync {STAND_INS}
            touch /run/systemd/timesync/synchronized"""
        machine.run("sh", "-ec", script, check=True)
        for name in tunnels.CONNECTOR_FILES:
            shutil.copy(tunnels.HERE / name, machine.path(str(STAND_INS)))
        if self.environment:
            machine.systemctl("set-environment", *self.environment)


class World:
    """The Internet with a registry. Start its other servers before the machines, which copy its root certificates."""

    processors: Sequence[str] = (HOST,)
    # Seconds for a download, a build or a restart.
    patience = 300
    cloudflare_type = Cloudflare

    def __init__(self, stack: contextlib.ExitStack, deb: str) -> None:
        self.stack, self.deb = stack, deb
        self.internet = stack.enter_context(Internet())
        self.providers = VPS(self.internet, "providers", ipv6=False)
        self.registry = PublicRegistry(self.providers, self.processors)
        stack.enter_context(self.registry)

    @property
    def engines(self) -> Path:
        return engines()

    def start_cloudflare(self) -> None:
        self.cloudflare_type(self.internet)

    def hugo(self) -> bytes:
        """A Hugo that the homes can run."""
        return Path(ROOT, "usr/bin/hugo").read_bytes()

    def _cable_home(self, name: str, count: int, settings: dict | None = None, cgnat: bool = False) -> MachineHome:
        """A home with no open port, whose machines are off."""
        home = MachineHome(self.internet, name, cgnat, ipv6=False)
        for _ in range(count):
            home.add_node(settings)
        return home

    def add_home(self, name: str, count: int, settings: dict | None = None, cgnat: bool = False) -> Home:
        """The same with machines that have formed a cluster."""
        home = self._cable_home(name, count, settings, cgnat)
        for machine in home.machines:
            machine.boot()
            install(machine, self.registry, self.deb)
        home.wait_formed()
        return home

    def add_data_site(self, name: str, count: int) -> DataSite:
        """A home with disks for databases."""
        home = self._cable_home(name, count)
        site = DataSite(cast(Rack, home), self.registry, self.deb)
        site.card = "4G"
        for machine in home.machines:
            site.power_on(machine)
        home.wait_formed()
        return site

    def allow_slow_start(self, home: Home, app: str) -> None:
        """Gives a new app more time to start, if the nodes are emulated."""

    @contextlib.contextmanager
    def restarting(self, site: DataSite, machine: Machine) -> Iterator[None]:
        """The body tells a node to restart. Waits until it has booted again."""
        yield
        assert machine.process
        machine.process.wait(180)
        machine.kill()
        site.power_on(machine)

    def open_dashboard(self, home: Home) -> contextlib.AbstractContextManager[Dashboard]:
        """Chooses the first password, and signs in."""
        return open_dashboard(home)

    def rent_server(self, name: str) -> MachineVPS:
        server = MachineVPS(self.internet, name, ipv6=False)
        machine = cast(Machine, server.add_node())
        machine.boot()
        machine.allow_containers()
        self.registry.trust(machine)
        return server

    @staticmethod
    def forward_ports(home: Home) -> None:
        home.router.forward(*WEB_PORTS, to=cast(Nodes, home).floating)

    def wait_served(self, url: str, words: str, *homes: str) -> None:
        """Waits until a visitor gets these words; from exactly these homes, if any are named."""

        def is_served() -> bool:
            answers = [self.internet.visitor.get(url, timeout=20) for _ in range(6)]
            senders = {answer.headers.get("x-served-from") for answer in answers}
            is_right = all(answer.status == 200 and words.encode() in answer.body for answer in answers)
            return is_right and (not homes or senders == set(homes))

        self.internet.wait_until(is_served, f"{url} has {words} {homes}", self.patience)
