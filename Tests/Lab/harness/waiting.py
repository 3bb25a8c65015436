"""Variants of `Lab.wait_until`."""

import functools
from collections.abc import Callable, Iterable
from typing import TypeVar

from lab import Lab
from node import Node

Found = TypeVar("Found")


def wait_for(lab: Lab, find: Callable[[], Found | None], what: str, timeout: float = 60) -> Found:
    """Waits until `find` returns a true value, and returns it."""
    found = lab.wait_until(find, what, timeout)
    assert found is not None
    return found


def wait_each(nodes: Iterable[Node], predicate: Callable[[Node], object], what: str) -> None:
    """Waits for one node after the other, until the predicate is true for it."""
    for node in nodes:
        node.lab.wait_until(functools.partial(predicate, node), f"{node.name} {what}")
