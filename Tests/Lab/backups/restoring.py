"""What the tests of `bramble restore` share."""

import contextlib
import json
import os
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from harness.cluster_settings import run
from harness.dashboard_access import PLACEHOLDER
from harness.releases import write
from harness.storage_helper import StorageHelper
from lab import Lab
from node import Node


def command(node: Node, *words: str) -> Any:  # noqa: ANN401
    """What a command that must succeed prints with --json."""
    done = run(node, *words, "--json")
    assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}\n{node.lab.describe()}"
    return json.loads(done.stdout)


def refusal(node: Node, *words: str) -> str:
    """The error of a `bramble restore` that must fail, on one line."""
    done = run(node, "restore", *words)
    assert done.returncode == 1, f"{words}: {done.stdout}{done.stderr}"
    return " ".join(done.stderr.split())


def publish(node: Node, pages: dict[str, str], *options: str) -> dict:
    """Publishes these files."""
    folder = f"{node.directory}/new"
    shutil.rmtree(folder, ignore_errors=True)
    for path, text in pages.items():
        write(f"{folder}/{path}", text)
    return command(node, "publish", folder, "--force", *options)["outcome"]


def back_up(node: Node) -> tuple[str, str, str]:
    """Makes backup.tar.age and recovery.key in the lab's folder, and returns the arguments that restore them."""
    file, key = f"{node.lab.directory}/backup.tar.age", Path(node.lab.directory, "recovery.key")
    key.write_text(command(node, "backup", "key")["key"] + "\n", encoding="ascii")
    Path(file).unlink(missing_ok=True)
    command(node, "backup", "create", file)
    return file, "--key-file", str(key)


def flash(node: Node, key: str) -> None:
    """Kills a node, and leaves it as a new card with this cluster key."""
    node.kill()
    for folder in (node.data_path, node.site_path, f"{node.directory}/root/var/lib/private"):
        shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(PLACEHOLDER, node.site_path)
    node.configuration = {table: node.configuration[table] for table in ("node", "site", "lights")}
    node.configuration["cluster"] = {"key": key}


def page(node: Node, path: str = "/", host: str = "") -> bytes:
    """What a node answers at its own address."""
    return node.lab.http(path, node.address, headers={"Host": host} if host else None).body


def wait_serving(node: Node) -> None:
    """Waits until a node has a page."""
    node.lab.wait_until(lambda: node.lab.http("/", node.address).status == 200, f"{node.name} serves")


def waiting(node: Node) -> dict:
    """What a node's status says is left to do after a restore."""
    return node.status().report.get("restore") or {}


@contextlib.contextmanager
def storage(lab: Lab) -> Iterator[dict[Node, StorageHelper]]:
    """A storage helper for each node."""
    with contextlib.ExitStack() as stack:
        yield {node: stack.enter_context(StorageHelper(node)) for node in lab.nodes}


def fill_state(folder: str, text: str) -> None:
    """Gives an app's state folder a database, and the other kinds of entries that apps have."""
    write(f"{folder}/db/entries", text)
    write(f"{folder}/{'long ' * 30}/ä.txt", "odd")
    write(f"{folder}/tool", "#!/bin/sh\n")
    os.chmod(f"{folder}/tool", 0o755)
    os.makedirs(f"{folder}/empty")
    os.symlink("db/entries", f"{folder}/link")
    os.link(f"{folder}/db/entries", f"{folder}/same")


def state(folder: str) -> dict[str, tuple]:
    """Each entry of a state folder, with its target or content and whether it can be run."""
    return {
        str(path.relative_to(folder)): (
            os.readlink(path) if path.is_symlink() else path.is_file() and path.read_bytes(),
            bool(path.lstat().st_mode & 0o100),
        )
        for path in Path(folder).rglob("*")
    }
