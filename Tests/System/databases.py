"""Machines with the database engines, on disks that survive a power cut, and a client that writes numbered rows."""

import contextlib
import fcntl
import functools
import json
import os
import random
import shutil
import ssl
import struct
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from http.client import HTTPSConnection
from pathlib import Path
from typing import Any, cast

import psycopg2
from containers import Site
from lab import new_key
from machine import Machine, Rack
from namespace import ip, within
from node import PROJECT, NoAnswer
from registry import HOST, Registry
from shell_app import PROGRAM, App

WORK = Path(PROJECT, ".build", HOST)
KEY = WORK / "engines/test-key.pem"
KEYRING = "/usr/share/bramble/keyring.pem"
EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2
# The number of faults in a test of mixed faults. A test of one kind has two.
FAULTS = int(os.environ.get("FAULTS") or 7)
SEED = int(os.environ.get("SEED") or random.randrange(1 << 32))
# It yields between its start and its end.
Fault = Callable[..., Iterator[None]]


def choose_faults(kind: Fault | None, kinds: list[Fault], chance: random.Random) -> list[Fault]:
    """Returns one kind twice. Without one, FAULTS of all kinds in a random order."""
    return [kind] * 2 if kind else chance.sample((kinds * FAULTS)[:FAULTS], FAULTS)


def sign(key: Path, major: int = 17) -> Path:
    """Builds the engines if needed, and returns a file that is signed with `key`, which is made if it is missing."""
    file = key.with_suffix(f".{major}.engines")
    WORK.mkdir(parents=True, exist_ok=True)
    with open(WORK / "engines.lock", "w", encoding="ascii") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not key.exists():
            subprocess.run([f"{PROJECT}/image/card/signing-key", "new", key], check=True, capture_output=True)
        environment = os.environ | {"ARCH": HOST, "BRAMBLE_SIGNING_KEY": str(key), "POSTGRES": str(major)}
        subprocess.run([f"{PROJECT}/image/engines/make", f"{file}.new"], check=True, env=environment)
        os.replace(f"{file}.new", file)
    return file


@functools.cache
def engines() -> Path:
    """The file that the machines trust."""
    return sign(KEY)


class DataSite(Site):
    """A cluster whose nodes have a disk for their data, as a card has."""

    def __init__(self, rack: Rack, registry: Registry, deb: str, machines: list[Machine] | None = None) -> None:
        super().__init__(rack, registry, machines)
        self.deb, self.card = deb, "2G"

    def power_on(self, machine: Machine) -> None:
        disk = Path(self.rack.directory, f"{machine.name}.img")
        if not disk.exists():
            subprocess.run(["mkfs.ext4", "-q", "-m", "0", disk, self.card], check=True, capture_output=True)
        machine.boot()
        machine.allow_containers()
        device = subprocess.check_output(["losetup", "--find", "--show", disk], text=True).strip()
        try:
            machine.run("mount", "--mkdir", "-o", "noatime", device, "/card", check=True)
        finally:
            # That takes effect when the machine ends.
            subprocess.run(["losetup", "--detach", device], check=True)
        for name in ("bramble", "bramble-data"):
            machine.run("mkdir", "-p", f"/card/{name}", check=True)
            machine.run("mount", "--mkdir", "--bind", f"/card/{name}", f"/var/lib/{name}", check=True)
        if not os.path.exists(machine.path("/card/bramble/site")):
            shutil.copytree(machine.site_path, machine.path("/card/bramble/site"))
        engines()
        os.makedirs(machine.path("/usr/share/bramble"), exist_ok=True)
        # The package of a release has its own.
        machine.run("dpkg-divert", "--local", "--no-rename", KEYRING, check=True)
        subprocess.run(["openssl", "x509", "-in", KEY, "-out", machine.path(KEYRING)], check=True)
        self.registry.trust(machine)
        machine.write_configuration()
        machine.install(self.deb)

    def cut_power(self, *machines: Machine) -> None:
        """What hasn't been flushed is lost."""
        for machine in machines:
            self.rack.pull(machine)
            card = os.open(machine.path("/card"), os.O_RDONLY)
            fcntl.ioctl(card, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
            os.close(card)
        for machine in machines:
            machine.kill()
            # Its kernel lives on, and would send the daemon's last packets once it has their destination's address.
            ip("neighbour", "flush", "all", inside=machine.namespace)
            self.rack.replug(machine)
        self.first = next((machine for machine in self.machines if machine.running), self.first)

    def remove_card(self, machine: Machine) -> None:
        Path(self.rack.directory, f"{machine.name}.img").unlink()

    def add_machine(self) -> Machine:
        machine = cast(Machine, self.rack.add_node())
        self.machines.append(machine)
        self.power_on(machine)
        return machine

    def add_home(self) -> "DataSite":
        """Starts a machine that is a cluster of its own."""
        machine = cast(Machine, self.rack.add_node({"cluster": {"key": new_key()}, "floating": {"addresses": []}}))
        self.power_on(machine)
        self.rack.wait_until(machine.status, "the new home runs")
        return DataSite(self.rack, self.registry, self.deb, [machine])

    def add_engines(self, file: Path | None = None) -> str:
        shutil.copy(file or engines(), self.first.path("/root/bramble.engines"))
        return self.bramble("database", "engines", "/root/bramble.engines")

    def add_database(self, name: str) -> None:
        """Adds an app without a program, and waits for its database."""
        self.add(name, port=8100 + len(self.data().get("databases", [])), database="postgres")
        self.rack.wait_until(lambda: self.sql(name, "select 1"), f"{name} has a database", 180)

    def add_app(self, name: str, port: int = 8000) -> App:
        """Publishes an app with a database, which runs shell commands."""
        self.add(name, port=port, database="postgres")
        folder = self.folder(name, {"run": PROGRAM})
        self.first.run("chmod", "+x", f"{folder}/run", check=True)
        self.bramble("app", "publish", name, folder)
        return App(self.first, name, port)

    def data(self, machine: Machine | None = None) -> dict[str, Any]:
        return (machine or self.first).status().report.get("data", {})

    def engine_process(self, machine: Machine, engine: str = "postgres") -> str:
        """0 if it doesn't run."""
        return machine.systemctl("show", "--value", "--property=MainPID", f"bramble-engine-{engine}")

    def copy(self, machine: Machine, viewer: Machine | None = None) -> dict[str, Any]:
        return next((copy for copy in self.data(viewer).get("copies", []) if copy["name"] == machine.name), {})

    def wait_copies(self, *machines: Machine, timeout: float = 180) -> Machine:
        """Waits until exactly these nodes, or all, have a current copy. Returns the one with the primary."""
        expected = {machine.name: machine for machine in machines or self.machines}
        failover = ["none", "manual", "automatic"][len(expected) - 1]

        def find_primary() -> Machine | None:
            reports = [self.data(machine) for machine in expected.values()]
            states = [{copy["name"]: copy["state"] for copy in report.get("copies", [])} for report in reports]
            primary = next((name for name, state in states[0].items() if state == "primary"), "")
            wanted = dict.fromkeys(expected, "replica") | {primary: "primary"}
            is_settled = all(each == wanted for each in states) and all(it["failover"] == failover for it in reports)
            return expected.get(primary) if is_settled else None

        return cast(Machine, self.rack.wait_until(find_primary, f"{', '.join(expected)} have a copy", timeout))

    def sql(self, app: str, statement: str, machine: Machine | None = None) -> str:
        done = (machine or self.first).run("bramble", "database", "shell", app, "--command", statement)
        if done.returncode != 0:
            raise NoAnswer(done.stderr)
        return done.stdout.strip()

    @contextlib.contextmanager
    def writing(self, app: str) -> Iterator["Writer"]:
        """Writes rows through the floating address. At the end, the database must have all that it has confirmed."""
        self.bramble("config", "set", "database.port", "5432")
        self.rack.wait_until(lambda: self.sql(app, "create table if not exists rows (n int primary key)"), "it exists")
        writer = Writer(self.rack, self.bramble("database", "url", app).strip())
        thread = threading.Thread(target=within, args=(self.rack.client, writer.run), daemon=True)
        thread.start()
        try:
            writer.wait_for_writes()
            yield writer
            writer.wait_for_writes()
        finally:
            writer.is_stopped = True
            thread.join(60)
        self.check_rows(app, writer)

    def check_rows(self, app: str, writer: "Writer") -> None:
        confirmed = set(writer.confirmed)
        stored = self.rack.wait_until(lambda: self.sql(app, "select n from rows"), "the rows are read")
        lost = sorted(confirmed - set(map(int, stored.split())))
        assert not lost, f"confirmed rows are lost: {lost}"


def power_cut(site: DataSite, machine: Machine) -> Iterator[None]:
    site.cut_power(machine)
    yield
    site.power_on(machine)


def split(site: DataSite, machine: Machine) -> Iterator[None]:
    site.rack.blackhole(machine)
    yield
    site.rack.unblackhole(machine)


def hang(site: DataSite, machine: Machine) -> Iterator[None]:
    Path(machine.cgroup, "cgroup.freeze").write_text("1")
    yield
    Path(machine.cgroup, "cgroup.freeze").write_text("0")


def ask_etcd(machine: Machine, path: str, **body: str) -> dict[str, Any]:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.load_cert_chain(*(machine.path(f"/run/bramble-data/config/{name}.pem") for name in ("cert", "key")))

    def post() -> dict[str, Any]:
        with contextlib.closing(HTTPSConnection(machine.address, 7440, timeout=30, context=context)) as etcd:
            etcd.request("POST", f"/v3/{path}", json.dumps(body))
            answer = etcd.getresponse()
            assert answer.status == 200, answer.read()
            return cast(dict[str, Any], json.load(answer))

    return within(machine.namespace, post)


def revoke_leases(machine: Machine) -> None:
    """As an etcd leader may do after a stall."""
    for lease in ask_etcd(machine, "lease/leases")["leases"]:
        ask_etcd(machine, "lease/revoke", **lease)


class Writer:
    """A client in the LAN."""

    def __init__(self, rack: Rack, url: str) -> None:
        self.rack, self.url, self.is_stopped = rack, url, False
        # The time of each row's commit.
        self.confirmed: dict[int, float] = {}

    def run(self) -> None:
        number = 0
        # The node that holds the floating address may vanish, too.
        url = f"{self.url}?connect_timeout=3&tcp_user_timeout=3000&keepalives_idle=1&keepalives_interval=1"
        while not self.is_stopped:
            with contextlib.suppress(psycopg2.Error), contextlib.closing(psycopg2.connect(url)) as link:
                link.autocommit = True
                while not self.is_stopped:
                    number += 1
                    link.cursor().execute("insert into rows values (%s)", [number])
                    self.confirmed[number] = time.monotonic()
                    time.sleep(0.02)
            time.sleep(0.1)

    def wait_for_writes(self) -> None:
        count = len(self.confirmed)
        self.rack.wait_until(lambda: len(self.confirmed) > count + 10, "writes work", 180)

    def longest_pause(self, since: float) -> float:
        times = [since, *(at for at in list(self.confirmed.values()) if at > since)]
        return max(later - earlier for earlier, later in zip(times, times[1:], strict=False))


@contextlib.contextmanager
def data_site(count: int, deb: str, prints_logs: bool = True, card: str = "2G") -> Iterator[DataSite]:
    rack = Rack(count)
    with rack, Registry(rack) as registry:
        site = DataSite(rack, registry, deb)
        site.card = card
        try:
            for machine in site.machines:
                site.power_on(machine)
            rack.wait_formed()
            yield site
        finally:
            # pytest shows it after a failure.
            for machine in site.machines:
                if machine.running and prints_logs:
                    for unit in ("bramble-engine-etcd", "bramble-engine-[pon]*", "bramble-app@*", "bramble-folder@*"):
                        print(machine.run("journalctl", "--lines=12", f"--unit={unit}").stdout)
                    print(machine.journal()[-5000:])
                    print(machine.run("sh", "-c", "bramble database list; bramble folder list").stdout)
