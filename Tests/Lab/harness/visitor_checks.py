"""Reads the results of the cluster's own visits from the status."""

from lab import Lab
from node import Node

# Longer than a round with its retry.
ROUND = 14


def problems(node: Node) -> list[tuple[str, str]]:
    """The code and subject of each condition above advice."""
    conditions = node.status().report["conditions"]
    return [(each["code"], each["subject"]) for each in conditions if each["severity"] != "advice"]


def wait_problems(lab: Lab, *expected: tuple[str, str]) -> None:
    """Waits until all nodes have these problems and no others."""
    lab.wait_until(lambda: all(problems(node) == list(expected) for node in lab.nodes), f"all report {expected}", 90)


def wait_address(lab: Lab, name: str, state: str) -> None:
    """Waits until all nodes show an address in this state."""

    def shows(node: Node) -> bool:
        return (name, state) in [(each["name"], each["state"]) for each in node.status().report.get("addresses", [])]

    lab.wait_until(lambda: all(map(shows, lab.nodes)), f"all say that {name} is: {state}", 90)


def stays_green(lab: Lab, seconds: float = ROUND) -> None:
    """Checks that no node reports a problem."""
    wait_problems(lab)
    lab.stays_true(lambda: not any(map(problems, lab.nodes)), "no node reports a problem", seconds)
