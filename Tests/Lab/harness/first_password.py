"""Whether a browser may set a cluster's first admin password."""

from harness.dashboard import PASSWORD
from harness.dashboard_access import call, power_on, ready_call
from harness.pairing import one_cluster
from node import Node


def verdict(node: Node) -> str:
    """Whether a browser may set the password: "open", "has password" or the reason against it."""
    status = call(node, "GET", "/api/setup")[1]
    if status["has_password"]:
        return "has password"
    return "open" if status["can_set_first_password"] else status["reason"]


def wait_verdict(node: Node, expected: str) -> None:
    node.lab.wait_until(lambda: verdict(node) == expected, f"{node.name} says {expected}")


def claim(node: Node, password: str = PASSWORD) -> tuple[int, dict]:
    return ready_call(node, "POST", "/api/setup", body={"password": password})


def assert_closed(node: Node, reason: str, advice: str = "admin-password.txt") -> None:
    wait_verdict(node, reason)
    status, answer = claim(node)
    assert (status, answer["error"]["code"]) == (403, "setup_closed") and advice in answer["error"]["message"]


def gather(*nodes: Node, seconds_ago: int = 0) -> None:
    """Powers nodes on, and waits until they have paired."""
    for node in nodes:
        power_on(node, seconds_ago)
    nodes[0].lab.wait_until(lambda: one_cluster(nodes[0].lab, *nodes), "they have paired")
