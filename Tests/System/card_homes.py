"""Homes of emulated cards in the lab's Internet. Rented servers are still machines with the package."""

import contextlib
import functools
import json
import os
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, cast

import time_server
from card_cluster import set_long_timeouts, succeed
from card_updates import UNITS, Workshop
from cards import BOOT, floating_address, image
from databases import DataSite
from dhcp import POOL, Dnsmasq
from guest import Bench, Guest
from harness import tunnels
from harness.dashboard import PASSWORD, PORT, Dashboard, browser
from harness.internet import Internet
from harness.internet_homes import Home
from lab import Answer, Result
from machine import Machine, Rack
from machine_homes import STAND_INS, Cloudflare, World
from registry import HOST

# Emulation makes a card this many times slower than a machine.
SLOWDOWN = 12
# With room for the engines, an image and a database.
CARD_SIZE = 8 << 30
# A card has no Python, which the stand-in for cloudflared needs. The engines' file is a root file system with one.
PYTHON = {
    f"{UNITS}/opt-python.mount": "[Mount]\nWhat=/dev/disk/by-id/virtio-python\nWhere=/opt/python\nOptions=ro\n",
    f"{UNITS}/bramble-tunnel@.service.d/python.conf": "[Unit]\nRequiresMountsFor=/opt/python\n",
}


class CardCloudflare(Cloudflare):
    """Its cloudflared runs on a card."""

    processor, compiler, python = "arm64", "aarch64-linux-gnu-gcc", "/opt/python/usr/bin/python3"
    idle_timeout = 5 * SLOWDOWN


class HomeCard(Guest):
    """A card with the name and address that a `Site` expects of a machine."""

    @functools.cached_property
    def name(self) -> str:
        return self.run("hostname")

    @functools.cached_property
    def address(self) -> str:
        return next(address for address in self.addresses() if address != cast(CardHome, self.lab).floating)


class CardHome(Bench, Home):
    """A home whose nodes are cards."""

    guest_type = HomeCard
    floating = ""

    def __init__(self, internet: Internet, name: str, cgnat: bool, count: int, dilation: int) -> None:
        Home.__init__(self, internet, name, cgnat, ipv6=False)
        self.add_guests(count, image(), processors=1)
        self.slow_clocks(dilation)

    @property
    def machines(self) -> list[Machine]:
        return cast(list[Machine], self.guests)

    def http(self, *arguments: Any, **options: Any) -> Answer:  # noqa: ANN401
        options.setdefault("timeout", 5 * SLOWDOWN)
        return super().http(*arguments, **options)

    def has_password(self) -> bool:
        return bool(json.loads(self.http("/api/setup", self.floating, port=PORT).body)["has_password"])

    def wait_until(self, predicate: Callable[[], Result], what: str, timeout: float = 60) -> Result:
        return super().wait_until(predicate, what, min(3 * BOOT, timeout * SLOWDOWN))


class CardWorld(World):
    """A `World` whose homes have cards. Their initramfs adds the lab's files to the image."""

    processors = ("arm64", HOST)
    patience = World.patience * SLOWDOWN
    cloudflare_type = CardCloudflare
    # How many times slower the cards' clocks run. Set it before the first home.
    _dilation = 1

    def __init__(self, stack: contextlib.ExitStack, deb: str) -> None:
        super().__init__(stack, deb)
        self.internet.poll_interval = Bench.poll_interval

    @property
    def engines(self) -> Path:
        return Path(image()).with_suffix(".engines")

    @functools.cached_property
    def _workshop(self) -> Workshop:
        folder = Path(self.internet.directory, "workshop")
        folder.mkdir()
        return Workshop(folder)

    @functools.cached_property
    def _time_server(self) -> str:
        host = self.internet.add_host("time")
        host.start(sys.executable, "-B", time_server.__file__, str(self._dilation), port=123)
        return host.address

    def _read(self, path: str) -> bytes:
        return subprocess.check_output(["unsquashfs", "-cat", self._workshop.root, path])

    def _lab_files(self) -> dict[str, str]:
        environment = " ".join(self.registry.environment)
        stand_ins = {f"{STAND_INS}/{name}"[1:]: (tunnels.HERE / name).read_text() for name in tunnels.CONNECTOR_FILES}
        return {
            **PYTHON,
            **stand_ins,
            # Instead of the workshop's key.
            "etc/rauc/keyring.pem": self._read("etc/rauc/keyring.pem").decode(),
            "etc/ssl/certs/ca-certificates.crt": self.registry.roots,
            "etc/systemd/system.conf.d/lab.conf": f"[Manager]\nDefaultEnvironment={environment}\n",
        }

    def hugo(self) -> bytes:
        return self._read("usr/bin/hugo")

    def add_home(self, name: str, count: int, settings: dict | None = None, cgnat: bool = False) -> CardHome:
        home = CardHome(self.internet, name, cgnat, count, self._dilation)
        options = {"router": "10.77.0.1", "dns-server": self.internet.resolver.address, "ntp-server": self._time_server}
        arguments = (f"--dhcp-option=option:{option},{value}" for option, value in options.items())
        self.stack.enter_context(Dnsmasq(home, POOL, *arguments, lifetime="12h"))
        for guest in home.guests:
            self._workshop.prepare(guest, self._lab_files())
            set_long_timeouts(guest, "")
            text = guest.read_boot("bramble.toml")
            for table, values in (settings or {}).items():
                lines = "".join(f"{key} = {json.dumps(value)}\n" for key, value in values.items())
                text = text.replace(f"\n[{table}]\n", f"\n[{table}]\n{lines}")
            guest.write_boot("bramble.toml", text)
            # Emulated cards may boot for longer than the browser can choose the first password.
            guest.write_boot("admin-password.txt", PASSWORD)
            os.truncate(guest.card, CARD_SIZE)
            drive = f"if=none,id=python,format=raw,readonly=on,file={self.engines}"
            guest.start("-drive", drive, "-device", "virtio-blk-pci,drive=python,serial=python", memory=1024)
        for guest in home.guests:
            guest.boot(BOOT)
        home.floating = floating_address(home)
        home.wait_until(home.has_password, "it has the password")
        return home

    def add_data_site(self, name: str, count: int) -> DataSite:
        # Patroni and etcd have fixed timeouts, which three cards with a tunnel miss on two cores.
        self._dilation = 4
        home = self.add_home(name, count)
        return DataSite(cast(Rack, home), self.registry, self.deb, home.machines)

    def allow_slow_start(self, home: Home, app: str) -> None:
        first = cast(CardHome, home).guests[0]
        succeed(first, f"bramble config get app.{app}.path && bramble config set app.{app}.start_timeout 10min")

    @contextlib.contextmanager
    def restarting(self, site: DataSite, machine: Machine) -> Iterator[None]:
        guest = cast(Guest, machine)
        starts = guest.starts
        yield
        site.rack.wait_until(lambda: guest.starts > starts, "it restarts", BOOT)
        guest.boot(BOOT)

    @contextlib.contextmanager
    def open_dashboard(self, home: Home) -> Iterator[Dashboard]:
        # Without a GPU, a spinner takes half of a processor from the cards.
        with browser(home, cast(CardHome, home).floating, reduced_motion="reduce") as dashboard:
            dashboard.sign_in()
            yield dashboard
