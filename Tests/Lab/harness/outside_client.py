"""Gives the lab's client an address outside the LAN."""

from lab import Lab
from namespace import ip

OUTSIDE, OUTSIDE6 = "203.0.113.9", "2001:db8:9::9"


def put_client_outside(lab: Lab) -> None:
    """Has the client talk to the first node from an address of the Internet, which is reached through the client."""
    node = lab.nodes[0]
    for address, route, way in (
        (f"{OUTSIDE}/32", "203.0.113.0/24", "10.77.0.200"),
        (f"{OUTSIDE6}/128", "2001:db8:9::/48", "fd77::200"),
    ):
        ip("address", "add", address, "dev", "eth0", *(["nodad"] if ":" in address else []), inside=lab.client)
        ip("route", "add", route, "via", way, inside=node.namespace)
    ip("route", "add", node.address, "dev", "eth0", "src", OUTSIDE, inside=lab.client)
    ip("route", "add", node.address6, "dev", "eth0", "src", OUTSIDE6, inside=lab.client)
