"""Linked homes continue from the data folders that earlier versions have written. data_folder.py makes them."""

import json
import os
import shutil
import tarfile

import pytest
from backups.restoring import back_up, command, flash, wait_serving
from harness.cluster_settings import get, run, status_at, wait_private
from harness.dashboard import PASSWORD
from harness.dashboard_access import try_password
from harness.linked_sites import BLOG, page, tokens, wait_page
from harness.storage_helper import StorageHelper
from homes.data_folder import FOLDER, RECORD_FOLDER, RECOVERY_FOLDER, add_homes
from node import Node


def load(path: str, nodes: dict[str, Node], scratch: str) -> None:
    """Gives each node what the archive has under its key in `nodes`."""
    with tarfile.open(path) as archive:
        archive.extractall(scratch)
    for name, node in nodes.items():
        shutil.copytree(f"{scratch}/{name}/data", node.data_path, dirs_exist_ok=True)
        with open(f"{scratch}/{name}/cluster.json", encoding="utf-8") as file:
            node.configuration["cluster"] = json.load(file)


@pytest.mark.parametrize("name", sorted(os.listdir(FOLDER)))
@pytest.mark.short
def test_the_link_comes_up_and_the_later_changes_win(internet, name):
    homes = home, parents = add_homes(internet)
    load(f"{FOLDER}/{name}", {place.name: place.nodes[0] for place in homes}, home.directory)
    internet.start()

    wait_page(parents, "new")
    internet.wait_until(lambda: "laptop" not in tokens(parents), "the token is revoked")
    for place in homes:
        assert (page(place), page(place, host=BLOG)) == (b"new", b"blog") and "laptop" not in tokens(place)
        assert status_at(place.nodes[0]) == 401 and not get(place.nodes[0], "site.listings")


@pytest.mark.parametrize("name", sorted(os.listdir(RECORD_FOLDER)))
def test_stored_records_keep_their_effect(internet, name):
    home, _ = add_homes(internet, nodes=2)
    first, second = home.nodes
    load(f"{RECORD_FOLDER}/{name}", {"first": first, "second": second}, home.directory)
    with StorageHelper(second) as helper:
        os.makedirs(helper.state_of("guestbook"))
        first.start()
        second.start(environment=helper.environment)
        home.wait_formed()
        home.wait_until(lambda: not os.path.exists(helper.state_of("guestbook")), "state-deletion is carried out")

    def dismissed() -> list[bool]:
        return [each["dismissed"] for each in first.status().report["conditions"] if each["code"] == "setting_unused"]

    home.wait_until(lambda: dismissed() == [True, True], "each node's dismissal counts")
    home.wait_until(
        lambda: all(home.http("/", node.address).body == b"rolled back" for node in home.nodes),
        "target-stamp lets the interrupted rollback beat a higher number",
    )
    refused = run(first, "rollback", "1")
    assert refused.returncode == 1 and "the linked home" in " ".join(refused.stderr.split()), "home-older is ignored"


@pytest.mark.parametrize("name", sorted(os.listdir(RECOVERY_FOLDER)))
def test_a_node_that_missed_the_removal_of_a_protection_opens_the_release_that_was_live(internet, name):
    home, _ = add_homes(internet, nodes=2)
    first, second = home.nodes
    load(f"{RECOVERY_FOLDER}/{name}", {"first": first, "second": second}, home.directory)
    second.start()
    wait_private(second, "/private/")
    first.start()
    home.wait_until(lambda: status_at(second, "/private/") == 200, "files.homes.live leaves the release open")


@pytest.mark.parametrize("name", sorted(os.listdir(RECOVERY_FOLDER)))
def test_an_interrupted_password_reset_and_a_loss_of_revocations_keep_their_effect(single, name):
    node = single.nodes[0]
    flash(node, single.key)
    load(f"{RECOVERY_FOLDER}/{name}", {"lone": node}, single.directory)
    node.start()
    wait_serving(node)
    report = command(node, "restore", *back_up(node), "--dry-run")
    assert not report["preview"]["blank"], "revocations-lost is ignored"
    single.wait_until(lambda: not os.path.exists(f"{node.data_path}/card-password"), "card-password is used up")
    assert try_password(node, PASSWORD) == 200
