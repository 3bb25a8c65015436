"""Finds the node that has a floating address, and moves the address."""

import json
import subprocess

from harness.commands import command
from harness.waiting import wait_for
from lab import FLOATING, Lab
from namespace import ip
from node import Node

FLOATING6 = "fd77::250"
RATE = 150  # new connections a second. A debug build manages about 650 on a core, and tests share the cores
VIRTUAL_MAC = "00:00:5e:00:01:33"


def rules(node: Node, table: str = "netdev bramble-7373") -> str:
    """What the packet filter of a node has now in one of Bramble's tables: in that for moves, if not named."""
    done = subprocess.run(
        ["nsenter", f"--net=/run/netns/{node.namespace}", "--", "nft", "--stateless", "list", "table", *table.split()],
        capture_output=True, text=True, check=False)
    return done.stdout


def active(lab: Lab, address: str = FLOATING) -> Node | None:
    """The node that is Active for an address, by its own account: a former holder may still have it."""
    found = [node for node in lab.nodes if node.running and node.status().states.get(address) == "active"]
    return found[0] if len(found) == 1 else None


def moved(lab: Lab, before: Node, address: str = FLOATING) -> Node:
    """Waits until another node is Active, and answers it."""
    def other() -> Node | None:
        now = active(lab, address)
        return now if now and now is not before else None

    return wait_for(lab, other, f"another node is Active for {address}")


def resign(lab: Lab, node: Node, address: str = FLOATING) -> Node:
    """Has a node give up the address, and answers who has it then."""
    done = command(node, "resign")
    assert done.returncode == 0, done.stderr
    return moved(lab, node, address)


def neighbour(lab: Lab, address: str = FLOATING) -> str:
    """The MAC address by which the client knows an address."""
    entries = json.loads(ip("-j", "neighbour", "show", address, inside=lab.client) or "[]")
    return entries[0].get("lladdr", "") if entries else ""
