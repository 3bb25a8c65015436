"""Sets up nightly backups and waits for them."""

import contextlib
import time
from collections.abc import Iterator

from harness.clock import WITH_THE_TIME
from harness.cluster_settings import config
from harness.storage_helper import StorageHelper
from lab import Lab
from node import Node

FOREIGN = "bramble-ffffffff-000001-2020-01-01-0000.tar.age"


def start(node: Node, helper: StorageHelper, zone: str = "UTC") -> None:
    node.start(through=WITH_THE_TIME, environment=helper.environment | {"TZ": zone})


@contextlib.contextmanager
def started(lab: Lab) -> Iterator[list[StorageHelper]]:
    """Starts all nodes, each with its helper and a clock that counts as set."""
    with contextlib.ExitStack() as stack:
        helpers = [stack.enter_context(StorageHelper(node)) for node in lab.nodes]
        for node, helper in zip(lab.nodes, helpers, strict=True):
            start(node, helper)
        lab.wait_settled() if len(helpers) > 1 else lab.wait_formed()
        yield helpers


def succeed(node: Node, *words: str) -> str:
    done = node.run_command(*words, "--socket", node.socket_path, timeout=240)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def fails(node: Node, *words: str) -> str:
    done = node.run_command(*words, "--socket", node.socket_path, timeout=240)
    assert done.returncode == 1, done.stdout + done.stderr
    return done.stderr


def nightly(node: Node) -> dict:
    return node.status().report.get("backup", {})


def confirm_key(node: Node) -> str:
    """Returns the key file's text. The scheduled time is far away, so that only the test causes backups."""
    config(node, "set", "backup.time", time.strftime("%H:%M", time.gmtime(time.time() - 3600)))
    key = succeed(node, "backup", "key")
    succeed(node, "backup", "key", "--saved")
    return key


def wait_good(node: Node, number: int) -> dict:
    def good() -> dict | None:
        last = nightly(node).get("last_good")
        return last if last and int(last["name"].split("-")[2]) == number else None

    return node.lab.wait_until(good, f"backup {number} is good", 150)
