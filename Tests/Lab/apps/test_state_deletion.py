"""`bramble app remove --delete-state`."""

import os
from pathlib import Path

from backups.creating import cluster_with_apps
from backups.restoring import back_up, command, fill_state
from harness.cluster_settings import run
from harness.published_programs import publish
from harness.storage_helper import StorageHelper
from lab import Lab
from terminal import Terminal


def test_one_command_deletes_an_apps_state_on_all_nodes_even_one_that_is_off(program):
    with Lab(3) as lab, cluster_with_apps(lab) as helpers:
        first, _, third = lab.nodes

        def holders(app: str) -> list[str]:
            return [node.name for node, helper in helpers.items() if os.path.exists(helper.state_of(app))]

        for helper in helpers.values():
            fill_state(helper.state_of("guestbook"), "unwanted")
            fill_state(helper.state_of("cache"), "wanted")
        back_up(first)
        assert publish(first, program("one")).returncode == 0
        words = ("app", "remove", "cache", "--delete-state", "--config", first.config_path)
        with Terminal(first.command(*words)) as terminal:
            terminal.type("n\n")
            assert terminal.wait() == 1 and "Delete it? [y/N]" in terminal.end()
        third.stop()
        reply = command(first, "app", "remove", "guestbook", "--delete-state")
        assert third.name in reply["message"] and "config unset app.guestbook" in reply["message"]
        lab.wait_until(lambda: holders("guestbook") == [third.name], "the running nodes have deleted it")
        third.start(write=False, environment=helpers[third].environment)
        lab.wait_until(lambda: not holders("guestbook"), "the last node has deleted it")
        lab.wait_until(lambda: not first.status().report.get("card_warnings"), "no card has state")
        assert len(holders("cache")) == 3
        assert "no app's state is missing" in " ".join(run(first, "dismiss", "app_state_lost").stderr.split())


def test_a_later_program_cancels_a_deletion_even_if_it_is_removed_again(program):
    with Lab(2) as lab, cluster_with_apps(lab) as helpers:
        first, second = lab.nodes
        kept, deleted = (helpers[second].state_of(app) for app in ("guestbook", "cache"))
        for folder in (kept, deleted):
            fill_state(folder, "old")
        second.stop()
        command(first, "app", "remove", "guestbook", "--delete-state")
        assert publish(first, program("one")).returncode == 0
        command(first, "app", "remove", "guestbook")
        command(first, "app", "remove", "cache", "--delete-state")
        second.start(write=False, environment=helpers[second].environment)
        lab.wait_until(lambda: not os.path.exists(deleted), "the node has the requests")
        # This returns after the node's next pass over its requests.
        unknown = run(second, "app", "remove", "other", "--delete-state")
        assert unknown.returncode == 1 and "knows no app" in unknown.stderr
        assert os.path.exists(kept)


def test_a_starting_node_delays_a_backup_or_a_deletion_instead_of_refusing_it():
    with Lab(2) as lab, cluster_with_apps(lab) as helpers:
        first, second = lab.nodes
        second.stop()
        for words in ("backup key", f"backup create {lab.directory}/b.tar.age", "app remove cache --delete-state"):
            first.stop()
            first.start(write=False, environment=helpers[first].environment)
            lab.wait_until(first.status, "it takes commands")
            command(first, *words.split())


def test_a_failing_deletion_is_a_condition_until_a_retry_succeeds():
    with Lab(2) as lab, cluster_with_apps(lab) as helpers:
        first, second = lab.nodes

        def is_reported() -> bool:
            conditions = first.status().report["conditions"]
            faults = [each for each in conditions if each["code"] == "node_fault" and each["name"] == second.name]
            return any("cache can't be deleted" in each["details"] for each in faults)

        folder = helpers[second].state_of("cache")
        fill_state(folder, "unwanted")
        running = Path(helpers[second].root, "run/bramble-apps/cache.env")
        running.touch()
        command(first, "app", "remove", "cache", "--delete-state")
        lab.wait_until(is_reported, "the other node reports it", timeout=120)
        running.unlink()
        lab.wait_until(lambda: not os.path.exists(folder) and not is_reported(), "it is deleted", timeout=120)


def test_the_helper_only_deletes_the_state_of_a_stopped_app(single):
    with StorageHelper(single.nodes[0]) as helper:
        fill_state(helper.state_of("shop"), "in use")
        running = Path(helper.root, "run/bramble-apps/shop.env")
        running.touch()
        for name in ("shop", "", "."):
            assert helper.ask(f"state-delete {name}")[0].startswith("failed ")
        assert helper.ask("state-used") == ("ok", b"shop\n")
        running.unlink()
        assert helper.ask("state-delete shop")[0] == "ok"
        assert helper.ask("state-folders") == ("ok", b"")
