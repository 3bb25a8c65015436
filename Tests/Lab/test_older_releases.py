"""Older releases are on every node, as far as there is room: each can be gone back to, whoever published it."""

import os

import pytest
from harness.releases import WELCOME, all_serve, page, publish, releases, run, write
from harness.small_disks import start_on_small_disk
from lab import Lab
from node import Node


def entry(node: Node, number: int) -> dict:
    """What a node says of a release."""
    return next((release for release in releases(node) if release.get("number") == number), {})


def free_megabytes(node: Node) -> float:
    """The free space on the disk of `start_on_small_disk`."""
    disk = os.statvfs(f"/proc/{node.pid}/root{node.data_path}")
    return disk.f_bavail * disk.f_frsize / 2**20


def folder(lab: Lab, name: str, megabytes: int) -> str:
    """A site that shares nothing with others."""
    write(f"{lab.directory}/{name}/index.html", name)
    with open(f"{lab.directory}/{name}/large.bin", "wb") as file:
        file.write(os.urandom(megabytes << 20))
    return f"{lab.directory}/{name}"


@pytest.mark.promise(3)
def test_a_new_card_gets_older_releases_and_they_outlive_their_publisher():
    with Lab(2, site=WELCOME) as lab:
        lab.start()
        lab.wait_formed()
        publisher = lab.nodes[0]
        for text in ("first", "second", "third"):
            publish(publisher, text)
            all_serve(lab, text)
        card = lab.add_node(site=WELCOME)
        card.start()
        lab.wait_until(
            lambda: all(card.name in entry(publisher, number).get("nodes", []) for number in (1, 2, 3)), "it has all")
        for gone in lab.nodes[:2]:
            gone.kill()
            gone.reachable = False
        assert run(card, "rollback", "1", "--no-wait") == 0
        all_serve(lab, "first", card)


def test_on_a_small_disk_old_releases_give_way_to_new_ones():
    with Lab(2, site=WELCOME) as lab:
        large, small = lab.nodes
        large.start()
        start_on_small_disk(small, 24)
        lab.wait_formed()
        for name in ("one", "two", "three"):
            assert run(large, "publish", folder(lab, name, 6)) == 0
            all_serve(lab, name)
        lab.wait_until(lambda: entry(large, 1).get("full") == [small.name], "it says that there is no room for the first")
        assert entry(large, 1)["nodes"] == [large.name]
        assert small.name in entry(large, 2)["nodes"] and small.name in entry(large, 3)["nodes"]
        # It fits only if the second goes, too.
        assert run(large, "publish", folder(lab, "four", 14)) == 0
        all_serve(lab, "four")


def test_a_full_disk_refuses_a_new_site_and_says_what_to_remove():
    with Lab(1, site=WELCOME) as lab:
        node = lab.nodes[0]
        start_on_small_disk(node, 40)
        lab.wait_until(lambda: page(lab, node), "it serves a page")
        for name, megabytes in (("one", 8), ("marker", 4), ("two", 8)):
            assert run(node, "publish", folder(lab, name, megabytes)) == 0
        # A garbage collection follows each change. If it ran during the next import, it would make room for it.
        assert run(node, "releases", "remove", "2") == 0
        lab.wait_until(lambda: free_megabytes(node) > 22, "the garbage collection has run")
        large = folder(lab, "three", 25)
        refused = node.run_command("publish", large, "--socket", node.socket_path)
        assert refused.returncode == 1 and "run `bramble releases remove 1`." in refused.stderr, refused.stderr
        assert page(lab, node) == b"two"
        assert run(node, "releases", "remove", "1") == 0
        lab.wait_until(lambda: run(node, "publish", large) == 0, "then it fits")
        assert page(lab, node) == b"three"
