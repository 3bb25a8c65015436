"""What earlier versions have left on a node's disk is there for this one."""

import os
import shutil

from harness.old_store import write, write_store
from lab import Lab
from node import Node


def page(node: Node) -> bytes:
    return node.lab.http("/", address=node.address).body


def test_releases_of_a_time_before_nodes_shared_theirs_can_be_gone_back_to():
    with Lab(1) as lab:
        node, = lab.nodes
        write(f"{node.data_path}/identity", b"node 000102030405060708090a0b0c0d0e0f\nboot 7\n")
        old, new = write_store(
            f"{node.data_path}/store", {"index.html": b"old", "css/site.css": b"p {}"}, {"index.html": b"new", "css/site.css": b"p {}"})
        shutil.rmtree(node.site_path)
        os.mkdir(node.site_path)
        node.start()
        lab.wait_until(lambda: page(node) == b"new", "it serves what it served last")
        assert node.status().node_id == "000102030405060708090a0b0c0d0e0f"

        def listed() -> set[str]:
            return {release["release"] for release in node.status().report["site"].get("releases") or []}

        lab.wait_until(lambda: listed() == {old, new}, "both are on the list")
        # None of them has a number, so which one comes before is a person's to say.
        refused = node.run_command("rollback", "--socket", node.socket_path)
        assert refused.returncode == 1 and any(release[:8] in refused.stderr for release in (old, new)), refused.stderr
        for release, text in ((old, b"old"), (new, b"new"), (old, b"old")):
            done = node.run_command("rollback", release[:8], "--socket", node.socket_path)
            assert done.returncode == 0, done.stdout + done.stderr
            assert page(node) == text
        # And they stay there.
        node.stop()
        node.start()
        lab.wait_until(lambda: page(node) == b"old", "it serves what it served last")
        assert listed() == {old, new}


def test_who_was_out_of_service_under_an_earlier_version_stays_so_until_a_person_speaks():
    with Lab(1) as lab:
        node = lab.nodes[0]
        write(f"{node.data_path}/draining", b"This node is out of service until you run `bramble resume`.\n")
        node.start()
        lab.wait_until(lambda: node.status().signal == "draining", "it is out of service")
        assert node.run_command("resume", "--socket", node.socket_path).returncode == 0
        node.stop()
        node.start()
        lab.wait_formed()
        assert not node.status().report["node"]["draining"]
