"""Programs that are published for an app, and a stand-in for the service that runs them."""

import contextlib
import os
import shlex
import signal
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path

from harness.programs import PROGRAM, TURNS
from harness.system_helper import Helper
from lab import Lab
from node import Node, toml

SETTINGS = TURNS + 'start_timeout = "10s"\nqueue_timeout = "25s"\n'
RUN = """#!/bin/sh
exec /usr/bin/python3 app.py {name} "$PORT"
"""


class System(threading.Thread):
    """Stands in for systemd and /usr/lib/bramble/run-apps: runs what is wanted, and says so."""

    def __init__(self, node: Node) -> None:
        super().__init__(daemon=True)
        self.node = node
        self.wanted = os.path.join(node.data_path, "apps")
        self.started = os.path.join(node.directory, "started")
        os.makedirs(self.started, exist_ok=True)
        self.processes: dict[str, subprocess.Popen] = {}
        self.texts: dict[str, str] = {}
        self.stopped = threading.Event()
        self.start()

    def run(self) -> None:
        """Looks again and again."""
        while not self.stopped.wait(0.05):
            files = os.listdir(self.wanted) if os.path.isdir(self.wanted) else []
            names = {name[:-4] for name in files if name.endswith(".env")}
            for name in self.texts.keys() - names:
                self._end(name)
                del self.texts[name]
            for name in names:
                with open(f"{self.wanted}/{name}.env", encoding="utf-8") as file:
                    text = file.read()
                if text != self.texts.get(name) or self.processes[name].poll() is not None:
                    self._begin(name, text)

    def _begin(self, name: str, text: str) -> None:
        self._end(name)
        place = os.path.realpath(f"{self.wanted}/{name}/current")
        self.processes[name] = subprocess.Popen(
            ["nsenter", f"--net=/run/netns/{self.node.namespace}", "--", f"{place}/run"],
            cwd=place,
            env={"PATH": "/usr/bin:/bin", **dict(word.split("=", 1) for word in shlex.split(text))},
            start_new_session=True,
            stdin=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )
        self.texts[name] = text
        with open(f"{self.started}/{name}", "w", encoding="utf-8") as file:
            file.write(text)

    def _end(self, name: str) -> None:
        process = self.processes.get(name)
        if process:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()

    def close(self) -> None:
        """Ends all that it has started."""
        self.stopped.set()
        self.join()
        for name in self.processes:
            self._end(name)


@contextlib.contextmanager
def cluster(lab: Lab, helpers: dict[Node, Helper] | None = None) -> Iterator[Node]:
    """Nodes whose settings have the app, and on which nothing runs yet."""
    systems = [System(node) for node in lab.nodes]
    try:
        for node, system in zip(lab.nodes, systems, strict=True):
            node.write_configuration(toml(node.configuration) + SETTINGS)
            helper = {"BRAMBLE_HELPER": helpers[node].path} if helpers else {}
            node.start(write=False, environment={"BRAMBLE_STARTED_APPS": system.started, **helper})
        yield lab.wait_formed()
    finally:
        for system in systems:
            system.close()


def make_program(parent: Path, name: str, run: str = RUN) -> str:
    """Makes a folder with a version of the program."""
    folder = parent / name
    folder.mkdir()
    (folder / "run").write_text(run.format(name=name), encoding="ascii")
    (folder / "run").chmod(0o755)
    with open(PROGRAM, encoding="utf-8") as file:
        (folder / "app.py").write_text(file.read(), encoding="utf-8")
    os.symlink("app.py", folder / "link")
    (folder / ".hidden").write_text("kept", encoding="ascii")
    return str(folder)


def publish(node: Node, folder: str, name: str = "guestbook") -> subprocess.CompletedProcess:
    """As people do it."""
    return node.run_command("app", "publish", name, folder, "--socket", node.socket_path, timeout=200)
