"""Tunnels in the lab's Internet: stand-ins for systemd and for Cloudflare, and what tests ask of them."""

import base64
import contextlib
import json
import os
import platform
import shutil
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from harness.internet import Internet
from harness.internet_homes import BaseHome
from harness.internet_lines import inside
from harness.programs import SETTINGS, Program
from namespace import ip
from node import NoAnswer, Node

HERE = Path(__file__).resolve().parent
SITE = "www.example.org"
# The host name and the secret of a second tunnel.
LINK, LINK_SECRET = "link.example.org", "link secret"
MACHINES = {"amd64": 62, "arm64": 183}
OWN, OTHER = ("arm64", "amd64") if platform.machine() == "aarch64" else ("amd64", "arm64")
# What a node needs of this folder to run the stand-in for cloudflared.
CONNECTOR_FILES = ("__init__.py", "cloudflared.py", "tunnel_edge.py")
LAUNCHER = """
#include <stdlib.h>
#include <unistd.h>
int main(int count, char **words) {{
    char *all[64] = {{"{python}", "-B", "{script}"}};
    for (int i = 1; i < count && i < 60; i++) all[i + 2] = words[i];
    setenv("STAND_IN_EDGE", "{edge}", 1);
    setenv("STAND_IN_VERSION", "{version}", 1);
    setenv("STAND_IN_TIMEOUT", "{timeout}", 1);
    setenv("PYTHONPATH", "{script.parent.parent}", 1);
    return execv(all[0], all);
}}
"""


def encoded(text: str) -> str:
    """Base64."""
    return base64.b64encode(text.encode()).decode()


def token(secret: str = "first secret") -> str:
    """A token in Cloudflare's format."""
    content = {"a": "0" * 32, "t": "0d79d1d3-0000-41d8-967a-739d956aa347", "s": encoded(secret)}
    return encoded(json.dumps(content, separators=(",", ":")))


class Cloudflare:
    """The edge for two tunnels, its dashboard, and cloudflared's releases under the name github.com."""

    # Where the nodes find the stand-in for cloudflared.
    script = HERE / "cloudflared.py"
    processor, compiler, python = OWN, "cc", sys.executable
    idle_timeout = 5

    def __init__(self, internet: Internet) -> None:
        self.internet = internet
        self.host = internet.add_host("edge", SITE, LINK, "github.com")
        self.folder = Path(self.host.directory)
        self.configure()
        self.configure("http://localhost:7388", (LINK_SECRET,), LINK)
        self.release("1")
        certificate = internet.certificate(SITE, LINK, "github.com")
        command = (sys.executable, "-B", str(HERE / "tunnel_edge.py"), str(self.folder), *certificate)
        self.host.start(*command, port=80, STAND_IN_TIMEOUT=str(self.idle_timeout))

    def configure(
        self, service: str = "http://localhost:7390", secrets: tuple[str, ...] = ("first secret",), hostname: str = SITE
    ) -> None:
        """Changes a tunnel in the dashboard. Connectors that are registered stay."""
        new = self.folder / "dashboard.new"
        tunnel = {"service": service, "secrets": list(map(encoded, secrets))}
        new.write_text(json.dumps(tunnel), encoding="ascii")
        new.rename(self.folder / f"{hostname}.json")

    def program(self, processor: str = OWN) -> Path:
        """The file of the latest release."""
        return self.folder / f"cloudflared-linux-{processor}"

    def release(self, version: str) -> None:
        """Builds a version. The file for the other processor only has that one's ELF header."""
        source = LAUNCHER.format(
            python=self.python, script=self.script, edge=self.host.address, version=version, timeout=self.idle_timeout
        )
        own = self.program(self.processor)
        subprocess.run([self.compiler, "-x", "c", "-o", own, "-"], input=source, text=True, check=True)
        (other,) = MACHINES.keys() - {self.processor}
        program = bytearray(own.read_bytes())
        program[18] = MACHINES[other]
        self.program(other).write_bytes(program)

    def downloads(self) -> int:
        """How many files have been asked for."""
        return self.host.log().count("download ")

    def connectors(self, field: str = "address") -> list[str]:
        """The address, version or secret of each connector that gets visitors."""
        answer = self.host.get("http://127.0.0.1/cdn-cgi/connectors")
        return sorted(connector[field] for connector in json.loads(answer.body))


class Units(threading.Thread):
    """Stands in for run-apps and bramble-tunnel@.service on one node. A PID namespace replaces the unit's cgroup."""

    def __init__(self, node: Node) -> None:
        super().__init__(daemon=True)
        self.node = node
        self.journal = Path(node.directory, "journal")
        self.supervisors: dict[str, subprocess.Popen] = {}
        self.stopped = threading.Event()
        self.start()

    def run(self) -> None:
        """Keeps one supervisor running for each tunnel that the node wants."""
        while not self.stopped.wait(0.3):
            wanted = {path.stem for path in Path(self.node.data_path, "tunnels").glob("*.env")}
            for name, process in list(self.supervisors.items()):
                if name not in wanted or process.poll() is not None:
                    self._end(name)
            for name in wanted - self.supervisors.keys():
                self._begin(name)
        for name in list(self.supervisors):
            self._end(name)

    def _begin(self, name: str) -> None:
        runtime = Path(self.node.directory, f"runtime-{name}")
        shutil.rmtree(runtime, ignore_errors=True)
        runtime.mkdir(mode=0o700)
        words = ("tunnel", "supervise", f"{self.node.data_path}/tunnels/{name}", str(runtime))
        with self.journal.open("ab") as journal:
            self.supervisors[name] = subprocess.Popen(
                self.node.command(*words, through=("unshare", "--pid", "--kill-child")),
                env={"PATH": "/usr/sbin:/usr/bin:/bin"},
                stdin=subprocess.DEVNULL,
                stdout=journal,
                stderr=journal,
                start_new_session=True,
            )

    def _end(self, name: str) -> None:
        process = self.supervisors.pop(name)
        process.kill()
        process.wait()


@contextlib.contextmanager
def systemd(*homes: BaseHome) -> Iterator[None]:
    """Runs the tunnels' units on all nodes of these homes. A failure shows their journals."""
    units = [Units(node) for home in homes for node in home.nodes]
    try:
        yield
    finally:
        for each in units:
            each.stopped.set()
            each.join()
            print(f"--- journal of {each.node.name}\n{journal(each.node)[-2000:]}")


def start_with_app(home: BaseHome) -> None:
    """Starts a home with the app guestbook on each node, and waits until it serves."""
    home.start(sections=SETTINGS)
    for node in home.nodes:
        Program(node)
    home.wait_settled() if len(home.nodes) > 1 else home.wait_formed()


def add_cloudflare(home: BaseHome, *options: str) -> str:
    """Adds the tunnel `cloudflare` with a valid token, and returns the command's output."""
    return home.bramble("tunnel", "add", "cloudflare", *options, typed=token() + "\n")


def listening(node: Node) -> str:
    """The TCP sockets on a node that listen."""
    return inside(node.namespace, "ss", "-Hltn")


def journal(node: Node) -> str:
    """The output of a node's supervisors and connectors."""
    path = Path(node.directory, "journal")
    return path.read_text(encoding="utf-8", errors="replace") if path.exists() else ""


def command_lines(node: Node) -> dict[int, str]:
    """The command line of each process on a node."""
    lines = {}
    for pid in ip("netns", "pids", node.namespace).split():
        with contextlib.suppress(OSError):
            lines[int(pid)] = Path("/proc", pid, "cmdline").read_text(errors="replace").replace("\0", " ")
    return lines


def processes(node: Node, start: str = f"{sys.executable} -B {HERE}/cloudflared.py") -> list[int]:
    """The processes on a node whose command line starts like this; by default, its cloudflared."""
    return [pid for pid, line in command_lines(node).items() if line.startswith(start)]


def states(node: Node) -> dict[str, str]:
    """The state of the first tunnel's connector on each node, as this node sees it."""
    tunnels = node.status().report.get("tunnels") or [{"connectors": []}]
    return {connector["name"]: connector["state"] for connector in tunnels[0]["connectors"]}


def wait_connected(home: BaseHome) -> None:
    """Waits until all running nodes have a ready connector, and know that of each other."""
    wanted = {node.name: "connected" for node in home.running}
    home.wait_until(lambda: all(states(node) == wanted for node in home.running), "all connectors are ready", 120)


def answering(internet: Internet, count: int = 6, url: str = f"http://{SITE}/") -> set[str]:
    """The nodes that answer so many visitors, and the status of any other response."""
    answers = [internet.visitor.get(url, timeout=30) for _ in range(count)]
    return {answer.served_by if answer.status == 200 else str(answer.status) for answer in answers}


@contextlib.contextmanager
def no_visitor_fails(internet: Internet, url: str = f"http://{SITE}/") -> Iterator[None]:
    """Sends one request after the other, and fails if any isn't answered with 200."""
    outcomes: list[object] = []
    done = threading.Event()
    visitor = internet.visitor

    def visit() -> None:
        while not done.is_set():
            try:
                outcomes.append(visitor.get(url, timeout=30).status)
            except NoAnswer as error:
                outcomes.append(str(error))
            time.sleep(0.1)

    thread = threading.Thread(target=visit, daemon=True)
    thread.start()
    try:
        yield
    finally:
        done.set()
        thread.join()
    assert set(outcomes) == {200}, f"{[each for each in outcomes if each != 200]}\n{internet.describe()}"


def from_manual(text: str) -> list[str]:
    """The arguments of a `sudo bramble …` command of the manual, as a shell splits them."""
    script = 'sudo() { shift; printf "%s\\0" "$@"; }\n' + text
    return os.fsdecode(subprocess.run(["sh", "-ec", script], capture_output=True, check=True).stdout).split("\0")[:-1]
