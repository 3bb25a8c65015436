"""The card's network setup on a node of the lab."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

from meddlers import Meddler
from node import PROJECT, Node

CARD = Path(PROJECT, "overlays/rootfs/usr/lib")


@contextlib.contextmanager
def networkd(node: Node) -> Iterator[Meddler]:
    """Runs systemd-networkd with the card's files. They match by name here, because the interfaces are virtual."""
    files = {}
    for path in CARD.glob("systemd/network/*.network"):
        text = path.read_text().replace("Kind=!*", "")
        files[f"networkd/{path.name}"] = text.replace("Type=ether", "Name=eth0").replace("Type=wlan", "Name=wlan0")
    with Meddler(node, "networkd", files) as system:
        system.start_bus()
        system.start("/lib/systemd/systemd-networkd")
        yield system
