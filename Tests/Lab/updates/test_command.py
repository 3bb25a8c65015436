"""`bramble update` as the owner uses it, on nodes with stand-in cards."""

import json
import shlex
import sys
from pathlib import Path

import pytest
from backups.restoring import command, publish
from harness.cluster_settings import config, run
from lab import FLOATING
from node import PROJECT, Node
from updates.card import System, bundle, cards, write_bundle
from updates.cluster import start, status, update

sys.path.append(f"{PROJECT}/Tests/Manual")
from blocks import block  # noqa: E402
from pc import Pc  # noqa: E402

QUESTION = "Continue anyway?"


def shell_on(node: Node, folder: Path) -> Pc:
    """A terminal at which `bramble` talks to this node."""
    pc = Pc(node.lab, folder)
    command = shlex.join(node.command())
    pc.write("bin/bramble", f'#!/bin/sh\nexec {command} "$@" --config {node.config_path}\n').chmod(0o755)
    return pc


def test_the_manuals_commands_update_and_roll_back_through_a_restart_of_their_own_node(single, tmp_path):
    with cards(single) as (card,):
        start(single, [card])
        node, pc = card.node, shell_on(card.node, tmp_path)
        (tmp_path / "bramble.raucb").write_bytes(bundle("2.0"))

        pc.write("bin/ssh", '#!/bin/sh\nshift\nexec "$@"\n').chmod(0o755)
        code, output = pc.try_to(block("update-your-pis.md", "update - <"))
        assert code == 3 and "Reading and verifying" in output
        update(node, "cancel")

        output = pc.paste(block("update.md", "update /var/tmp").replace("/var/tmp/", ""), {QUESTION: "y"})
        assert card.confirmed_version == "2.0"
        steps = ["would be down", "n1: installing", "This node doesn't answer", "n1: serving on trial", "2.0 is done."]
        assert sorted(steps, key=output.index) == steps
        assert "system       2.0\n" in run(node, "status").stdout
        rows = pc.paste(block("update-your-pis.md", "update status")).splitlines()
        assert ["n1", "2.0", "1.0", "done"] in map(str.split, rows)

        assert pc.try_to(block("update-your-pis.md", "update rollback"), {QUESTION: ""})[0] == 1
        assert not status(node)["blocked"] and card.boots == ["2.0"]
        output = pc.paste(block("update-your-pis.md", "update rollback"), {QUESTION: "y"})
        assert card.confirmed_version == "1.0"
        assert "The rollback to 1.0 is done." in output and "Version 2.0 is blocked." in output

        pc.paste(block("update-your-pis.md", "update.from").replace("https://example.org", f"http://{FLOATING}"))
        assert "update.json" in config(node, "get", "update.from")


@pytest.mark.parametrize("remedy", ["open", "force", "none"])
def test_a_rollback_is_refused_only_if_it_may_show_closed_pages(single, remedy):
    earlier = "0.1.0" if remedy == "none" else "0.1.0~git20270101224810.4a33b2c"
    with cards(single) as (card,):
        card.slots["b"] = System(earlier)
        start(single, [card])
        node = card.node
        publish(node, {"index.html": "old", "private/index.html": "secret"})
        publish(node, {"index.html": "new"})
        config(node, "unset", "protect./private")
        command(node, "rollback")
        if remedy != "none":
            assert "closed pages" in update(node, "rollback", "--yes", code=1)
        if remedy == "open":
            command(node, "releases", "open")
        update(node, "rollback", "--yes", *(["--force"] if remedy == "force" else []))
        assert card.confirmed_version == earlier


def test_a_script_must_consent_to_downtime_and_gets_the_reason_of_a_failure(single):
    with cards(single) as (card,):
        start(single, [card])
        node, path = card.node, write_bundle(single.directory, "2.0", "root")
        assert "bramble update continue" in update(node, path, code=3)
        assert status(node)["state"] == "asking" and not card.boots
        assert "The update to 2.0 was cancelled." in update(node, "cancel")
        update(node, "status", "--wait", code=1)

        update(node, path, code=3)
        update(node, "continue")
        done = run(node, "update", "status", "--wait", "--json")
        result = json.loads(done.stdout)
        assert (done.returncode, result["ok"], result["state"]) == (1, False, "failed")
        assert "didn't come up" in result["message"] and result["message"] in result["error"]
        assert "the update to 2.0 has failed" in run(node, "status").stdout

        output = update(node, path, "--yes", code=1)
        assert "Version 2.0 is blocked." in output and "--retry" in output
        result = json.loads(update(node, path, "--retry", "--yes", "--no-wait", "--json"))
        assert result["state"] in ("downloading", "running")
        assert "didn't come up" in update(node, "status", "--wait", code=1)
        assert card.boots == ["2.0", "1.0", "2.0", "1.0"]


@pytest.mark.short
def test_a_wrong_file_changes_nothing_and_says_what_it_is(single):
    with cards(single) as (card,):
        start(single, [card])
        Path(card.node.directory, "foreign.raucb").write_bytes(bundle("2.0", key=b"another key"))
        for argument, words in {
            "bramble_1.0_arm64.deb": "which apt installs",
            "bramble-1.0-arm64.img.xz": "for flashing a card",
            "missing.raucb": "No such file",
            "foreign.raucb": "signature",
        }.items():
            output = update(card.node, argument, "--yes", "--json", code=1)
            assert '"ok":false' in output and words in output
        assert "from isn't set" in update(card.node, code=1)
        assert not card.sent("install")


@pytest.mark.short
def test_a_node_with_the_package_is_sent_to_apt(single):
    single.start()
    node = single.wait_formed()
    for words in ([write_bundle(single.directory, "2.0")], ["rollback"]):
        assert "sudo apt upgrade" in update(node, *words, code=1)
    assert "sudo apt upgrade" in update(node, "status")
    assert not status(node)
