"""Nodes that start without a key, and the state of their pairing."""

from harness.commands import ask
from lab import Lab
from node import Node

KEYLESS = {"cluster": {"key": None}}


def pairing(node: Node) -> dict:
    return node.status().report["pairing"]


def fingerprints(lab: Lab, *nodes: Node) -> set[str]:
    """The cluster keys that nodes have."""
    return {node.status().report["cluster"]["key_fingerprint"] for node in nodes or lab.nodes}


def one_cluster(lab: Lab, *nodes: Node) -> bool:
    names = sorted(node.name for node in nodes)
    return len(fingerprints(lab, *nodes)) == 1 and all(node.status().alive == names for node in nodes)


def close(lab: Lab, *nodes: Node) -> None:
    for node in nodes:
        done = ask(node, "pair", "close")
        assert done.returncode == 0, done.stderr
