"""Replies claim all nodes only if none is missing, also after everything was off."""

import subprocess
from pathlib import Path

from harness.cluster_settings import make_blank, wait_well
from harness.commands import ask
from harness.dashboard import PASSWORD
from harness.dashboard_access import call, sign_in
from harness.releases import write
from node import Node


def output(node: Node, *words: str) -> str:
    command = node.command(*words, "--socket", node.socket_path)
    done = subprocess.run(command, input=PASSWORD, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, done
    return done.stdout + done.stderr


def wait_stored(node: Node, text: str, count: int = 1) -> None:
    """The timeout is shorter than the interval between routine writes of the peers."""
    file = Path(node.data_path) / "peers"
    node.lab.wait_until(lambda: file.exists() and file.read_text().count(text) == count, "it is stored", timeout=30)


def start_serving(node: Node) -> None:
    node.start()
    node.lab.wait_until(lambda: node.lab.http("/", node.address).status == 200, f"{node.name} serves")


def test_after_a_power_cut_replies_name_the_nodes_that_have_not_started(lab):
    first, *off = lab.nodes
    first.start()
    for node in off:
        node.start()
        wait_stored(first, f" {node.name}\n")
    for node in lab.nodes:
        node.kill()
    start_serving(first)
    assert first.stop() == 0
    start_serving(first)

    one, two = (f"{lab.directory}/{name}" for name in ("one", "two"))
    for folder in (one, two):
        write(f"{folder}/index.html", folder)
    blog = ("--site", "blog.example.org")
    commands = [
        ("password", "--admin"), ("token", "new", "--name", "ci"), ("token", "revoke", "ci"),
        ("config", "set", "site.listings", "true"), ("publish", one), ("publish", two), ("rollback",),
        ("publish", one, *blog), ("publish", one, *blog), ("publish", two, *blog), ("rollback", *blog),
        ("sites", "remove", blog[1]), ("key", "rotate"), ("traffic",),
    ]
    replies = [output(first, *words) for words in commands]
    change = {"current_password": PASSWORD, "password": "another password"}
    replies.append(call(first, "PUT", "/api/passwords/admin", sign_in(first), change)[1]["message"])
    for reply in replies:
        assert all(node.name in reply for node in off), reply
        assert not any(claim in reply for claim in ("on every node.", "on every node\n", " all nodes")), reply
    assert "When it comes back" in output(first, "drain", off[0].name)

    for node in off:
        output(first, "forget", node.name)
    wait_stored(first, "forgotten", count=2)
    first.kill()
    start_serving(first)
    assert "set on every node" in output(first, "password", "--admin")


def test_a_stopped_node_is_named_until_any_node_forgets_it(formed):
    lab, _ = formed
    first, second, gone = lab.nodes
    assert gone.stop() == 0
    write(f"{lab.directory}/new/index.html", "new")
    assert f"Not yet on {gone.name}" in output(first, "publish", f"{lab.directory}/new")
    assert (first.stop(), second.stop()) == (0, 0)
    lab.start(first, second)
    lab.wait_until(lambda: first.status().alive == [first.name, second.name], "two are back")
    assert gone.name in output(second, "password", "--admin")
    assert ask(first, "forget", gone.name).returncode == 0
    lab.wait_until(lambda: "on every node" in output(second, "password", "--admin"), "the other has forgotten it, too")


def test_a_card_that_was_replaced_while_all_were_off_is_not_missed(formed):
    lab, first = formed
    replaced = lab.backups(first)[0]
    wait_stored(first, f" {replaced.name}\n")
    for node in lab.nodes:
        node.kill()
    make_blank(replaced)
    for node in lab.nodes:
        node.start()
    wait_well(lab)
    assert len(first.status().report["cluster"]["members"]) == len(lab.nodes)
