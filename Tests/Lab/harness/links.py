"""Helpers for tests of the link between homes."""

import os
import subprocess

from harness.internet_homes import BaseHome, HomeNode


def entries(node: HomeNode) -> dict[str, dict]:
    """The homes in a node's status, by name."""
    return {home["name"]: home for home in node.status().report.get("homes", [])}


def sees(home: BaseHome, other: BaseHome) -> bool:
    """Whether all running nodes of `home` report `other` as reachable."""
    return all(entries(node).get(other.name, {}).get("reachable") for node in home.running)


def wait_linked(one: BaseHome, other: BaseHome, timeout: float = 120) -> None:
    """Waits until both homes report each other as reachable."""
    what = f"{one.name} and {other.name} are linked"
    one.internet.wait_until(lambda: sees(one, other) and sees(other, one), what, timeout)


def wait_unlinked(one: BaseHome, other: BaseHome) -> None:
    """Waits until neither home reports the other as reachable."""
    one.internet.wait_until(lambda: not sees(one, other) and not sees(other, one), "both miss the link", 120)


def connections(home: BaseHome, port: int = 443) -> list[str]:
    """The local addresses of the TCP connections that a home's nodes have opened to a port outside."""
    command = ["ss", "-Htn", "state", "established", f"dport = :{port} and not dst 10.77.0.0/24"]
    found = []
    for node in home.running:
        inside = ["nsenter", f"--net=/run/netns/{node.namespace}", "--", *command]
        found += [line.split()[2] for line in subprocess.check_output(inside, text=True).splitlines()]
    return found


def stored_files(home: BaseHome) -> dict[str, int]:
    """The modification time of each file in the data folders of a home's nodes."""
    folders = [entry for node in home.nodes for entry in os.walk(node.data_path)]
    paths = [f"{folder}/{name}" for folder, _, names in folders for name in names]
    return {path: os.stat(path).st_mtime_ns for path in paths}


def refusal(home: BaseHome, *words: str, typed: str = "") -> str:
    """Runs `bramble home WORDS`, which must fail, and returns what it says."""
    done = home.running[0].run("home", *words, typed=typed)
    assert done.returncode == 1, f"{words}: {done.stdout}{done.stderr}"
    return done.stderr
