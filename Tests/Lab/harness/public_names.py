"""Waits for the certificates that nodes order from an ACME server."""

from harness.clock import WITH_THE_TIME
from harness.issuer import Issuer
from lab import Lab
from node import Node

NAME = "www.example.org"


def start_one(node: Node, issuer: Issuer) -> None:
    node.start(through=WITH_THE_TIME, environment={"SSL_CERT_FILE": issuer.trusted})


def orders(issuer: Issuer) -> int:
    return issuer.log().count("Added order ")


def in_charge(*nodes: Node) -> Node:
    return min(nodes, key=lambda node: node.status().node_id)


def wait_shown(issuer: Issuer, node: Node, name: str) -> None:
    issuer.lab.wait_until(lambda: issuer.certificate(node.address, name), f"{node.name} shows {name}", timeout=120)


def wait_told(lab: Lab, node: Node, text: str) -> None:
    lab.wait_until(lambda: text in warnings(node), f"{node.name} tells people")


def warnings(node: Node) -> str:
    return " ".join(node.status().report["warnings"])
