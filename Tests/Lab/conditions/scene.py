"""A home with an alert target and a heartbeat, as its owner and its visitors see it."""

import contextlib
import functools
import re
import shlex
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness.alert_services import inline_table, stand_ins
from harness.cluster_settings import SHARED, config, write_file
from harness.dns_failover import NAME, settings
from harness.internet import Internet
from harness.internet_homes import HomeNode
from harness.releases import write
from lab import FLOATING
from node import NoAnswer, Node

BLOG = "blog.example.org"
# The status of a request that gets no response.
NO_ANSWER = 0


class Scene(contextlib.ExitStack):
    """Faults happen on `victim`, the last node. The owner asks `observer`, the first one.

    `visit` makes one request, and returns its status. The alert target and the heartbeat's server are in the LAN.
    """

    def __init__(self, internet: Internet, nodes: int = 2, **options: Any) -> None:  # noqa: ANN401
        super().__init__()
        self.internet = internet
        self.home = internet.add_home("home", nodes, SHARED, **options)
        self.home.poll_interval = 0.4
        self.observer, self.victim = self.home.nodes[0], self.home.nodes[-1]
        self.services = self.enter_context(stand_ins(self.home.client))
        self.visit: Callable[[], int] = self.request
        # Arguments for `Node.start`.
        self.start_options: dict[Node, dict] = {}

    # Setting up

    def start(self, sections: str = "", **tables: dict) -> None:
        """Starts all nodes with these additions to their files, and waits until they are one cluster."""
        tables = {"alerts": {"heartbeat": self.services.heartbeat, "heartbeat_interval": "1s"}} | tables
        for node in self.home.nodes:
            for name, values in tables.items():
                node.configuration[name] = node.configuration.get(name, {}) | values
            write_file(node, sections)
            self.boot(node)
        names = [node.name for node in self.home.nodes]
        self.home.wait_until(lambda: all(node.status().alive == names for node in self.home.nodes), "all have met")
        self.wait_green()

    def start_public(self, dns: dict, **tables: dict) -> None:
        """As `start`, with dynamic DNS and a visitor outside."""
        self.stun = self.internet.start_stun()
        self.start("", **settings(dns) | tables)
        self.visit_url(f"http://{NAME}/")

    def boot(self, node: Node) -> None:
        node.start(write=False, **self.start_options.get(node, {}))

    def restart(self, node: Node) -> None:
        node.stop()
        self.boot(node)

    def configure(self, path: str, value: str | dict[str, str]) -> None:
        config(self.observer, "set", path, value if isinstance(value, str) else inline_table(value))

    def publish(self, files: dict[str, str], *options: str) -> None:
        folder = tempfile.mkdtemp(dir=self.home.directory)
        for name, text in files.items():
            write(f"{folder}/{name}", text)
        self.home.bramble("publish", folder, "--force", *options)

    def enable_alerts(self, delay: int) -> None:
        """Adds the target, and waits for a heartbeat."""
        self.configure("alert.hook", self.services.fields("json"))
        self.configure("alerts.delay", f"{delay}s")
        self.wait_ping()

    def in_mounts(self, *command: str) -> None:
        """Runs a command in the private mount namespace of the victim's daemon."""
        subprocess.run(["nsenter", f"--target={self.victim.pid}", "--mount", *command], check=True, timeout=30)

    def filler(self) -> Path:
        """The file that fills the victim's disk, if it runs through `on_a_disk_of`."""
        return Path(f"/proc/{self.victim.pid}/root{self.victim.data_path}/filler")

    # Visitors

    def request(self, path: str = "/", host: str = FLOATING) -> int:
        return self.home.http(path, headers={"Host": host}, timeout=3).status

    def visit_path(self, path: str, host: str = FLOATING) -> None:
        """Makes the visitor ask for this at the floating address."""
        self.visit = functools.partial(self.request, path, host)

    def visit_url(self, url: str, *options: str) -> None:
        """Makes the visitor come from the Internet, with curl."""
        self.visit = lambda: self.internet.visitor.get(url, *options, timeout=3).status

    def statuses(self) -> set[int]:
        """What 16 visitors get. It ends at the first who gets no answer."""
        found = set()
        try:
            for _ in range(16):
                found.add(self.visit())
        except NoAnswer:
            found.add(NO_ANSWER)
        return found

    def wait_visitors(self, status: int) -> None:
        self.wait_equal(self.statuses, {status}, "what visitors get")

    # The owner

    def conditions(self, node: HomeNode | None = None) -> list[dict]:
        return (node or self.observer).status().report["conditions"]

    def problems(self) -> list[str]:
        """The conditions above advice on all nodes that run."""
        found = [(node.name, each) for node in self.home.running for each in self.conditions(node)]
        return [f"{name}: {each['code']}: {each['details']}" for name, each in found if each["severity"] != "advice"]

    def wait_green(self, timeout: float = 60) -> None:
        self.wait_equal(self.problems, [], "the problems", timeout)

    def exit_code(self) -> int:
        return self.observer.run("status").returncode

    def metrics(self) -> list[tuple[str, str]]:
        """The code and the severity of each `bramble_condition`."""
        page = self.home.http("/.bramble/metrics", self.observer.address).body.decode()
        return re.findall(r'^bramble_condition\{code="(\w+)",severity="(\w+)".* 1$', page, re.MULTILINE)

    def messages(self) -> list[list[tuple[str, str]]]:
        """The kind and the state of the alerts in each message."""
        bodies = [request.body for request in self.services.of("json") if not request.body["test"]]
        return [[(alert["kind"], alert["state"]) for alert in body["alerts"]] for body in bodies]

    def pings(self) -> int:
        return sum(request.status == 200 for request in self.services.of("heartbeat"))

    def wait_ping(self) -> None:
        count = self.pings()
        self.home.wait_until(lambda: self.pings() > count, "a heartbeat arrives")

    def run_fix(self, fix: dict) -> subprocess.CompletedProcess:
        """Runs a fix's command on the node that it names, or else on the observer."""
        node = next((node for node in self.home.nodes if fix["command"].endswith(f"# on {node.name}")), self.observer)
        return node.run(*shlex.split(fix["command"].removeprefix("sudo bramble "), comments=True))

    def press_button(self, code: str) -> None:
        done = self.run_fix(next(each["fix"] for each in self.conditions() if each["code"] == code))
        assert done.returncode == 0, done.stdout + done.stderr

    # Waiting

    def wait_equal(self, read: Callable[[], object], expected: object, what: str, timeout: float = 60) -> None:
        """As `Lab.wait_until`. A failure shows the last value."""

        def is_equal() -> bool:
            if (found := read()) != expected:
                raise NoAnswer(str(found))
            return True

        self.home.wait_until(is_equal, f"{what}: {expected}", timeout)

    def stays_equal(self, read: Callable[[], object], expected: object, seconds: float) -> None:
        """As `Lab.stays_true`. A failure shows the other value."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            assert (found := read()) == expected, f"{found} instead of {expected}\n{self.home.describe()}"
            time.sleep(self.home.poll_interval)
