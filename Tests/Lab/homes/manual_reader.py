"""The manual's reader in a home of the lab's Internet, and failures in the middle of the reader's steps."""

import contextlib
import os
import re
import shlex
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.dns_providers import FakeProvider, Mirror
from harness.internet import Internet
from harness.internet_homes import BaseHome, Home
from node import PROJECT, Node

sys.path.append(f"{PROJECT}/Tests/Manual")

from pc import Pc  # noqa: E402

# Seconds, many times what the longest step takes.
PATIENCE = 240


def key_nodes(home: BaseHome) -> set[Node]:
    """The leader, and the worker if the home has one."""
    workers = [each.get("worker") for each in home.json("home", "list")["homes"] if each["is_self"]]
    return {*home.holders(), *(node for node in home.running if node.name in workers)}


class Reader(Pc):
    """A terminal on a node that is neither the leader nor the worker, if the home has such a node."""

    lab: BaseHome

    def __init__(self, home: BaseHome) -> None:
        super().__init__(home, Path(home.directory, "reader"))
        self.write("bin/editor", f'#!/bin/sh\ncat {self.folder}/addition >>"$1"\n').chmod(0o755)
        self.variables["EDITOR"] = f"{self.folder}/bin/editor"

    def try_to(self, commands: str, answers: dict[str, str] | None = None) -> tuple[int, str]:
        """As `Pc.try_to`."""
        busy = key_nodes(self.lab)
        node = min(self.lab.running, key=lambda node: node in busy)
        script = f'#!/bin/sh\nexec {shlex.join(node.command())} "$@" --config {node.config_path}\n'
        self.write("bin/bramble", script).chmod(0o755)
        return super().try_to(commands, answers)

    def add_settings(self, text: str) -> None:
        """Appends TOML in `bramble config edit`."""
        self.write("addition", "\n" + text)
        self.paste("sudo bramble config edit")

    def invite(self, commands: str) -> str:
        """Runs commands that end with `bramble home invite`, and returns the code on the screen."""
        return max(re.findall(r"^\S+$", self.paste(commands), re.MULTILINE), key=len)

    def join(self, commands: str, code: str) -> tuple[int, str]:
        """Runs commands that end with `bramble home join -`, pastes the code and agrees."""
        return self.try_to(commands, {"Paste the code": code, "Join?": "y"})


def provider_at(internet: Internet, kind: str, name: str) -> FakeProvider:
    """A stand-in under the real provider's name, so that the manual's settings work as they are printed."""
    host, dns = internet.add_host(kind, name), internet.dns
    mirror = Mirror(dns.address, dns.key_name, dns.secret)
    return FakeProvider(kind, host.namespace, host.address, None, mirror, (name, *internet.certificate(name)))


@contextlib.contextmanager
def leader_dies(home: Home, when: Callable[[], object], what: str) -> Iterator[None]:
    """Kills the leader and the worker as soon as something is true. They start again after the `with` statement."""
    victims = key_nodes(home)

    def kill() -> None:
        home.internet.wait_until(when, what, PATIENCE)
        for node in victims:
            node.kill()

    with ThreadPoolExecutor() as pool:
        killed = pool.submit(kill)
        yield
        killed.result()
    for node in victims:
        node.start(write=False)
    home.wait_settled()


def has_carried(home: BaseHome, count: int) -> Callable[[], bool]:
    """A condition: from now on, so many bytes have crossed a home's line."""
    before = home.line.bytes()
    return lambda: home.line.bytes() > before + count


def site(version: str, megabytes: int = 0) -> dict[str, str | bytes]:
    """Files for `publish`: a first page with this text, and others that don't compress."""
    return {"index.html": version} | {f"{number}.bin": os.urandom(100_000) for number in range(10 * megabytes)}


def wait_served(internet: Internet, url: str, version: str, *homes: BaseHome) -> None:
    """Waits until a visitor has got this page from each of these homes, and then gets it from no other."""
    wanted = {(home.name, version) for home in homes}

    def is_served() -> bool:
        answers = [internet.visitor.get(url, timeout=8) for _ in range(4 * len(homes))]
        return {(answer.headers.get("x-served-from"), answer.body.decode()) for answer in answers} == wanted

    internet.wait_until(is_served, f"{url} is {wanted}", PATIENCE)
