"""Who sees what a node tells of its cluster: its own network does, the rest of the world sees the site.

The client has an address of the Internet beside its own, and talks from it to the node's own addresses; to the floating one
it talks from the lab's network. So one client is both.
"""

import json
import os
import subprocess

import pytest

from harness.outside_client import put_client_outside
from lab import FLOATING, Lab
from namespace import ip
from sample import SITE

CLOSED = ("/.bramble/", "/.bramble", "/.bramble/api/status", "/.bramble/metrics", "//.bramble/api/status")


@pytest.fixture(scope="module")
def lab():
    with Lab(1) as lab:
        put_client_outside(lab)
        lab.start()
        lab.wait_formed()
        yield lab


def status(lab: Lab, address: str, path: str = "/.bramble/api/status", **headers: str) -> int:
    return lab.http(path, address=address, headers=headers).status


@pytest.mark.short
def test_the_world_sees_the_site_and_the_network_the_cluster(lab):
    node = lab.nodes[0]
    for address in (node.address, node.address6):
        answers = {path: lab.http(path, address=address) for path in CLOSED}
        assert {answer.status for answer in answers.values()} == {403}, answers
        for answer in answers.values():
            assert b"show_status_to" in answer.body and answer.headers["cache-control"] == "no-store"
            assert b"10.77" not in answer.body and b"n1" not in answer.body
        assert status(lab, address, "/") == 200
        assert lab.http("/.bramble/health", address=address).body == b"serving\n"
        assert status(lab, address, "/.bramble/leader") == 200
    assert [status(lab, FLOATING, path) for path in CLOSED] == [200, 301, 200, 200, 200]


def test_who_comes_through_a_proxy_is_no_insider(lab):
    for name in ("Forwarded", "X-Forwarded-For", "CF-Connecting-IP", "Via"):
        assert status(lab, FLOATING, **{name: "10.77.0.200"}) == 403, name
    assert status(lab, FLOATING, "/", Via="1.1 a") == 200


def test_the_networks_of_the_interfaces_count_as_they_are_now(lab):
    node = lab.nodes[0]
    address = "2001:db8:9::11/64"
    ip("address", "add", address, "dev", "eth0", "nodad", inside=node.namespace)
    lab.wait_until(lambda: status(lab, node.address6) == 200, "the node's prefix is its network")
    assert status(lab, node.address) == 403
    ip("address", "del", address, "dev", "eth0", inside=node.namespace)
    lab.wait_until(lambda: status(lab, node.address6) == 403, "the prefix is gone")


def test_a_reload_opens_and_closes(lab):
    node = lab.nodes[0]
    for value, seen in ((["203.0.113.0/24"], (200, 403, 200)), ("everyone", (200, 200, 200)), ("nobody", (403, 403, 403)),
                        (None, (403, 403, 200))):
        node.configuration["http"] = {} if value is None else {"show_status_to": value}
        node.write_configuration()
        node.reload()
        lab.wait_until(lambda seen=seen: tuple(status(lab, address) for address in (node.address, node.address6, FLOATING)) == seen,
                       f"show_status_to = {value}")


def shown(lab: Lab, address: str) -> dict:
    """What the first page shows that comes with the package."""
    command = ["nsenter", f"--net=/run/netns/{lab.client}", "--", "node", os.path.join(os.path.dirname(__file__), "page.mjs"),
               os.path.join(SITE, "live.js"), f"http://{address}"]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def test_the_first_page_makes_sense_to_both(lab):
    node = lab.nodes[0]
    inside, outside = shown(lab, FLOATING), shown(lab, node.address)
    assert inside["showsNodes"] and inside["members"] == ["n1"] and "1 of 1" in inside["summary"], inside
    assert not outside["showsNodes"] and outside["members"] == [] and "another" in outside["summary"], outside
    assert inside["servedBy"] == outside["servedBy"] == "n1"
    assert inside["failed"] == outside["failed"] == 0


def test_a_node_that_cannot_start_tells_its_network_why():
    with Lab(1, {"cluster": {"key": None, "pairing": False}}) as lab:
        node = lab.nodes[0]
        put_client_outside(lab)
        node.start()
        outside = lab.wait_until(lambda: lab.http("/", address=node.address), "it serves a page")
        assert outside.status == 503 and b"isn't available right now" in outside.body
        assert lab.http("/.bramble/health", address=node.address).body == b"not serving\n"
        assert status(lab, node.address) == 403
        assert b"key" not in outside.body and b"toml" not in outside.body
        # It has no floating address: the client comes back into the network.
        ip("route", "del", node.address, "dev", "eth0", inside=lab.client)
        inside = lab.http("/", address=node.address)
        assert inside.status == 503 and b"no cluster key" in inside.body
        assert b"no cluster key" in lab.http("/.bramble/health", address=node.address).body
