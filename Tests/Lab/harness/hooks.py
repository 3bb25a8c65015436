"""Hook scripts that record their calls."""

import os

from node import Node

SCRIPT = """#!/bin/sh
echo "$BRAMBLE_STATE $BRAMBLE_ADDRESS $BRAMBLE_NODE $1 $(id -u)" >>"$0.out"
echo "said by $1"
"""


def write_hook(node: Node, name: str = "hook", body: str = SCRIPT, mode: int = 0o755) -> str:
    """Puts a program beside a node's configuration."""
    path = os.path.join(node.directory, name)
    with open(path, "w", encoding="utf-8") as file:
        file.write(body)
    os.chmod(path, mode)
    return path


def heard(node: Node, name: str = "hook") -> list[str]:
    """What a node's hook has written, a line for each run."""
    try:
        with open(os.path.join(node.directory, name + ".out"), encoding="utf-8") as file:
            return file.read().splitlines()
    except FileNotFoundError:
        return []
