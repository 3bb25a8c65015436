"""Makes an owner's certificate, and checks that the nodes serve it."""

import json
import os

from harness.certificates import make_certificate
from harness.commands import ask, shell
from lab import Lab
from node import Node

NAME = "www.example.org"


def new_certificate(lab: Lab, label: str, name: str = NAME) -> str:
    """Returns a new folder with cert.pem and key.pem."""
    folder = f"{lab.directory}/{label}"
    os.mkdir(folder)
    make_certificate(folder, name)
    return folder


def serves(node: Node, folder: str, name: str = NAME) -> bool:
    """Whether a client that trusts only this certificate gets an answer."""
    command = f"curl -sS --cacert {folder}/cert.pem --resolve {name}:443:{node.address} https://{name}/"
    return shell(node.lab, command).returncode == 0


def wait_served(lab: Lab, folder: str) -> None:
    """Waits until all nodes serve this certificate."""
    lab.wait_until(lambda: all(serves(node, folder) for node in lab.nodes), f"all serve {folder}")


def wait_source(lab: Lab, source: str) -> None:
    """Waits until all nodes report this source."""
    lab.wait_until(
        lambda: {json.loads(ask(node, "certificate", "--json").stdout)["source"] for node in lab.nodes} == {source},
        f"all certificates are from: {source}",
    )
