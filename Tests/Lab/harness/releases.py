"""Publishes a node's site folder, and checks what the nodes serve."""

import os

from lab import Lab
from node import PROJECT, Node

# What every new card serves.
WELCOME = os.path.join(PROJECT, "overlays/rootfs/usr/share/bramble/site")


def write(path: str, text: str) -> None:
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


def page(lab: Lab, node: Node) -> bytes:
    """What a node answers at its own address; nothing while it does not serve the site."""
    answer = lab.http("/", address=node.address)
    return answer.body if answer.status == 200 else b""


def publish(node: Node, text: str) -> None:
    write(f"{node.site_path}/index.html", text)
    node.reload()


def all_serve(lab: Lab, text: str, *nodes: Node) -> None:
    lab.wait_until(lambda: all(page(lab, node) == text.encode() for node in nodes or lab.nodes), f"all serve {text}")


def releases(node: Node) -> list[dict]:
    """The node's list of releases."""
    return node.status().report["site"].get("releases") or []


def run(node: Node, *arguments: str) -> int:
    """The exit status of a command for this node's daemon."""
    return node.run_command(*arguments, "--socket", node.socket_path).returncode
