"""A second network link for a node, which a test can cut."""

from namespace import ip
from node import Node


def add_link(node: Node, name: str = "eth1") -> None:
    """Gives a node a second cable whose other end is in its own namespace, too."""
    ip("link", "add", name, "type", "veth", "peer", "name", f"{name}far", inside=node.namespace)
    for end in (name, f"{name}far"):
        ip("link", "set", end, "up", inside=node.namespace)


def cut(node: Node, name: str = "eth1") -> None:
    """Takes the link of the second cable away."""
    ip("link", "set", f"{name}far", "down", inside=node.namespace)


def mend(node: Node, name: str = "eth1") -> None:
    """Gives it back."""
    ip("link", "set", f"{name}far", "up", inside=node.namespace)
