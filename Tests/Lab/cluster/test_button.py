"""The button on a Pi: presses admit a new node, and a hold switches off."""

import glob
import json
import time
from contextlib import suppress
from pathlib import Path

import pytest
from harness.button import Button
from harness.cluster_settings import no_request_fails
from harness.commands import ask
from harness.pairing import KEYLESS, close, fingerprints, one_cluster, pairing
from harness.system_helper import Helper
from lab import Lab
from node import Node


def events(node: Node) -> str:
    return "\n".join(event["text"] for event in json.loads(ask(node, "events", "--json").stdout)["events"])


def start(lab: Lab, *buttons: Button) -> None:
    for button in buttons:
        button.node.start()
    for button in buttons:
        button.wait_ready()
        lab.wait_until(button.node.status, "it runs")


def add_lone_node(lab: Lab) -> Node:
    """A node without a key that is cut off, so that it finds no other while it pairs."""
    node = lab.add_node(KEYLESS)
    lab.blackhole(node)
    return node


def shows(node: Node, signal: str) -> None:
    node.lab.wait_until(lambda: node.status().signal == signal, f"{node.name} shows {signal}")


def has_button_thread(node: Node) -> bool:
    for path in glob.glob(f"/proc/{node.pid}/task/*/comm"):
        with suppress(OSError):
            if Path(path).read_text(encoding="ascii") == "bramble-button\n":
                return True
    return False


@pytest.mark.parametrize("is_member_first", [True, False])
@pytest.mark.short
def test_two_presses_admit_a_new_node(single, is_member_first):
    lab = single
    member, new = lab.nodes[0], lab.add_node(KEYLESS)
    with Button(member) as on_member, Button(new) as on_new:
        start(lab, on_member, on_new)
        lab.wait_until(lambda: pairing(member)["asking"], "it asks")
        first, second = (on_member, on_new) if is_member_first else (on_new, on_member)
        first.press()
        shows(first.node, "button_pressed")
        lab.stays_true(lambda: len(fingerprints(lab)) == 2, "one press isn't enough", seconds=2)
        second.press()
        lab.wait_until(lambda: one_cluster(lab, member, new), "it is a member")
        text = f"The button of {member.name} has let in {new.name} ({pairing(new)['fingerprint']})."
        lab.wait_until(lambda: text in events(new), "it is an event")
        lab.wait_until(lambda: {node.status().signal for node in lab.nodes} == {"leader", "member"}, "all is well")
        assert member.stop() == 0


def test_nobody_is_admitted_while_several_ask(single):
    lab = single
    member, new, other = lab.nodes[0], lab.add_node(KEYLESS), add_lone_node(lab)
    with Button(member) as on_member, Button(new) as on_new:
        other.start()
        start(lab, on_member, on_new)
        lab.wait_until(other.status, "it runs")
        close(lab, other)
        lab.unblackhole(other)
        lab.wait_until(lambda: len(pairing(member)["asking"]) == 2, "both ask")
        on_new.press()
        shows(new, "button_pressed")
        on_member.press()
        lab.wait_until(lambda: "several nodes ask to join" in events(member), "it says why not")
        lab.stays_true(lambda: len(fingerprints(lab)) == 3, "nobody gets the key", seconds=2)


def test_of_two_lone_nodes_with_sites_the_older_admits_and_equals_refuse():
    with Lab(0) as lab:
        old, equal, young = (add_lone_node(lab) for _ in range(3))
        with Button(old) as on_old, Button(equal) as on_equal, Button(young) as on_young:
            start(lab, on_old, on_equal)
            close(lab, old, equal)
            for node in (old, equal):
                lab.unblackhole(node)
                # Either may get the floating address, so each is asked at its own.
                lab.wait_until(lambda node=node: lab.http("/", address=node.address).status == 200, "it has a site")
            lab.wait_until(lambda: pairing(old)["asking"] and pairing(equal)["asking"], "each asks the other")
            on_old.press()
            on_equal.press()
            lab.wait_until(lambda: "both Pis are alone" in old.log() + equal.log(), "one says why not")
            assert len(fingerprints(lab, old, equal)) == 2
            key = fingerprints(lab, old)
            equal.stop()
            old.stop()
            old.start()
            lab.unblackhole(young)
            start(lab, on_young)
            lab.wait_until(lambda: old.log().count("the button is ready") == 2 and pairing(old)["asking"], "it asks")
            on_young.press()
            on_old.press()
            lab.wait_until(lambda: one_cluster(lab, old, young), "they are a cluster")
            assert fingerprints(lab, young) == key


def test_a_hold_switches_the_leader_off_without_a_failed_request():
    with Lab(2) as lab:
        leader, other = lab.nodes
        with Button(leader) as button, Helper(leader) as helper:
            helper.start_node()
            lab.wait_formed(leader)
            other.start()
            assert lab.wait_settled() == leader
            button.wait_ready()
            with no_request_fails(lab, 50):
                button.set(True)
                shows(leader, "button_held")
                assert not helper.commands
                button.set(False)
                assert leader.process.wait(60) == 0
            assert helper.commands == ["poweroff"]
            assert f"The button of {leader.name} was held to switch it off." in events(other)
            assert lab.holders() == [other]


def test_a_button_that_is_down_at_the_start_or_read_late_switches_nothing_off(single):
    (node,) = single.nodes
    with Button(node) as button, Helper(node) as helper:
        button.set(True)
        helper.start_node()
        button.wait_ready()
        time.sleep(3.5)
        button.set(False)
        single.wait_formed()
        node.hang()
        button.press()
        time.sleep(3.5)
        node.resume()
        shows(node, "button_pressed")
        assert "was held" not in node.log() and not helper.commands


def test_a_button_that_appears_late_is_used_and_a_hold_that_cannot_work_says_why(single):
    (node,) = single.nodes
    button = Button(node)
    node.start()
    single.wait_formed()
    assert not has_button_thread(node) and "button" not in node.log().replace(node.directory, "")
    with button:
        button.wait_ready()
        single.wait_until(lambda: has_button_thread(node), "a thread reads it")
        button.set(True)
        shows(node, "button_held")
        button.set(False)
        single.wait_until(lambda: "had no effect" in events(node) and "has no helper" in events(node), "it says why")
    single.wait_until(lambda: "the button doesn't work" in node.log() and not has_button_thread(node), "it is gone")
    assert single.http("/").status == 200
