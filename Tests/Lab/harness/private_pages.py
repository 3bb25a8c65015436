"""Protects pages with a password."""

import subprocess

from node import BRAMBLE, Node, toml


def protect(node: Node, path: str, users: str) -> None:
    """Writes the node's settings with a private area more."""
    node.write_configuration(
        toml(node.configuration) + f'\n[[protect]]\npath = "{path}"\nusers = {users}\n'
    )


def hash_of(password: str) -> str:
    """What `bramble password` makes of it."""
    command = [BRAMBLE, "password", "--raw"]
    return subprocess.run(
        command, input=password, capture_output=True, text=True, check=True
    ).stdout.strip()
