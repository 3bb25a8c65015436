"""Starts the real scripts of bramble-fetch.socket and bramble-build.socket for a node, by socket and as `nobody`.

Their isolation by systemd is tested in Tests/System.
"""

import os
import shutil
import signal
import subprocess
from pathlib import Path

from harness.internet_homes import HomeNode
from node import PROJECT, Node

SCRIPTS = os.path.join(PROJECT, "overlays/rootfs/usr/lib/bramble")


class Sandboxes:
    """Both services of one node. Use it in a `with` statement, and pass `environment` to `node.start`."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.folder = Path(node.directory, "sandboxes")
        # What the fetch service keeps on the card.
        self.state = self.folder / "state"
        self.environment = {"BRAMBLE_FETCHER": f"{self.folder}/fetch", "BRAMBLE_BUILDER": f"{self.folder}/build"}
        self._services: list[subprocess.Popen[bytes]] = []
        os.chmod(node.lab.directory, 0o755)
        for path in (self.state, self.folder / "tmp"):
            path.mkdir(parents=True)
            shutil.chown(path, "nobody")

    def __enter__(self) -> "Sandboxes":
        for script, path in zip(("fetch-source", "build-site"), self.environment.values(), strict=True):
            Path(path).unlink(missing_ok=True)
            command = ["nsenter", f"--net=/run/netns/{self.node.namespace}", "--"]
            if isinstance(self.node, HomeNode):
                command += self.node.lab.internet.view(self.node.directory)
            command += ["systemd-socket-activate", "--accept", "--inetd", f"--listen={path}", "--setenv=LANG=C.UTF-8"]
            command += [f"--setenv=TMPDIR={self.folder}/tmp", f"--setenv=STATE_DIRECTORY={self.state}"]
            command += ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", f"{SCRIPTS}/{script}"]
            with open(self.folder / "log", "ab") as log:
                service = subprocess.Popen(
                    command,
                    env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin"},
                    cwd="/",
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                    start_new_session=True,
                )
            self._services.append(service)
        self.node.lab.wait_until(lambda: all(map(os.path.exists, self.environment.values())), "the sandboxes listen")
        return self

    def __exit__(self, *_: object) -> None:
        while self._services:
            service = self._services.pop()
            os.killpg(service.pid, signal.SIGKILL)
            service.wait()
