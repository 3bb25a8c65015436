"""A damaged file on a card is found while the node runs, and comes again from another node."""

import hashlib

import pytest
from harness.releases import page, run, write
from lab import Lab
from node import Node

CONTENT = bytes(range(256)) * 2000


def publish_large(lab: Lab, node: Node) -> str:
    """Publishes a site with a file that no node keeps in memory, and answers its folder."""
    folder = f"{lab.directory}/new"
    write(f"{folder}/index.html", "new")
    with open(f"{folder}/large.bin", "wb") as file:
        file.write(CONTENT)
    assert run(node, "publish", folder) == 0
    return folder


def damage(node: Node) -> str:
    """Changes a few bytes of it on a node's disk, and answers where."""
    digits = hashlib.sha256(CONTENT).hexdigest()
    path = f"{node.data_path}/store/objects/{digits[:2]}/{digits[2:]}"
    with open(path, "r+b") as file:
        file.seek(1000)
        file.write(b"damaged")
    return path


def is_whole(path: str) -> bool:
    """Whether the file is as it should be."""
    try:
        with open(path, "rb") as file:
            return file.read() == CONTENT
    except FileNotFoundError:
        return False


@pytest.mark.short
def test_a_damaged_file_comes_again_from_another_node(formed):
    lab, leader = formed
    publish_large(lab, leader)
    other = lab.backups(leader)[0]
    path = damage(other)
    lab.http("/large.bin", address=other.address)
    lab.wait_until(lambda: is_whole(path), "it is whole again")
    lab.wait_until(lambda: lab.http("/large.bin", address=other.address).body == CONTENT, "visitors get it")
    lab.wait_until(lambda: "is whole again" in other.log(), "it says so")
    assert "large.bin" in other.log()
    assert not any("damaged" in warning for warning in other.status().report["warnings"])


def test_a_damaged_file_that_nobody_else_has_is_reported_until_it_is_published_again(single):
    single.start()
    node = single.nodes[0]
    single.wait_until(lambda: page(single, node), "it serves a page")
    folder = publish_large(single, node)
    path = damage(node)
    single.http("/large.bin", address=node.address)

    def warnings() -> list[str]:
        return [warning for warning in node.status().report["warnings"] if "large.bin" in warning]

    single.wait_until(lambda: any("Publish your site again" in warning for warning in warnings()), "it says so")
    assert page(single, node) == b"new" and single.http("/large.bin", address=node.address).status == 500
    node.stop()
    node.start()
    single.wait_until(lambda: page(single, node) == b"new", "after a restart, it serves the rest as before")
    single.wait_until(lambda: any("Publish your site again" in warning for warning in warnings()), "it still says so")
    assert run(node, "publish", folder) == 0
    assert is_whole(path) and not warnings()


@pytest.mark.promise(11)
def test_a_lone_node_keeps_its_site_when_its_notes_are_damaged(single):
    single.start()
    node = single.nodes[0]
    single.wait_until(lambda: page(single, node), "it serves a page")
    publish_large(single, node)
    node.stop()
    with open(f"{node.data_path}/shared", "r+b") as file:
        file.seek(30)
        file.write(b"damaged")
    node.start()
    single.wait_until(lambda: page(single, node) == b"new", "it serves its site")
    write(f"{single.directory}/later/index.html", "later")
    assert run(node, "publish", f"{single.directory}/later") == 0 and page(single, node) == b"later"
    former = next(release for release in node.status().report["site"]["releases"] if release["files"] == 2)
    assert run(node, "rollback", former["release"][:8]) == 0
    single.wait_until(lambda: page(single, node) == b"new", "it can go back to it")
