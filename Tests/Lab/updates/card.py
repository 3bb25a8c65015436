"""Stands in for a card with two slots: its update helper, its firmware and the timer that ends a trial.

A restart stops the real daemon as systemd would, and starts it again. Bundles are small files with a version, a
signature and a fault. The real helper and RAUC are tested on emulated cards, in Tests/System.

    with cards(lab) as (first, second, third):
        lab.start()
        first.node.run_command("update", write_bundle(lab.directory, "2.0"))
"""

import contextlib
import hashlib
import hmac
import json
import os
import random
import re
import socketserver
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from lab import Lab
from node import Node
from updates.faults import FAULTS

COMPATIBLE = "bramble-lab"
KEY = b"the builder's key"
FIRST_VERSION = "1.0"


class System(NamedTuple):
    """What a slot holds. `fault` is empty, "install", "root", "crash", or a name in `FAULTS`."""

    version: str
    fault: str = ""


class Refusal(Exception):
    """The helper answers `error` with this reason."""


def bundle(version: str, fault: str = "", key: bytes = KEY, compatible: str = COMPATIBLE, size: int = 300_000) -> bytes:
    """A bundle with RAUC's layout: the payload, the signed manifest, and the manifest's length."""
    payload = b"hsqs" + random.Random(version).randbytes(size)
    digest = hashlib.sha256(payload).hexdigest()
    text = json.dumps({"version": version, "compatible": compatible, "fault": fault, "payload": digest}).encode()
    signed = hmac.digest(key, text, "sha256") + text
    return payload + signed + len(signed).to_bytes(8, "big")


def write_bundle(directory: str, version: str, fault: str = "") -> str:
    """Writes a valid bundle into a folder, and returns its path."""
    path = Path(directory, f"bramble-{version}.raucb")
    path.write_bytes(bundle(version, fault))
    return str(path)


class Card:
    """The card of one node. Use it in a `with` statement, and start the node as usual."""

    # Seconds that these steps take. A test may change them.
    check_time = 0.3
    install_time = 2.0
    boot_time = 2.0
    deadline = 1200.0

    def __init__(self, node: Node, version: str = FIRST_VERSION, compatible: str = COMPATIBLE) -> None:
        self.node, self.compatible = node, compatible
        self.slots: dict[str, System | None] = {"a": System(version), "b": None}
        # The slot that runs, and the one that starts after any restart but `try`.
        self.slot = self.confirmed_slot = "a"
        self.failed = ""
        # What the daemon has sent, and the version of each start after the first.
        self.commands: list[str] = []
        self.boots: list[str] = []
        # Called before the daemon starts, after each restart.
        self.on_boot: Callable[[System], None] = lambda _: None
        self.path = os.path.join(node.directory, "update-helper")
        self._lock = threading.RLock()
        # `check`, `install` and `try` wait for each other.
        self._turn = threading.Lock()
        self._is_restarting = False
        self._trial_ends = 0.0
        # Set when the running system goes down, which ends all that it does.
        self._down = threading.Event()
        self._threads: list[threading.Thread] = []
        self._faults = contextlib.ExitStack()
        environment, respond = node.environment(), self._respond
        node.environment = lambda: {**environment, "BRAMBLE_UPDATE_HELPER": self.path}  # type: ignore[method-assign]

        class Handler(socketserver.StreamRequestHandler):
            def handle(self) -> None:
                for line in respond(self.rfile.readline(200).decode(errors="replace")):
                    # The command goes on without its client.
                    with contextlib.suppress(OSError):
                        self.wfile.write(line.encode() + b"\n")

        self._server = socketserver.ThreadingUnixStreamServer(self.path, Handler)

    def __enter__(self) -> "Card":
        self._spawn(lambda: self._server.serve_forever(poll_interval=0.05))
        return self

    def __exit__(self, *_: object) -> None:
        self.power_off()
        self._server.shutdown()
        self._server.server_close()
        for thread in self._threads:
            thread.join()

    @property
    def system(self) -> System:
        """The system in the running slot."""
        system = self.slots[self.slot]
        assert system, "a slot without a complete system was started"
        return system

    @property
    def is_trial(self) -> bool:
        return self.slot != self.confirmed_slot

    @property
    def confirmed_version(self) -> str:
        """The version that would start after a power cut."""
        system = self.slots[self.confirmed_slot]
        assert system
        return system.version

    def sent(self, command: str) -> int:
        """How often the daemon has sent this command."""
        return sum(line.split(" ")[0] == command for line in self.commands)

    def power_off(self) -> None:
        """Pulls the plug."""
        with self._lock:
            self._down.set()
            self.node.kill()
            self._faults.close()

    def power_on(self) -> None:
        """Starts the confirmed slot, as after a power cut."""
        self._boot(self.confirmed_slot)

    def expire(self) -> None:
        """Skips to the deadline of the running trial."""
        self._trial_ends = 0.0

    # The machine

    @property
    def _other(self) -> str:
        return "b" if self.slot == "a" else "a"

    def _spawn(self, work: Callable[[], None]) -> None:
        self._threads.append(threading.Thread(target=work))
        self._threads[-1].start()

    def _restart(self, slot: str) -> None:
        """Stops the daemon gracefully, and starts a slot. Call it with the lock."""
        self._down.set()
        self._down = off = threading.Event()

        def restart() -> None:
            if self.node.running:
                self.node.stop(timeout=90)
            with self._lock:
                self._faults.close()
            if not off.wait(self.boot_time):
                with self._lock:
                    if not off.is_set():
                        self._boot(slot)

        self._is_restarting = True
        self._spawn(restart)

    def _boot(self, slot: str) -> None:
        with self._lock:
            if self.is_trial:
                self.failed = self.system.version
            self.slot, self._is_restarting = slot, False
            self._down = down = threading.Event()
            self._trial_ends = time.monotonic() + self.deadline
            self.boots.append(self.system.version)
            if self.system.fault == "root":
                return self._restart(self.confirmed_slot)
            if self.system.fault in FAULTS:
                self._faults.enter_context(FAULTS[self.system.fault](self.node))
            self.on_boot(self.system)
            self.node.start(write=not os.path.exists(self.node.config_path))
            if self.system.fault == "crash":
                self.node.kill()
            return self._spawn(lambda: self._supervise(down))

    def _supervise(self, down: threading.Event) -> None:
        """Ends a trial at its deadline."""
        while not down.wait(0.25):
            with self._lock:
                if down.is_set() or not self.is_trial:
                    return
                if time.monotonic() >= self._trial_ends:
                    self._restart(self.confirmed_slot)

    # The helper

    def _respond(self, line: str) -> Iterator[str]:
        self.commands.append(line.rstrip("\n"))
        try:
            match = re.fullmatch(r"(?:(status|try|confirm|revert)|(check|install) ([0-9a-f]{64}))\n", line)
            if not match:
                raise Refusal("unknown command")
            if match[2]:
                with self._turn:
                    yield from self._install(match[3]) if match[2] == "install" else self._check(match[3])
            else:
                with self._turn if match[1] == "try" else contextlib.nullcontext(), self._lock:
                    lines = self._status() if match[1] == "status" else self._switch(match[1])
                yield from lines
            yield "ok"
        except Refusal as refusal:
            yield f"error {refusal}"

    def _status(self) -> list[str]:
        other = self.slots[self._other]
        lines = [f"slot {self.slot}", f"version {self.system.version}", f"compatible {self.compatible}"]
        lines += [f"trial {'yes' if self.is_trial else 'no'}", f"other {other.version if other else 'none'}"]
        if self.failed:
            lines.append(f"failed {self.failed}")
        if self.is_trial:
            lines.append(f"deadline {max(0, int(self._trial_ends - time.monotonic()))}")
        return lines

    def _switch(self, command: str) -> list[str]:
        if self._is_restarting:
            raise Refusal("The node is restarting.")
        if command == "try":
            if self.is_trial or not self.slots[self._other]:
                raise Refusal("The other slot can't be started now.")
            self.failed = ""
            self._restart(self._other)
        elif command == "confirm":
            self.confirmed_slot = self.slot
        elif not self.is_trial:
            raise Refusal("No trial is running.")
        else:
            self._restart(self.confirmed_slot)
        return []

    def _verify(self, digest: str) -> System:
        path = Path(self.node.data_path, "updates", f"{digest}.raucb")
        if not path.exists() and self.node.running:
            # The data folder may be a mount that only the daemon sees.
            path = Path(f"/proc/{self.node.pid}/root{path}")
        if not path.is_file() or path.is_symlink():
            raise Refusal("There is no such bundle.")
        content = path.read_bytes()
        time.sleep(self.check_time)
        length = int.from_bytes(content[-8:], "big")
        if not content.startswith(b"hsqs") or not 32 < length < len(content) - 8:
            raise Refusal("This file isn't an update bundle, or it is incomplete.")
        payload, signed = content[: -8 - length], content[-8 - length : -8]
        if hmac.digest(KEY, signed[32:], "sha256") != signed[:32]:
            raise Refusal("The bundle's signature isn't from a key that this card trusts.")
        manifest = json.loads(signed[32:])
        if manifest["compatible"] != self.compatible:
            raise Refusal(f"The bundle is for other hardware: {manifest['compatible']}.")
        if hashlib.sha256(payload).hexdigest() != manifest["payload"]:
            raise Refusal("The bundle is damaged.")
        comparison = ["dpkg", "--compare-versions", manifest["version"], "lt", self.system.version]
        if subprocess.run(comparison, check=False).returncode == 0:
            raise Refusal(f"The bundle's version {manifest['version']} is older than {self.system.version}.")
        return System(manifest["version"], manifest["fault"])

    def _check(self, digest: str) -> Iterator[str]:
        yield f"version {self._verify(digest).version}"
        yield f"compatible {self.compatible}"

    def _install(self, digest: str) -> Iterator[str]:
        with self._lock:
            if self.is_trial or self._is_restarting:
                raise Refusal("Nothing can be installed during a trial.")
            down, slot = self._down, self._other
        system = self._verify(digest)
        self.slots[slot], self.failed = None, ""
        for percent in range(0, 101, 10):
            yield f"progress {percent}"
            if down.wait(self.install_time / 10):
                raise Refusal("The node went down.")
            if system.fault == "install" and percent == 50:
                raise Refusal("The other slot can't be written: Input/output error.")
        self.slots[slot] = system


@contextlib.contextmanager
def cards(lab: Lab, *nodes: Node) -> Iterator[list[Card]]:
    """Gives a card to these nodes, or to all. They must not have started yet."""
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Card(node)) for node in nodes or lab.nodes]
