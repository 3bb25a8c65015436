"""A new card lacks what the apps stored on the old one."""

import os
import shutil

from backups.creating import cluster_with_apps, succeeds
from backups.nightly import confirm_key, wait_good
from backups.restoring import command, fill_state, state
from harness.cluster_settings import config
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
