"""Puts a node's data folder on a small tmpfs."""

import os

from node import Node


def on_a_disk_of(node: Node, size: str, filled: str = "0") -> tuple[str, ...]:
    """Runs the daemon with its data on a disk of its own, which no other process sees and which goes with it."""
    os.makedirs(node.data_path, exist_ok=True)
    script = f'mount -t tmpfs -o size={size},mode=755 tmpfs "$0"'
    script += f' && head -c {filled} /dev/zero > "$0/filler" && exec "$@"'
    return ("unshare", "--mount", "--propagation", "private", "sh", "-c", script, node.data_path)


def start_on_small_disk(node: Node, megabytes: int) -> None:
    """Starts a node whose data is on a disk of this size, which is there as long as the daemon runs."""
    os.makedirs(node.data_path, exist_ok=True)
    script = f'mount -t tmpfs -o size={megabytes}m tmpfs "{node.data_path}" && exec "$@"'
    node.start(through=("unshare", "--mount", "--propagation", "private", "sh", "-c", script, "sh"))
