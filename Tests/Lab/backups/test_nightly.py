"""The nightly backup to a stick, a folder and a bucket, with the real storage helper, age and Garage."""

import hashlib
import json
import os
import pathlib
import shlex
import subprocess
import sys
import threading
import time

import pytest
from backups.nightly import FOREIGN, confirm_key, fails, nightly, start, started, succeed, wait_good
from backups.restoring import publish
from harness.alert_services import inline_table, stand_ins
from harness.cluster_settings import config, run, warnings
from harness.garage import S3_PORT, SECRET, Request, error, garage
from harness.storage_helper import Stick
from lab import Answer
from node import PROJECT, Node

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block


def follow(node: Node, text: str) -> list[str]:
    """Runs a block of the manual, and returns the output of each line."""
    return [succeed(node, *shlex.split(line)[2:]) for line in text.splitlines()]


def numbers(names: list[str]) -> list[int]:
    return sorted(int(name.split("-")[2]) for name in names if name.startswith("bramble-") and name != FOREIGN)


def files_in(backup: bytes, key: str, folder: pathlib.Path) -> str:
    """Lists a backup as a PC would."""
    (folder / "key").write_text(key)
    tar = subprocess.run(["age", "-d", "-i", folder / "key"], input=backup, capture_output=True, check=True).stdout
    return subprocess.run(["tar", "t"], input=tar, capture_output=True, check=True).stdout.decode()


@pytest.mark.short
def test_backups_to_a_folder_wait_for_the_key_and_open_on_a_pc(single, tmp_path):
    with started(single) as (helper,):
        (node,) = single.nodes
        assert "backup" not in node.status().report and "backup.to stick" in fails(node, "backup", "now")
        folder = pathlib.Path(helper.make_folder("/srv/backups"))
        config(node, "set", "backup.folder", "/srv/backups")
        config(node, "set", "backup.to", "folder")
        assert nightly(node)["state"] == "waiting_for_key" and "backup key --saved" in str(warnings(node))
        assert "backup key --saved" in fails(node, "backup", "now") and not os.listdir(folder)
        key = confirm_key(node)
        good = wait_good(node, 1)
        assert os.listdir(folder) == [good["name"]] and (folder / good["name"]).stat().st_size == good["bytes"]
        assert "index.html" in files_in((folder / good["name"]).read_bytes(), key, tmp_path)
        assert "backup       the last good one is " in succeed(node, "status") and "backup" not in str(warnings(node))
        assert f"bramble_backup_last_good_bytes {good['bytes']}" in single.http("/.bramble/metrics").body.decode()


def test_the_node_with_the_stick_makes_the_backups_and_a_failure_is_reported_and_deletes_nothing(lab, tmp_path):
    with started(lab) as helpers, Stick(f"{tmp_path}/stick") as stick, stand_ins(lab.client) as services:
        first, second, third = lab.nodes
        config(first, "set", "alerts.delay", "1s")
        config(first, "set", "alert.json", inline_table(services.fields("json")))
        config(first, "set", "backup.daily", "2")
        with stick.on_a_pc() as folder:
            for name in ("holiday.jpg", FOREIGN, FOREIGN + ".partial"):
                pathlib.Path(folder, name).write_text("not this cluster's")
        others = stick.names()
        helpers[1].plug(stick)
        follow(first, block("back-up.md", "backup.to stick"))
        _, made, listed = follow(first, block("back-up.md", "backup now"))
        assert "Made and verified" in made and "the USB stick of n2" in made and FOREIGN in listed
        for node in (third, second, first):
            last = json.loads(succeed(node, "backup", "now", "--json"))
        number = numbers([last["name"]])[0]
        kept = stick.names()
        # The first of the day stays, too, unless midnight has passed twice.
        own = numbers([name for name in kept if name not in others])
        assert own[0] == 1 and own[-2:] == [number - 1, number] and len(own) < number and set(others) < set(kept)

        helpers[1].unplug(stick)
        assert "On n1, n2 and n3, there is no USB stick" in fails(third, "backup", "now")
        lab.wait_until(lambda: any("backup" in str(event) for event in services.events()), "an alert arrives")
        assert nightly(first)["state"] == "failed" and nightly(first)["last_good"] == last

        with stick.on_a_pc() as folder:
            subprocess.run(["dd", "if=/dev/zero", f"of={folder}/filler", "bs=1k"], capture_output=True, check=False)
        helpers[2].plug(stick)
        assert "the USB stick is full" in fails(first, "backup", "now")
        with stick.on_a_pc() as folder:
            os.unlink(f"{folder}/filler")
        assert stick.names() == kept
        count = len(services.events())
        assert "the USB stick of n3" in succeed(first, "backup", "now")
        lab.wait_until(lambda: len(services.events()) > count, "the recovery is reported")
        assert "backup" not in str(warnings(first))


def test_one_is_made_at_the_set_time_and_a_missed_night_is_caught_up(single):
    with started(single) as (helper,):
        (node,) = single.nodes
        folder = helper.make_folder("/srv/backups")
        confirm_key(node)
        config(node, "set", "backup.folder", "/srv/backups")
        config(node, "set", "backup.to", "folder")
        first = wait_good(node, 1)
        due = (first["time"] // 60 + 1) * 60
        config(node, "set", "backup.time", time.strftime("%H:%M", time.gmtime(due)))
        second = wait_good(node, 2)
        assert second["time"] >= due

        node.stop()
        start(node, helper)
        single.wait_formed()
        time.sleep(5)
        assert nightly(node)["last_good"] == second and nightly(node)["attempts"] == 2
        # In this time zone it is tomorrow. A power cut has left a partial file.
        node.stop()
        pathlib.Path(folder, first["name"].replace("000001", "000003") + ".partial").touch()
        start(node, helper, zone="EAST-24")
        third = wait_good(node, 3)
        assert time.strftime("%Y-%m-%d", time.gmtime(third["time"] + 86400)) in third["name"]
        assert numbers(os.listdir(folder)) == [1, 2, 3]


def test_a_bucket_only_keeps_what_was_read_back_and_another_node_takes_over(lab, tmp_path):
    with started(lab), garage(lab) as server:
        node = lab.nodes[0]
        # More than one part.
        (tmp_path / "site").mkdir()
        (tmp_path / "site/index.html").write_text("large")
        (tmp_path / "site/film.mp4").write_bytes(os.urandom(9 << 20))
        assert run(node, "publish", f"{tmp_path}/site").returncode == 0
        key = confirm_key(node)
        server.put(f"home/{FOREIGN}", "another home's")
        settings = server.fields(prefix="home") | {"daily": "1", "weekly": "0", "to": "bucket"}
        for name, value in settings.items():
            config(node, "set", f"backup.{name}", value)
        first = wait_good(node, 1)
        assert "film.mp4" in files_in(server.get(f"home/{first['name']}").body, key, tmp_path)
        before = server.objects()
        assert set(before) == {f"home/{FOREIGN}", f"home/{first['name']}"}

        def flip_a_bit(request: Request) -> Answer | None:
            if request.method != "GET" or not request.key:
                return None
            answer = server.send(S3_PORT, "GET", f"/{server.fields()['bucket']}/{request.key}", request.headers)
            return Answer(answer.status, answer.headers, answer.body[:-1] + bytes([answer.body[-1] ^ 1]))

        server.proxy.fault = flip_a_bit
        assert "was damaged when Bramble read it back" in fails(node, "backup", "now")
        server.proxy.fault = lambda request: error(403, "AccessDenied") if "partNumber=2" in request.query else None
        shown = [fails(node, "backup", "now"), node.status().report, *(each.log() for each in lab.nodes)]
        assert "AccessDenied" in shown[0] and SECRET not in str(shown)
        assert server.objects() == before

        # The node dies when it has uploaded a backup, but not yet verified it.
        worker = next(each for each in lab.nodes if each.name == first["node"])
        other = next(each for each in lab.nodes if each is not worker)
        killed = threading.Event()

        def kill(request: Request) -> None:
            if request.method == "GET" and request.key and not killed.is_set():
                killed.set()
                worker.kill()

        server.proxy.fault = kill
        assert "It was interrupted" in fails(other, "backup", "now")
        listed = json.loads(succeed(other, "backup", "list", "--json"))
        assert [file["name"] for file in listed["files"]] == [first["name"], FOREIGN] and len(server.objects()) == 4
        last = json.loads(succeed(other, "backup", "now", "--json"))
        # After midnight, the first one has expired.
        assert set(server.objects()) - {f"home/{first['name']}"} == {f"home/{FOREIGN}", f"home/{last['name']}"}
        assert last["node"] != worker.name


def test_a_missing_earlier_release_is_mentioned_and_raises_no_alert(single):
    with started(single) as (helper,), stand_ins(single.client) as services:
        (node,) = single.nodes
        for text in ("lost", "current"):
            publish(node, {"index.html": text})
        next(pathlib.Path(node.data_path).rglob(hashlib.sha256(b"lost").hexdigest()[2:])).unlink()
        helper.make_folder("/srv/backups")
        confirm_key(node)
        config(node, "set", "alerts.delay", "1s")
        config(node, "set", "alert.json", inline_table(services.fields("json")))
        config(node, "set", "backup.folder", "/srv/backups")
        config(node, "set", "backup.to", "folder")
        assert "It lacks an earlier release" in succeed(node, "backup", "now")
        assert nightly(node)["last_good"]["complete"] and "backup" not in warnings(node)
        single.stays_true(lambda: "backup" not in str(services.events()), "there is no alert", 15)
