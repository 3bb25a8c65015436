"""What a node knows and says of the others' service and releases."""

import pytest

from harness.releases import all_serve, page, publish
from lab import FLOATING, Lab
from namespace import firewall
from node import Node

RELEASES = 7374
# A node probes open ports once a minute, and warns after two failed probes. That takes up to 80 s.
PORT_WARNING_TIMEOUT = 240
SERVING, UNWELL, UNEVEN = 0, 1, 3


def command(node: Node, *arguments: str):
    """Runs a command that asks this node's daemon."""
    return node.run_command(*arguments, "--socket", node.socket_path, timeout=90)


def warnings(node: Node) -> str:
    return " ".join(node.status().report["warnings"])


def answers(lab: Lab, node: Node) -> bool:
    return lab.http("/.bramble/health", address=node.address).status == 200 and page(lab, node) != b""


@pytest.mark.parametrize("verdict", ["drop", "reject with tcp reset"])
def test_a_firewall_before_the_port_for_releases_is_named(formed, verdict):
    lab, leader = formed
    walled, other = lab.backups(leader)
    publish(leader, "old")
    all_serve(lab, "old")
    assert command(walled, "status").returncode == SERVING
    firewall(walled, f"tcp dport {RELEASES} {verdict}")
    warning = f"This node can't connect to TCP port {RELEASES} of"
    lab.wait_until(lambda: warning in warnings(walled), "it says so", PORT_WARNING_TIMEOUT)
    lab.wait_until(lambda: f"{walled.name} can't connect to TCP port {RELEASES} of any" in warnings(other), "so do others")
    assert answers(lab, walled), "what it has is current, so it goes on serving"
    lab.wait_until(lambda: walled.status().signal == "attention", "its lights say that it needs a person")
    assert command(walled, "status").returncode == UNEVEN
    checked = walled.run_command("check", "--config", walled.config_path, timeout=60)
    found = " ".join(checked.stdout.split())
    assert checked.returncode == 1 and f"✗ tcp port {RELEASES} of the others" in found, checked.stdout
    assert f"Open TCP port {RELEASES}" in found and leader.name in found and other.name in found
    publish(leader, "new")
    all_serve(lab, "new", leader, other)
    lab.wait_until(lambda: not answers(lab, walled), "with an old page it serves nothing")
    lab.wait_until(lambda: walled.status().signal == "cannot_serve", "its lights say so")
    for node in (leader, other):
        lab.wait_until(lambda node=node: f"{walled.name} isn't serving the site" in warnings(node), "the others name it")
        assert command(node, "status").returncode == UNEVEN
    assert f"{walled.name} isn&#39;t serving" in text(lab, other) or f"{walled.name} isn't serving" in text(lab, other)
    assert command(walled, "status").returncode == UNEVEN
    firewall(walled)
    all_serve(lab, "new")
    lab.wait_until(lambda: all(command(node, "status").returncode == SERVING for node in lab.nodes), "all is well again")


def text(lab: Lab, node: Node) -> str:
    """The page on which a node tells what is wrong."""
    return lab.http("/.bramble/", address=node.address).body.decode()


def test_a_node_is_taken_out_of_service_and_put_back_while_it_is_off(formed):
    lab, leader = formed
    off, other = lab.backups(leader)
    off.kill()
    lab.wait_until(lambda: leader.status().members[off.name] == "dead", "it is known to be dead")
    done = command(leader, "drain", off.name)
    assert done.returncode == 0, done
    assert f"When it comes back, it stays out of service until you run `bramble resume {off.name}`" in done.stdout
    lab.wait_until(lambda: "out of service" in command(other, "status").stdout, "the others show it")
    off.start()
    lab.wait_until(lambda: off.status().report["node"]["draining"], "it has heard of it")
    for node in (leader, other):
        node.kill()
    lab.stays_true(lambda: off not in lab.holders(), "it does not lead", seconds=3)
    leader.start()
    lab.wait_until(lambda: lab.holders() == [leader], "another one does")
    off.stop()
    lab.wait_until(lambda: leader.status().members[off.name] == "left", "it is known to have left")
    done = command(leader, "resume", off.name)
    assert done.returncode == 0 and "When it comes back, it's in service" in done.stdout, done
    off.start()
    lab.wait_until(lambda: off.status().states[FLOATING] == "backup", "it stands by")
    assert not off.status().report["node"]["draining"]


def test_no_old_page_comes_back_while_a_drained_node_has_the_new_one():
    with Lab(2) as lab:
        new, old = lab.nodes
        lab.start()
        lab.wait_settled()
        publish(new, "old")
        all_serve(lab, "old")
        old.stop()
        publish(new, "new")
        all_serve(lab, "new", new)
        assert command(new, "drain", "--yes").returncode == 0
        firewall(new, f"tcp dport {RELEASES} drop")
        old.start()
        lab.wait_until(lambda: f"bramble resume {new.name}" in warnings(old), "it says why nobody leads")
        assert command(old, "status").returncode == UNWELL
        lab.stays_true(lambda: not lab.holders() and page(lab, old) == b"", "nobody shows the old page", seconds=4)
        done = command(old, "rollback", "1")
        assert done.returncode == 0, done
        lab.wait_until(lambda: lab.holders() == [old] and lab.http("/").body == b"old", "but for who asks for it")
