"""Who takes part: bramble with its defaults; keepalived with real-time priority and nginx, with or without HAProxy."""

import json
import os
import random
import socket
import subprocess

from bench import children
from bench.contestant import FLOATING, LARGE_SIZE, NAMES, PORT, Contestant
from lab import new_key
from node import BRAMBLE, BRAMBLE_OLD, Status

# What is served: small, and of a length by which a page cut short shows.
PAGE = "<!doctype html><title>The page</title>" + "<p>It stays when a plug is pulled.</p>" * 30


def write_site(folder: str, large: bool) -> None:
    """Writes the page; with `large` also a page with pictures, and a file that doesn't compress."""
    if os.path.exists(folder):
        return
    files = {"index.html": PAGE.encode()}
    if large:
        pictures = [f"{number}.svg" for number in range(6)]
        files |= dict.fromkeys(pictures, b'<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"/>')
        files["gallery.html"] = ("<!doctype html>" + "".join(f'<img src="{name}">' for name in pictures)).encode()
        files["large.bin"] = random.Random(1).randbytes(LARGE_SIZE)
    os.makedirs(folder)
    for name, content in files.items():
        with open(os.path.join(folder, name), "wb") as file:
            file.write(content)
        # nginx makes its ETags of this, and a download only resumes at the same one.
        os.utime(os.path.join(folder, name), (1e9, 1e9))


class Ours:
    """How ours is started, whatever is measured: to be put before a class of clusters."""

    title = "bramble"
    program = BRAMBLE
    template = "bramble.toml"
    floating: list[str] = []

    def __init__(self, *arguments: object):
        self._key = new_key()
        super().__init__(*arguments)

    def start(self, name: str) -> None:
        write_site(os.path.join(self.directory(name), "site"), large=bool(self.floating))
        super().start(name)

    def command(self, name: str) -> list[str]:
        return [self.program, "run", "--config", "bramble.toml"]

    def values(self, name: str) -> dict[str, object]:
        return {**super().values(name), "key": self._key, "floating": json.dumps(self.floating)}


class Bramble(Ours, Contestant):
    """Ours."""

    floating = [FLOATING]
    move = "→ (active|backup|initialize)"

    def ask(self, name: str, command: str) -> dict | None:
        """Asks a node's daemon as our commands do; None where it gives no answer."""
        try:
            with socket.socket(socket.AF_UNIX) as control:
                control.settimeout(5)
                control.connect(os.path.join(self.directory(name), "control.sock"))
                control.sendall(json.dumps({"command": command}).encode() + b"\n")
                with control.makefile("rb") as answer:
                    return json.loads(answer.readline())
        except (OSError, ValueError):
            return None

    def whole(self) -> bool:
        holders = self.watcher.holders()
        if len(holders) != 1:
            return False
        for name in NAMES:
            said = self.ask(name, "status")
            if not said or "status" not in said:
                return False
            status = Status(said["status"])
            if status.alive != NAMES or set(status.states.values()) != {"active" if name in holders else "backup"}:
                return False
            sharing = status.report.get("sharing") or {"nodes": []}
            if sorted(entry["name"] for entry in sharing["nodes"] if entry["share"] > 0) != NAMES:
                return False
        return True

    def can_drain(self) -> bool:
        return True

    def drain(self, name: str) -> None:
        self._demand(name, "drain")

    def resume(self, name: str) -> None:
        self._demand(name, "resume")

    def _demand(self, name: str, command: str) -> None:
        said = self.ask(name, command)
        if not said or not said.get("ok"):
            raise children.HarnessError(f"{self.title}: {name} does not {command}: {said}")


class LeasedBramble(Bramble):
    """Ours with an address from DHCP, which it holds at the lease's MAC address."""

    title = "bramble, leased"

    def __init__(self) -> None:
        super().__init__()
        self.router = subprocess.Popen(children.inside(
            self.network.namespace("c"), "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--port=0",
            "--user=root", "--pid-file=", "--no-ping", "--dhcp-authoritative", "--leasefile-ro",
            f"--dhcp-range={FLOATING},{FLOATING},24h"))

    def __exit__(self, *_: object) -> None:
        super().__exit__()
        self.router.wait()

    def values(self, name: str) -> dict[str, object]:
        return {**super().values(name), "floating": '["auto"]'}


class OldBramble(Bramble):
    """An earlier version, to show a regression within one run."""

    title = "old bramble"
    program = BRAMBLE_OLD


class Keepalived(Contestant):
    """keepalived, with this advertisement interval in seconds, and nginx on each node."""

    template = "keepalived.conf"
    move = "Entering|timed out|rlimit"
    stale = ("keepalived.pid", "vrrp.pid", "check.pid", "bfd.pid")
    nginx_port = PORT

    def __init__(self, interval: float):
        self.title = f"keepalived {interval:g} s"
        self.interval = interval
        self.servers: dict[str, list[subprocess.Popen]] = {}
        super().__init__()

    def __exit__(self, *_: object) -> None:
        super().__exit__()
        for servers in self.servers.values():
            for server in servers:
                server.wait()

    def start(self, name: str) -> None:
        directory = self.directory(name)
        for file_name in self.stale:
            if os.path.exists(os.path.join(directory, file_name)):
                os.unlink(os.path.join(directory, file_name))
        write_site(os.path.join(directory, "site"), large=True)
        if name not in self.servers or any(server.poll() is not None for server in self.servers[name]):
            self.servers[name] = [
                subprocess.Popen(children.inside(self.network.namespace(name), *command), stdin=subprocess.DEVNULL,
                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
                for command in self.server_commands(name)]
        super().start(name)

    def server_commands(self, name: str) -> list[list[str]]:
        """The command lines of what answers on a node."""
        return [["nginx", "-p", self.directory(name), "-c", self.fill_in("nginx.conf", name)]]

    def command(self, name: str) -> list[str]:
        def file(file_name: str) -> str:
            return os.path.join(self.directory(name), file_name)
        pids = [word for option, stale in zip(("-p", "-r", "-c", "-b"), self.stale) for word in (option, file(stale))]
        # Without syslog: where none runs, each line goes to the machine's console, and a slow one stops a whole processor.
        return ["/usr/sbin/keepalived", "-n", "-P", "-l", "-G", "-D", "-f", file(self.template), *pids]

    def values(self, name: str) -> dict[str, object]:
        return {**super().values(name), "interval": f"{self.interval:g}", "port": self.nginx_port}

    def appliance(self, name: str) -> list[int]:
        return [*(server.pid for server in self.servers[name]), *self.daemon(name)]

    def whole(self) -> bool:
        """The node with the highest priority always takes the address back."""
        return self.watcher.holders() == {NAMES[0]} and all(
            self.daemons[name].poll() is None and len(self.daemon(name)) > 1 for name in NAMES)


class Balanced(Keepalived):
    """keepalived at 0.01 s, and on each node HAProxy in front of all three nginx."""

    nginx_port = 8080

    def __init__(self):
        super().__init__(0.01)
        self.title = "with HAProxy"

    def server_commands(self, name: str) -> list[list[str]]:
        return [*super().server_commands(name), ["haproxy", "-db", "-f", self.fill_in("haproxy.cfg", name)]]
