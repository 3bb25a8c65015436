"""Certificates for public names: one node gets them from an issuer, and all nodes show them."""

import os

from harness.commands import shell
from harness.issuer import ADDRESS, DIRECTORY, Issuer
from harness.public_names import NAME, in_charge, orders, start_one, wait_shown, wait_told, warnings
from lab import FLOATING, Lab
from node import Node


def start(lab: Lab, issuer: Issuer, *names: str) -> None:
    """Starts all nodes, with these names and the time."""
    for node in lab.nodes:
        node.configuration["https"] = {"names": list(names), "issuer": DIRECTORY, "redirect": True}
        start_one(node, issuer)


def shared(node: Node) -> bytes:
    """What a node has on its disk of all that the nodes share."""
    try:
        with open(os.path.join(node.data_path, "shared"), "rb") as file:
            return file.read()
    except FileNotFoundError:
        return b""


def test_every_node_gets_the_certificate_and_answers_for_it(lab):
    # The issuer asks another node for each name, and refuses many a nonce that is good.
    issuer = Issuer(lab, PEBBLE_WFE_NONCEREJECT="30")
    names = {f"{node.name}.example.org": node for node in lab.nodes}
    for name, node in names.items():
        issuer.lead(name, node.address)
    start(lab, issuer, *names)
    for node in lab.nodes:
        for name in names:
            wait_shown(issuer, node, name)
    serials = {issuer.certificate(node.address, name) for node in lab.nodes for name in names}
    assert len(serials) == 1 and orders(issuer) == 1
    for node in lab.nodes:
        assert "certificate" not in warnings(node)
        hello = f"openssl s_client -connect {node.address}:443 -servername n1.example.org. </dev/null"
        assert "DNS:n1.example.org" in shell(lab, hello + " | openssl x509 -noout -text").stdout
        # For all other names, the cluster vouches itself.
        assert issuer.certificate(node.address, "bramble.local") is None
        assert issuer.fetch("-k", f"https://{node.address}/.bramble/health") is not None
        checked = node.run_command("check", "--config", node.config_path).stdout
        assert "certificate: n1.example.org, n2.example.org and n3.example.org, until" in " ".join(checked.split())


def test_another_node_finishes_what_a_dead_one_began(lab):
    issuer = Issuer(lab)
    issuer.lead(NAME, FLOATING)
    start(lab, issuer, NAME)
    lab.wait_until(lambda: all(node.status() for node in lab.nodes), "all have begun")
    first = in_charge(*lab.nodes)
    others = [node for node in lab.nodes if node is not first]
    lab.wait_until(lambda: all(b"acme order 0" in shared(node) for node in others), "all know the order")
    first.kill()
    assert issuer.certificate(others[0].address, NAME) is None
    for node in others:
        wait_shown(issuer, node, NAME)
    assert orders(issuer) == 1 and "There are now 2 accounts" not in issuer.log()
    start_one(first, issuer)
    wait_shown(issuer, first, NAME)
    assert orders(issuer) == 1


def test_a_certificate_is_renewed_and_people_hear_if_that_fails(single):
    node = single.nodes[0]
    issuer = Issuer(single, lifetime=60)
    issuer.lead(NAME, FLOATING)
    start(single, issuer, NAME)
    first = single.wait_until(lambda: issuer.certificate(FLOATING, NAME), "there is one")
    second = single.wait_until(
        lambda: (lambda found: found if found != first else None)(issuer.certificate(FLOATING, NAME)),
        "there is another",
        timeout=180,
    )
    assert second and orders(issuer) == 2
    issuer.stop()
    wait_told(single, node, "expires in 1 day and can't be renewed")
    assert node.log().count("There is no new certificate for") == 1


def test_a_name_that_leads_elsewhere_is_told_and_not_tried_again_at_once(lab):
    issuer = Issuer(lab)
    issuer.lead(NAME, ADDRESS)
    start(lab, issuer, NAME)
    text = "There is no certificate for www.example.org yet: 10.77.0.200:14000 can't reach this cluster by name"
    for node in lab.nodes:
        wait_told(lab, node, text)
        checked = node.run_command("check", "--config", node.config_path)
        assert "Port 80 must be reachable from the Internet" in " ".join(checked.stdout.split()), checked
    assert sum(node.log().count("There is no new certificate for") for node in lab.nodes) == 1
    first = in_charge(*lab.nodes)
    first.kill()
    rest = [node for node in lab.nodes if node is not first]
    lab.wait_until(lambda: all(len(node.status().alive) == 2 for node in rest), "the others know that it's gone")
    lab.stays_true(lambda: orders(issuer) == 1, "the next one doesn't begin anew", seconds=8)
    assert all(text in warnings(node) for node in rest)
