"""`bramble update` as the owner uses it, on nodes with stand-in cards."""

import json
import shlex
import sys
from pathlib import Path

import pytest
from cluster_settings import config, run
from lab import FLOATING, Lab
from node import PROJECT, Node
from terminal import Terminal
from update_card import bundle, cards, write_bundle

sys.path.append(f"{PROJECT}/Tests/Manual")
from blocks import block  # noqa: E402
from pc import Pc  # noqa: E402

pytestmark = pytest.mark.update

# Seconds, many times what a rollout takes.
LONGEST = 400


def update(node: Node, *words: str) -> tuple[int, str]:
    """The exit status of `bramble update`, and its output on one line."""
    done = node.run_command("update", *words, "--config", node.config_path, timeout=LONGEST)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def status(node: Node) -> dict:
    return json.loads(update(node, "status", "--json")[1])


def wait_known(lab: Lab) -> None:
    """Waits until each node knows all systems."""
    lab.wait_settled()
    lab.wait_until(lambda: all("version" in each for node in lab.nodes for each in status(node)["nodes"]), "systems")


def shell_on(node: Node, folder: Path) -> Pc:
    """A terminal at which `bramble` talks to this node."""
    pc = Pc(node.lab, folder)
    command = shlex.join(node.command())
    pc.write("bin/bramble", f'#!/bin/sh\nexec {command} "$@" --config {node.config_path}\n').chmod(0o755)
    return pc


def test_the_manuals_commands_update_and_roll_back_through_a_restart_of_their_own_node(tmp_path):
    with Lab(2) as lab, cards(lab) as both:
        lab.start()
        wait_known(lab)
        node = lab.nodes[0]
        pc = shell_on(node, tmp_path)
        (tmp_path / "bramble.raucb").write_bytes(bundle("2.0"))

        output = pc.paste(block("update.md", "update bramble.raucb"))
        assert [card.confirmed_version for card in both] == ["2.0", "2.0"]
        for text in ("n1: installing", "n2: installing", "This node doesn't answer", "The update to 2.0 is done."):
            assert text in output
        assert "system       2.0\n" in run(node, "status").stdout
        rows = pc.paste(block("update.md", "update status")).splitlines()
        assert ["n2", "2.0", "1.0", "done"] in map(str.split, rows)

        output = pc.paste(block("update.md", "update rollback"))
        assert [card.confirmed_version for card in both] == ["1.0", "1.0"]
        assert "The rollback to 1.0 is done." in output and "Version 2.0 is blocked." in output
        code, output = update(node, str(tmp_path / "bramble.raucb"))
        assert code == 1 and "Version 2.0 is blocked." in output and "--retry" in output

        code, output = update(node, str(tmp_path / "bramble.raucb"), "--retry", "--no-wait", "--json")
        assert code == 0 and json.loads(output)["state"] == "running" and not json.loads(output)["blocked"]
        assert "The update to 2.0 was cancelled." in update(node, "cancel")[1]
        assert update(node, "status", "--wait")[0] == 1

        pc.paste(block("update.md", "update.from").replace("https://example.org", f"http://{FLOATING}"))
        assert "update.json" in config(lab.nodes[1], "get", "update.from")


def test_a_failed_update_ends_with_its_reason():
    with Lab(2) as lab, cards(lab) as both:
        lab.start()
        wait_known(lab)
        code, output = update(lab.nodes[0], write_bundle(lab.directory, "2.0", "root"), "--json")
        result = json.loads(output[: output.index(" bramble: ")])
        assert (code, result["ok"], result["state"]) == (1, False, "failed")
        assert result["message"] in result["error"] and "didn't come up" in result["message"]
        assert [each["version"] for each in result["blocked"]] == ["2.0"]
        assert [card.confirmed_version for card in both] == ["1.0", "1.0"]
        assert "the update to 2.0 has failed" in run(lab.nodes[1], "status").stdout


def test_a_single_pi_restarts_only_with_consent(single):
    with cards(single) as (card,):
        single.start()
        wait_known(single)
        node, path = card.node, write_bundle(single.directory, "2.0")

        def answer(text: str, *words: str) -> int:
            with Terminal(node.command("update", *words, "--config", node.config_path)) as terminal:
                single.wait_until(lambda: terminal.read() or "Continue anyway?" in terminal.output, "the question")
                assert "down" in terminal.output
                terminal.type(text + "\n")
                return terminal.wait(LONGEST)

        assert answer("", path) == 1
        code, output = update(node, path)
        assert code == 3 and "bramble update continue" in output
        assert status(node)["state"] == "asking" and not card.boots
        assert update(node, "continue")[0] == 0
        assert update(node, "status", "--wait")[0] == 0 and card.confirmed_version == "2.0"

        assert answer("n", "rollback") == 1
        assert not status(node)["blocked"] and card.boots == ["2.0"]
        assert answer("y", "rollback") == 0 and card.confirmed_version == "1.0"
        assert update(node, write_bundle(single.directory, "3.0"), "--yes")[0] == 0 and card.confirmed_version == "3.0"


@pytest.mark.short
def test_a_wrong_file_changes_nothing_and_says_what_it_is(single):
    with cards(single) as (card,):
        single.start()
        wait_known(single)
        Path(card.node.directory, "foreign.raucb").write_bytes(bundle("2.0", key=b"another key"))
        for argument, words in {
            "bramble_1.0_arm64.deb": "which apt installs",
            "bramble-1.0-arm64.img.xz": "for flashing a card",
            "missing.raucb": "No such file",
            "foreign.raucb": "signature",
        }.items():
            code, output = update(card.node, argument, "--yes", "--json")
            assert code == 1 and '"ok":false' in output and words in output
        code, output = update(card.node)
        assert code == 1 and "update.from" in output
        assert not card.sent("install")


@pytest.mark.short
def test_a_node_with_the_package_is_sent_to_apt(single):
    single.start()
    node = single.wait_formed()
    for words in ([write_bundle(single.directory, "2.0")], ["rollback"]):
        code, output = update(node, *words)
        assert code == 1 and "sudo apt upgrade" in output
    code, output = update(node, "status")
    assert code == 0 and "sudo apt upgrade" in output
    assert "update" not in node.status().report
