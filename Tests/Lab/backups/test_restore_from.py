"""`bramble restore --from` a stick, a folder and a bucket of nightly backups."""

import json
import os
import pathlib
import shlex
import sys

from backups.nightly import FOREIGN, confirm_key, fails, start, started, succeed, wait_good
from backups.restoring import command, flash, page, publish, wait_serving
from harness.api_client import call, result
from harness.cluster_settings import config, get, run, values
from harness.dashboard_access import scoped_token
from harness.garage import SECRET, error, garage
from harness.storage_helper import Stick, StorageHelper
from lab import Lab, new_key
from node import PROJECT, Node

sys.path.append(f"{PROJECT}/Tests/Manual")
from blocks import block  # noqa: E402


def back_up_twice(node: Node, settings: dict[str, str], key: pathlib.Path) -> list[str]:
    """Makes nightly backups of the pages "earlier" and "latest", and returns their names."""
    publish(node, {"index.html": "earlier", "large.txt": os.urandom(5 << 20).hex()})
    key.write_text(confirm_key(node))
    for name, value in settings.items():
        config(node, "set", f"backup.{name}", value)
    first = wait_good(node, 1)
    publish(node, {"index.html": "latest"})
    return [first["name"], json.loads(succeed(node, "backup", "now", "--json"))["name"]]


def start_blank(helpers: dict[Node, StorageHelper]) -> None:
    """Replaces the nodes with a new cluster."""
    key = new_key()
    for node in helpers:
        flash(node, key)
    for node, helper in helpers.items():
        start(node, helper)
    for node in helpers:
        wait_serving(node)
        node.lab.wait_until(lambda node=node: len(node.status().alive) == len(helpers), "they are one cluster")


def test_a_new_cluster_is_restored_from_a_stick_in_another_node(lab, tmp_path):
    with Stick(f"{tmp_path}/stick") as stick:
        with Lab(1) as old, started(old) as (helper,):
            (node,) = old.nodes
            helper.plug(stick)
            key = confirm_key(node)
            config(node, "set", "backup.to", "stick")
            first = wait_good(node, 1)
            (tmp_path / "site").mkdir()
            (tmp_path / "site/index.html").write_text("the latest page")
            assert run(node, "publish", f"{tmp_path}/site").returncode == 0
            succeed(node, "backup", "now")
        with started(lab) as helpers:
            node = lab.nodes[0]
            pathlib.Path(node.directory, "bramble-key.txt").write_text(key)
            command = [*shlex.split(block("restore-a-backup.md", "restore --from"))[2:], "--yes"]
            assert "there is no USB stick" in fails(node, *command)
            helpers[2].plug(stick)
            assert "no such backup" in fails(node, *command, FOREIGN)
            with stick.on_a_pc() as folder:
                os.truncate(f"{folder}/{first['name']}", first["bytes"] // 2)
            assert "cut off" in fails(node, *command, first["name"])

            token = scoped_token(node, "admin")
            latest, _ = result(call(lab, "GET", "/api/backups", token, address=node.address))["files"]
            assert latest["node"] == "n3"
            path = f"/api/backups/{latest['name']}/restore"
            refused = call(lab, "POST", path, token, address=node.address)
            assert refused.status == 409 and b"needs its recovery key" in refused.body
            headers = {"Bramble-Recovery-Key": key.split()[-1]}
            assert result(call(lab, "POST", path, token, address=node.address, headers=headers))["id"]
            succeed(node, *command)
            lab.wait_until(lambda: lab.http("/").body == b"the latest page", "the site is back")


def test_a_new_cluster_is_restored_from_a_folder_of_another_node(tmp_path):
    with Lab(2) as lab, started(lab) as helpers:
        node, other = lab.nodes
        folder = pathlib.Path(helpers[1].make_folder("/srv/backups"))
        names = back_up_twice(node, {"folder": "/srv/backups", "to": "folder"}, tmp_path / "key")
        (folder / FOREIGN).write_text("another home's")
        start_blank(dict(zip(lab.nodes, helpers, strict=True)))
        restore = ["restore", "--from", "folder", "--key-file", f"{tmp_path}/key", "--yes"]
        assert "under [backup] first" in fails(node, *restore)
        config(node, "set", "backup.folder", "/srv/typo")
        assert "mount the folder" in fails(node, *restore)
        config(node, "set", "backup.folder", "/srv/backups")
        assert "neither a backup" in fails(node, *restore, FOREIGN)
        refused = fails(node, "restore", "--from", "folder", names[0], "--yes")
        assert "needs its recovery key" in refused and f"fingerprint {names[0].split('-')[1]}" in refused

        report = command(node, *restore)
        assert report["preview"]["blank"] and "nightly backups" in report["result"]["waiting"]
        assert page(node) == page(other) == b"latest" and get(node, "backup.to") == "off"
        assert "restore confirm" in fails(node, "backup", "now")
        # The cluster has the key now, and this node has the folder itself.
        command(other, "restore", "--from", "folder", names[0], "--yes")
        assert page(node) == page(other) == b"earlier" and sorted(os.listdir(folder)) == sorted([*names, FOREIGN])
        command(node, "restore", "confirm")
        assert wait_good(node, 3)["node"] == other.name

        # Of two keys with a backup on the same day, the cluster's is listed first.
        latest = command(node, "backup", "list")["files"][0]
        (folder / latest["name"].replace(latest["key"], "fffffffe")).touch()
        assert command(node, "backup", "list")["files"][0] == latest


def test_a_new_cluster_is_restored_from_a_bucket_and_only_reads_it(single, tmp_path):
    with started(single) as (helper,), garage(single) as server:
        (node,) = single.nodes
        fields = server.fields(prefix="home")
        names = back_up_twice(node, fields | {"to": "bucket"}, tmp_path / "key")
        # This one wasn't verified.
        unverified = "home/" + names[1].replace("000002", "000003")
        for name in (f"home/{FOREIGN}", unverified, unverified + ".partial"):
            server.put(name, "no backup")
        start_blank({node: helper})
        objects = server.objects()
        restore = ["restore", "--from", "bucket", "--key-file", f"{tmp_path}/key", "--yes"]
        assert "under [backup] first" in fails(node, *restore)
        for name, value in fields.items():
            config(node, "set", f"backup.{name}", value)
        before = page(node), values(node)

        server.proxy.fault = lambda request: error(403, "AccessDenied") if request.key else None
        refused = fails(node, *restore)
        assert "AccessDenied" in refused and "Nothing was changed" in refused and SECRET not in refused + node.log()
        assert (page(node), values(node)) == before
        server.proxy.fault = lambda request: None

        report = command(node, *restore)
        assert report["preview"]["blank"] and "nightly backups" in report["result"]["waiting"]
        assert page(node) == b"latest" and get(node, "backup.to") == "off"
        command(node, *restore, names[0])
        assert page(node) == b"earlier" and server.objects() == objects
        command(node, "restore", "confirm")
        wait_good(node, 3)
