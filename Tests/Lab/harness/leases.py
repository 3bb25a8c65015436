"""A floating address that is leased from a DHCP server."""

from harness.waiting import wait_for
from lab import Lab
from node import Node


def unconfigured(nodes: int) -> Lab:
    """A lab whose nodes are told nothing of floating addresses."""
    lab = Lab(nodes)
    for node in lab.nodes:
        del node.configuration["floating"]["addresses"]
    return lab


def lease(node: Node) -> dict:
    """What a node says of the lease."""
    return node.status().report["lease"]


def leased(lab: Lab, *nodes: Node) -> str | None:
    """The address that all of these nodes, or all, know, that one of them has, and that the page is served at."""
    nodes = nodes or tuple(lab.nodes)
    reports = [lease(node) for node in nodes]
    if any(report["state"] != "leased" for report in reports) or len({report["address"] for report in reports}) != 1:
        return None
    address = reports[0]["address"]
    holders = lab.holders(address)
    if len(holders) != 1 or holders[0] not in nodes:
        return None
    return address if lab.is_served_through(holders[0], address) else None


def wait_leased(lab: Lab, *nodes: Node) -> str:
    return wait_for(lab, lambda: leased(lab, *nodes), "the nodes have an address from the server, and serve there")
