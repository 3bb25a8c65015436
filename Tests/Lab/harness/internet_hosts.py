"""Computers with a public address in the lab's Internet: servers, stand-ins for providers, and visitors."""

import os
import socket
import subprocess
from typing import TYPE_CHECKING

from harness.internet_lines import inside
from lab import Answer
from namespace import ip, socket_in
from node import NoAnswer

if TYPE_CHECKING:
    from harness.internet import Internet


class Host:
    """A namespace with `address` and `address6`, on a `line` of its own. Its programs end with the lab."""

    def __init__(self, internet: "Internet", name: str) -> None:
        self.internet, self.name = internet, name
        self.namespace = f"{internet.prefix}-{name}"
        self.directory = os.path.join(internet.directory, name)
        self.log_path = os.path.join(self.directory, "log")
        self.processes: list[subprocess.Popen] = []
        os.makedirs(self.directory)
        ip("netns", "add", self.namespace)
        self.line = internet.backbone.add_line(self.namespace, "eth0")
        self.line.configure(self.namespace, "eth0", 2)
        self.address, self.address6 = self.line.address(2), self.line.address6(2)

    def write(self, name: str, text: str) -> str:
        """Writes a file into this host's directory, and returns its path."""
        path = os.path.join(self.directory, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def command(self, *command: str) -> list[str]:
        """A command line that runs a program here, with the lab's resolver and root certificates."""
        view = self.internet.view(self.directory)
        return ["nsenter", f"--net=/run/netns/{self.namespace}", "--", *view, *command]

    def run(self, *command: str, typed: str = "", timeout: float = 120) -> subprocess.CompletedProcess:
        """Runs a program to its end."""
        return subprocess.run(
            self.command(*command), input=typed, capture_output=True, text=True, check=False, timeout=timeout
        )

    def start(self, *command: str, port: int | None = None, **environment: str) -> subprocess.Popen:
        """Starts a server, whose output goes to `log`. Waits until it listens on `port`, if there is one."""
        with open(self.log_path, "ab") as log:
            process = subprocess.Popen(
                self.command(*command),
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                cwd=self.directory,
                env=os.environ | environment,
                start_new_session=True,
            )
        self.processes.append(process)
        if port is not None:
            self.internet.wait_until(lambda: process.poll() is not None or self.listens(port), f"{self.name} listens")
            assert process.poll() is None, f"{command[0]} has ended:\n{self.log()}"
        return process

    def listens(self, port: int) -> bool:
        """Whether a program here has this TCP or UDP port open."""
        return bool(inside(self.namespace, "ss", "-Hlntu", f"sport = :{port}").strip())

    def listen(self, port: int) -> socket.socket:
        """A listening TCP socket here, for a server in the test's own process."""
        listener = socket_in(self.namespace, socket.AF_INET, socket.SOCK_STREAM)
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.bind(("0.0.0.0", port))
        listener.listen(128)
        return listener

    def log(self) -> str:
        """The output of all servers here."""
        try:
            with open(self.log_path, encoding="utf-8", errors="replace") as file:
                return file.read()
        except FileNotFoundError:
            return ""

    def resolve(self, name: str, kind: str = "A") -> list[str]:
        """The sorted values of a record, as the caching resolver has them."""
        return self.internet.dns.query(self, self.internet.resolver.address, name, kind)

    def get(self, url: str, *options: str, verify: bool = True, timeout: float = 10) -> Answer:
        """Fetches a URL with curl and its `options`, on a new connection. Raises NoAnswer if there is no response."""
        curl = ["curl", "-qsSi", "--noproxy", "*", "--max-time", str(timeout), *([] if verify else ["-k"])]
        done = subprocess.run(self.command(*curl, *options, url), capture_output=True, check=False)
        if done.returncode != 0:
            raise NoAnswer(f"{url}: {done.stderr.decode(errors='replace').strip()}")
        head, _, body = done.stdout.partition(b"\r\n\r\n")
        first, *fields = head.decode("latin-1").split("\r\n")
        headers = {name.lower(): value.strip() for name, _, value in (field.partition(":") for field in fields)}
        return Answer(int(first.split()[1]), headers, body)
