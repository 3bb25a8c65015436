"""A source called `blog` that is a bucket, for the tests of buckets, webhooks, homes and versions."""

import json
import secrets

from harness.alert_services import inline_table
from harness.cluster_settings import config
from harness.garage import Garage
from node import Node

HOOK = "/.bramble/hook/blog"
MARKER = "done.txt"


def add_source(node: Node, fields: dict[str, str], interval: str = "1s") -> None:
    """Adds or replaces the source."""
    config(node, "set", "source.blog", inline_table(fields | {"interval": interval}))


def upload(server: Garage, files: dict[str, str | bytes], prefix: str = "") -> None:
    """Writes files, and then the marker."""
    for key, content in (files | {MARKER: secrets.token_hex()}).items():
        server.put(prefix + key, content)


def source(node: Node) -> dict:
    """The source's status."""
    return next(iter(node.status().report.get("sources", [])), {})


def webhook(node: Node, *options: str) -> dict:
    """What `bramble source webhook` reports."""
    done = node.run_command("source", "webhook", "blog", *options, "--json", "--socket", node.socket_path, timeout=120)
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout)


def downloads(server: Garage) -> list[str]:
    """The objects that were read since the last call, sorted."""
    keys = sorted(set(server.proxy.keys("GET")))
    server.proxy.requests.clear()
    return keys
