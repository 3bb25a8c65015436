"""What the tests of the cluster's settings share: the commands, the nodes' files, and what visitors get."""

import base64
import contextlib
import json
import os
import shutil
import socket
import subprocess
from collections.abc import Iterator

from bench.asker import Asker
from harness.commands import ask
from harness.pairing import one_cluster, pairing
from harness.releases import write
from harness.sharing import wait_shared
from harness.waiting import wait_each
from lab import FLOATING, Lab
from node import NoAnswer, Node, toml

# All nodes answer, as by default. The lab has one client, whose connections would otherwise all get to one node.
SHARED = {"floating": {"share_by": "connection"}}
# The hashes of the passwords "plum" and "pear".
PLUM = "$2b$10$h/KT9Z9PHPSA0XHWj7Lmb.ZnwrASFlQkdgNt2wnsvkAfJQ4XGx9Sy"
PEAR = "$2b$10$kZWRVe30bEYQTP4hdFM2b.DgZmei6myx3pdlKFMNi1VJtHYTczPSu"
PRIVATE = "/private/"


def protection(path: str = "/private") -> str:
    """The section that makes a path private, for ann with the password "plum"."""
    return f'\n[[protect]]\npath = "{path}"\nusers = {{ ann = "{PLUM}" }}\n'


# Commands


def run(node: Node, *words: str, typed: str = "", **environment: str) -> subprocess.CompletedProcess:
    """Runs a command for this node's daemon, with `typed` on its standard input."""
    return subprocess.run(
        node.command(*words, "--config", node.config_path),
        input=typed,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
        cwd=node.directory,
        env=node.environment() | environment,
    )


def config(node: Node, *words: str, **environment: str) -> str:
    """The output of a `bramble config` command that must succeed, on one line."""
    done = run(node, "config", *words, **environment)
    assert done.returncode == 0, f"config {words}: {done.stdout}{done.stderr}\n{node.lab.describe()}"
    return " ".join((done.stdout + done.stderr).split())


def refusal(node: Node, *words: str, **environment: str) -> str:
    """The output of a `bramble config` command that must fail, on one line."""
    done = run(node, "config", *words, **environment)
    assert done.returncode == 1, f"config {words}: {done.returncode}: {done.stdout}{done.stderr}"
    return " ".join((done.stdout + done.stderr).split())


def request(node: Node, action: str, **fields: object) -> dict:
    """The daemon's reply to a request of `bramble config`, without a program to start. Raises NoAnswer for none."""
    try:
        with socket.socket(socket.AF_UNIX) as wire:
            wire.settimeout(30)
            wire.connect(node.socket_path)
            wire.sendall(json.dumps({"command": "config", "config": {"action": action, **fields}}).encode() + b"\n")
            with wire.makefile("rb") as answer:
                reply = json.loads(answer.readline())
    except (OSError, ValueError) as error:
        raise NoAnswer(f"{node.name}: {error}") from error
    if "error" in reply:
        raise NoAnswer(f"{node.name}: {reply['error']}")
    return reply


def values(node: Node) -> dict[str, str]:
    """The cluster's settings on a node that are not at their defaults: TOML, by their paths."""
    return {row["path"]: row["value"] for row in request(node, "show", local=False)["settings"]["settings"]}


def get(node: Node, path: str) -> object:
    """The value of a setting in force on a node."""
    return request(node, "get", path=path)["setting"]["value"]


def history(node: Node) -> list[dict]:
    """The changes that a node knows, newest first."""
    return request(node, "history")["history"]


def wait_value(lab: Lab, path: str, value: str | None, *nodes: Node) -> None:
    """Waits until these nodes, or all, have a value. None is the default."""
    wait_each(nodes or lab.nodes, lambda node: values(node).get(path) == value, f"has {path} = {value}")


def warnings(node: Node) -> str:
    """All that `bramble status` says is wrong."""
    report = node.status().report
    return " ".join(report["warnings"] + report["health"]["reasons"])


def wait_warning(node: Node, text: str) -> None:
    """Waits until the status has these words."""
    node.lab.wait_until(lambda: text in warnings(node), f"{node.name} says: {text}")


def wait_well(lab: Lab, *nodes: Node) -> None:
    """Waits until `bramble status` exits with 0 on these nodes, or all."""
    wait_each(nodes or lab.nodes, lambda node: not warnings(node) and run(node, "status").returncode == 0, "is well")


def admit(lab: Lab, member: Node, new: Node) -> str:
    """Admits a node that asks to join, and returns the command's output."""
    fingerprint = lab.wait_until(lambda: pairing(new)["fingerprint"], "it has a fingerprint")
    lab.wait_until(lambda: fingerprint in [other["fingerprint"] for other in pairing(member)["asking"]], "it asks")
    done = ask(member, "admit", fingerprint)
    assert done.returncode == 0, done.stdout + done.stderr
    lab.wait_until(lambda: one_cluster(lab, *[node for node in lab.nodes if node.running]), "they are one cluster")
    return " ".join((done.stdout + done.stderr).split())


# Files


def write_file(node: Node, sections: str = "", /, **tables: dict) -> None:
    """Writes bramble.toml: the node's usual settings, with these tables merged in and these sections appended."""
    names = node.configuration | tables
    node.write_configuration(
        toml({name: node.configuration.get(name, {}) | tables.get(name, {}) for name in names}) + sections
    )


def reload_file(node: Node, sections: str = "", /, **tables: dict) -> None:
    """As `write_file`, and reloads."""
    write_file(node, sections, **tables)
    node.reload()


def make_blank(node: Node, has_key: bool = True) -> None:
    """Makes a stopped node a freshly flashed card: no data, no site, and no cluster settings in its file."""
    shutil.rmtree(node.data_path, ignore_errors=True)
    shutil.rmtree(node.site_path)
    os.makedirs(node.site_path)
    node.configuration = {table: node.configuration[table] for table in ("node", "site", "lights")}
    node.configuration["cluster"] = {"key": node.lab.key} if has_key else {}
    node.write_configuration()


def add_pages(*nodes: Node) -> None:
    """Adds a page that is to be private, and a folder without an index.html, to these nodes' sites."""
    for node in nodes:
        write(f"{node.site_path}{PRIVATE}index.html", "for ann")
        write(f"{node.site_path}/papers/one.txt", "one")


@contextlib.contextmanager
def cluster(sections: str = "", nodes: int = 3) -> Iterator[Lab]:
    """Nodes that answer together, all with these sections in their files."""
    with Lab(nodes, SHARED) as lab:
        add_pages(*lab.nodes)
        for node in lab.nodes:
            write_file(node, sections)
            node.start(write=False)
        wait_shared(lab) if nodes > 1 else lab.wait_formed()
        yield lab


# Visitors


def status_at(node: Node, path: str = PRIVATE, login: str = "") -> int:
    """The HTTP status at a node's own address; 0 if there is no answer. `login` is NAME:PASSWORD."""
    headers = {"Authorization": f"Basic {base64.b64encode(login.encode()).decode()}"} if login else {}
    try:
        return node.lab.http(path, address=node.address, headers=headers).status
    except NoAnswer:
        return 0


def statuses(lab: Lab, path: str = PRIVATE, login: str = "") -> set[int]:
    """The HTTP statuses at all running nodes."""
    return {status_at(node, path, login) for node in lab.nodes if node.running}


def listing(lab: Lab) -> list[bool]:
    """For each running node, whether `site.listings` is in force."""
    return [status_at(node, "/papers/") == 200 for node in lab.nodes if node.running]


def wait_private(node: Node, path: str = PRIVATE) -> None:
    """Waits until a node asks for a password, and fails if it answers 200 or 404 first."""

    def asks() -> bool:
        status = status_at(node, path)
        assert status not in (200, 404), f"{node.name} shows {path} to everyone\n{node.lab.describe()}"
        return status == 401

    node.lab.wait_until(asks, f"{node.name} asks for a password")


@contextlib.contextmanager
def no_request_fails(lab: Lab, rate: int, allowed: tuple[str, ...] = ()) -> Iterator[None]:
    """Makes `rate` requests a second at the floating address. `allowed` are the failures that don't count."""
    with Asker(lab.client, FLOATING, 80, 1000 / rate, patience=10) as asker:
        lab.wait_until(lambda: asker.last()[1], "the first request is answered")
        yield
        answers = asker.drain()
    failures = {kind: count for kind, count in answers.failures.items() if kind not in allowed}
    assert not failures, f"of {len(answers.planned)} requests failed: {failures}\n{lab.describe()}"
