"""A new card lacks what the apps stored on the old one."""

import os
import shutil
from pathlib import Path

from backups.creating import cluster_with_apps, succeeds
from backups.nightly import confirm_key, wait_good
from backups.restoring import back_up, command, fill_state, flash, state, wait_serving
from harness.cluster_settings import config, run
from harness.dashboard import expect, open_dashboard
from lab import Lab
from node import Node


def details(node: Node, code: str) -> dict[str, str]:
    """The details of the conditions with this code, by the names of their subjects."""
    return {each["name"]: each["details"] for each in node.status().report["conditions"] if each["code"] == code}


def test_cards_that_are_replaced_one_by_one_keep_their_last_backup():
    with Lab(2) as lab, cluster_with_apps(lab) as helpers:
        first, second = lab.nodes

        def replace_card(node: Node) -> None:
            node.kill()
            # Two nodes that have one name at the same time don't count as a replacement.
            (other,) = lab.backups(node)
            lab.wait_until(lambda: other.status().alive == [other.name], "the old card is off")
            shutil.rmtree(node.data_path)
            shutil.rmtree(helpers[node].state_of("guestbook"))
            node.start(write=False, environment=helpers[node].environment)
            lab.wait_formed()
            lab.wait_until(lambda: node.name in details(node, "app_state_lost"), "the loss is reported")

        def names_after_backups() -> list[str]:
            for _ in range(3):
                command(first, "backup", "now")
            return os.listdir(folder)

        for node, helper in helpers.items():
            fill_state(helper.state_of("guestbook"), node.name)
            fill_state(helper.state_of("cache"), "not worth a warning")
        before = state(helpers[second].state_of("guestbook"))
        lab.wait_until(lambda: len(first.status().report.get("card_warnings", [])) == 2, "both cards have state")
        assert "the app guestbook stored" in " ".join(succeeds(first, "drain", second.name).split())
        succeeds(first, "resume", second.name)

        folder = helpers[first].make_folder("/srv/backups")
        confirm_key(first)
        for key, value in {"daily": "1", "weekly": "0", "folder": "/srv/backups", "to": "folder"}.items():
            config(first, "set", f"backup.{key}", value)
        wait_good(first, 1)
        last = command(first, "backup", "now")["name"]

        second.kill()
        lab.wait_until(lambda: "guestbook" in str(details(first, "node_gone")), "the alert warns of a new card")
        replace_card(second)
        assert last in names_after_backups()
        replace_card(first)
        assert last in names_after_backups() and last in details(first, "app_state_lost")[second.name]

        command(first, "restore", f"{folder}/{last}", "--yes", "--app-state", "--assign", f"{first.name}=drop")
        assert state(helpers[second].state_of("guestbook")) == before
        lab.wait_until(lambda: list(details(first, "app_state_lost")) == [first.name], "one loss is repaired")
        with open_dashboard(lab) as dashboard:
            dashboard.condition("app_state_lost").get_by_role("button", name="Give it up").click()
            dashboard.dialog.get_by_role("button", name="Give it up").click()
            expect(dashboard.condition("app_state_lost")).to_have_count(0)
            lab.wait_until(lambda: first.status().report.get("card_warnings"), "the restored state is known")
            dashboard.go("nodes")
            dashboard.button(f"Switch off {second.name}").click()
            expect(dashboard.dialog).to_contain_text("the app guestbook stored")
        assert last not in names_after_backups() and not details(second, "app_state_lost")


def test_a_restore_only_replaces_the_state_that_has_vanished():
    with Lab(2) as lab, cluster_with_apps(lab) as helpers:
        first, second = lab.nodes
        kept, lost = (Path(helpers[node].state_of("guestbook")) for node in lab.nodes)
        for folder in (kept, lost):
            fill_state(str(folder), "old")
        file, *key = back_up(first)
        good = shutil.move(file, f"{file}.good")
        (kept / "db/entries").write_text("newer")
        shutil.rmtree(lost)
        fill_state(str(lost), "started again")

        # A backup from after the loss doesn't end it.
        command(first, "restore", *back_up(first), "--yes", "--assign", f"{second.name}={second.name}")
        lab.wait_until(lambda: list(details(first, "app_state_lost")) == [second.name], "the loss is reported")

        result = command(first, "restore", good, *key, "--yes", "--app-state")
        assert f"{first.name} keeps its newer state" in str(result)
        assert [(folder / "db/entries").read_text() for folder in (kept, lost)] == ["newer", "old"]
        lab.wait_until(lambda: not details(first, "app_state_lost"), "the loss is repaired")


def test_a_node_with_a_new_id_has_lost_no_state():
    with Lab(2) as lab, cluster_with_apps(lab) as helpers:
        first, second = lab.nodes

        def cards() -> set[str]:
            return set(first.status().report.get("card_warnings", {}))

        fill_state(helpers[second].state_of("guestbook"), "old")
        lab.wait_until(cards, "the state is known")
        before = cards()
        second.kill()
        for file in list(Path(second.data_path).rglob("identity*")):
            file.unlink()
        second.start(write=False, environment=helpers[second].environment)
        lab.wait_until(lambda: cards() and cards().isdisjoint(before), "the new ID has the state")
        lab.wait_until(lambda: not details(first, "app_state_lost"), "nothing is missing")
        assert run(first, "dismiss", "app_state_lost").returncode == 1


def test_blank_cards_learn_which_backup_has_the_missing_state():
    with Lab(1) as lab, cluster_with_apps(lab) as helpers:
        ((node, helper),) = helpers.items()
        fill_state(helper.state_of("guestbook"), "old")
        helper.make_folder("/srv/backups")
        confirm_key(node)
        for key, value in {"folder": "/srv/backups", "to": "folder"}.items():
            config(node, "set", f"backup.{key}", value)
        wait_good(node, 1)
        last = command(node, "backup", "now")["name"]
        shutil.rmtree(helper.state_of("guestbook"))
        arguments = back_up(node)

        flash(node, node.configuration["cluster"]["key"])
        node.start(environment=helper.environment)
        wait_serving(node)
        command(node, "restore", *arguments, "--yes")
        lab.wait_until(lambda: last in str(details(node, "app_state_lost")), "the backup is pinned")
