"""Several blank Pis that start together next to an existing cluster."""

from collections.abc import Iterator

import pytest
from harness.cluster_settings import config
from harness.commands import ask
from harness.dashboard import PORT, browser, expect, set_password
from harness.dashboard_access import call, new_cluster, power_on, sign_in
from harness.first_password import claim, gather, wait_verdict
from harness.pairing import KEYLESS, close, fingerprints, one_cluster, pairing
from harness.releases import publish
from lab import Lab
from node import Node


def asking(node: Node) -> set[str]:
    return {request["name"] for request in pairing(node)["asking"]}


def wait_asking(member: Node, *new: Node) -> None:
    """Waits until exactly these nodes ask, and each has heard the cluster."""
    names = {node.name for node in new}
    member.lab.wait_until(
        lambda: asking(member) == names and all("cluster_dashboard" in pairing(node) for node in new),
        f"those that ask are {sorted(names)}",
        timeout=45,
    )


@pytest.fixture
def neighbours() -> Iterator[Lab]:
    """A cluster of one with a password, and three blank nodes that have paired with each other."""
    with new_cluster(4) as lab:
        old, *new = lab.nodes
        gather(old)
        set_password(old)
        close(lab, old)
        gather(*new)
        wait_asking(old, *new)
        yield lab


def test_their_pages_link_to_the_dashboard_which_admits_them_in_a_row(neighbours):
    old, *new = neighbours.nodes
    target, key = f"http://{old.address}:{PORT}/#/nodes", fingerprints(neighbours, old)
    with browser(neighbours, new[0].address) as tab:
        tab.page.goto(f"http://{new[0].address}/")
        expect(tab.page.get_by_role("link", name="its dashboard")).to_have_attribute("href", target)
        tab.go()
        expect(tab.page.get_by_role("link", name="its dashboard")).to_have_attribute("href", target)
        expect(tab.main).to_contain_text(pairing(new[0])["fingerprint"])
        tab.check("signin-asking")
    token = sign_in(old)
    for request in pairing(old)["asking"]:
        assert call(old, "POST", "/api/pairing/admit", token, {"fingerprint": request["fingerprint"]})[0] == 200
    neighbours.wait_until(lambda: one_cluster(neighbours, *neighbours.nodes), "all are one cluster")
    assert fingerprints(neighbours) == key
    for node in neighbours.nodes:
        wait_asking(node)
        sign_in(node)


def test_only_those_whose_fingerprints_are_given_get_the_key(formed):
    lab, leader = formed
    old = list(lab.nodes)
    *mine, other = new = [lab.add_node(KEYLESS) for _ in range(3)]
    gather(*new)
    wait_asking(leader, *new)
    done = ask(leader, "admit", "0123-4567-89ab-cdef-0123", *(pairing(node)["fingerprint"] for node in mine))
    assert done.returncode == 1 and all(node.name in done.stdout for node in mine), done
    lab.wait_until(lambda: one_cluster(lab, *old, *mine), "two have joined")
    lab.stays_true(lambda: other.name not in leader.status().members, "the third is no member", seconds=5)
    assert fingerprints(lab, other) != fingerprints(lab, leader)
    wait_asking(leader, other)
    assert ask(leader, "admit", pairing(other)["fingerprint"]).returncode == 0
    lab.wait_until(lambda: one_cluster(lab, *lab.nodes), "the third has joined")
    lab.wait_until(lambda: not any(node.status().report["warnings"] for node in lab.nodes), "all is well", timeout=90)


def test_they_still_ask_after_their_window_and_a_power_cut(neighbours):
    old, *new = neighbours.nodes
    neighbours.wait_until(lambda: {pairing(node)["standing"] for node in new} == {"closed"}, "it ends", timeout=240)
    for node in neighbours.nodes:
        node.kill()
    power_on(old)
    gather(*new)
    wait_asking(old, *new)
    assert ask(old, "admit", *(pairing(node)["fingerprint"] for node in new)).returncode == 0
    neighbours.wait_until(lambda: one_cluster(neighbours, *neighbours.nodes), "all are one cluster")


@pytest.mark.parametrize("use", ["password", "site", "setting", "close"])
def test_a_second_cluster_that_is_in_use_stops_asking(neighbours, use):
    old, *new = neighbours.nodes
    if use == "password":
        wait_verdict(new[0], "open")
        assert claim(new[0])[0] == 200
    elif use == "site":
        publish(new[0], "mine")
    elif use == "setting":
        config(new[0], "set", "site.listings", "true")
    else:
        close(neighbours, new[0])
    wait_asking(old)
    ask(old, "admit", *(pairing(node)["fingerprint"] for node in new))
    neighbours.stays_true(lambda: one_cluster(neighbours, *new) and not asking(old), "it stays as it is", seconds=3)
    assert len(fingerprints(neighbours)) == 2
