"""Which nodes answer at a shared floating address."""

import collections
from collections.abc import Iterable

from harness.waiting import wait_for
from lab import FLOATING, Lab
from node import Node

# The lab has one client, whose connections would all get to one node.
SHARED = {
    "floating": {"share_by": "connection"},
    "http": {"drain_timeout": "60s", "answer_timeout": "300s"},
}


def answering(lab: Lab, address: str = FLOATING, count: int = 60) -> collections.Counter:
    """How many of so many connections each node answers."""
    return collections.Counter(lab.http("/", address=address).served_by for _ in range(count))


def wait_answering(lab: Lab, nodes: Iterable[Node], address: str = FLOATING) -> None:
    """Waits until just these nodes answer. On a busy machine, one may be taken for silent and left out for a second."""
    names = {node.name for node in nodes}
    lab.wait_until(lambda: set(answering(lab, address)) == names, f"{sorted(names)} answer at {address}")


def takers(node: Node) -> list[str]:
    """The names of the nodes that new connections go to, by a node's own account."""
    sharing = node.status().report.get("sharing") or {"nodes": []}
    return sorted(entry["name"] for entry in sharing["nodes"] if entry["share"] > 0)


def wait_shared(lab: Lab, *nodes: Node) -> Node:
    """Waits until these nodes, or all, answer together, and each knows it. Answers the one that holds the address."""
    nodes = nodes or tuple(lab.nodes)
    names = sorted(node.name for node in nodes)
    lab.wait_until(lambda: all(takers(node) == names for node in nodes), f"{', '.join(names)} answer together")
    return wait_for(lab, lambda: next(iter(lab.holders()), None), "one holds the address")
