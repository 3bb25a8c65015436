"""What `bramble backup create` puts into a backup, and its format."""

import hashlib
import json
import os
import shlex
import stat
import subprocess
import sys
from pathlib import Path

import pytest
from backups.creating import (
    SITE,
    cluster_with_apps,
    create,
    files_in,
    finish,
    key_file,
    publish,
    stream,
    succeeds,
    unpack,
    unpack_state,
)
from backups.restoring import page
from harness.dashboard_uploads import make_folder
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")
from blocks import block  # noqa: E402
from pc import Pc  # noqa: E402


@pytest.fixture
def node(single):
    single.start()
    return single.wait_formed()


@pytest.mark.short
def test_a_pc_opens_a_backup_without_bramble(node, tmp_path):
    file = tmp_path / "backup.tar.age"
    assert "bramble backup key" in create(node, file, status=1)["error"]
    assert list(tmp_path.iterdir()) == []
    key = key_file(node, tmp_path)
    publish(node, tmp_path / "one", {"index.html": b"one"})
    publish(node, tmp_path / "two", SITE)
    publish(node, tmp_path / "draft", {"index.html": b"draft"}, "--draft")
    publish(node, tmp_path / "blog", {"index.html": b"blog"}, "--site", "blog.test")
    succeeds(node, "config", "set", "app.shop", '{ path = "/shop", port = 8000, env = { WORD = "hush-hush" } }')

    report = create(node, file)
    assert (report["sites"], report["missing"], report["warnings"]) == (2, [], [])
    assert (file.stat().st_size, stat.S_IMODE(file.stat().st_mode)) == (report["bytes"], 0o600)
    backup = unpack(file, key)
    assert files_in(backup / "site") == SITE and files_in(backup / "sites") == {"blog.test/index.html": b"blog"}
    assert {b"one", b"draft"} <= set(files_in(backup / "objects").values())
    settings = (backup / "settings.toml").read_text()
    assert 'path = "/shop"' in settings and "hush-hush" not in settings
    assert "hush-hush" in (backup / "cluster.json").read_text()
    cluster_key = node.configuration["cluster"]["key"].encode()
    assert not any(cluster_key in content for content in files_in(backup).values())

    script = 'age -d -i "$1" "$2" | tar t --quoting-style=literal'
    names = subprocess.run(["sh", "-c", script, "-", key, file], capture_output=True, text=True, check=True).stdout
    *entries, last = names.splitlines()
    sums = "".join(f"{hashlib.sha256((backup.parent / name).read_bytes()).hexdigest()}  {name}\n" for name in entries)
    end = {"entries": len(entries), "sha256": hashlib.sha256(sums.encode()).hexdigest()}
    assert json.loads((backup.parent / last).read_text()) == end


def test_apps_state_comes_from_every_node_and_one_that_is_off_or_dies_is_named(lab, program, tmp_path):
    first, second, third = lab.nodes
    with cluster_with_apps(lab) as helpers:
        key = key_file(first, tmp_path)
        succeeds(first, "app", "publish", "guestbook", program("one"))
        states = {node: {"name": node.name.encode(), "deep/large": os.urandom(3_000_000)} for node in lab.nodes}
        for node, helper in helpers.items():
            os.symlink("/etc/passwd", make_folder(Path(helper.state_of("guestbook")), states[node]) / "link")
            make_folder(Path(helper.state_of("cache")), {"thumbnail": b"large"})

        report = create(first, tmp_path / "all")
        assert (report["programs"], report["state_folders"], report["opted_out"]) == (1, 3, ["cache"])
        backup = unpack(tmp_path / "all", key)
        assert os.listdir(backup / "state") == ["guestbook"] and (backup / "programs/guestbook/app.tar.gz").exists()
        for node in lab.nodes:
            state = unpack_state(backup, "guestbook", node)
            assert os.readlink(state / "link") == "/etc/passwd"
            (state / "link").unlink()
            assert files_in(state) == states[node]

        # The first node's own state is larger than all buffers, so the third one hasn't been read yet.
        process = stream(first)
        third.kill()
        status, messages = finish(process, tmp_path / "dying")
        assert status == 4 and "The state of the app guestbook on n3 is missing" in messages, messages
        backup = unpack(tmp_path / "dying", key)
        assert "problem" in json.loads(next(backup.glob("state/guestbook/n3-*/end.json")).read_text())
        assert (unpack_state(backup, "guestbook", second) / "name").read_bytes() == b"n2"

        lab.wait_until(lambda: second.status().members["n3"] == "dead", "n3 counts as dead")
        missing = ["The state of the apps on n3 is missing: n3 isn't running."]
        assert create(second, tmp_path / "two", status=4)["missing"] == missing
        assert json.loads((unpack(tmp_path / "two", key) / "index.json").read_text())["missing"] == missing


@pytest.mark.promise(7)
def test_the_fixture_of_the_first_format_is_restored_on_a_blank_node(node):
    fixture = f"{PROJECT}/Tests/Features/BackupsTests/Fixtures/version-1"
    succeeds(node, "restore", f"{fixture}.tar.age", "--key-file", f"{fixture}.key", "--yes")
    assert (page(node), page(node, host="blog.example.org")) == (b"current", b"blog")
    assert node.lab.http("/private/", node.address).status == 401
    key = json.loads(succeeds(node, "backup", "key", "--json"))
    assert (key["file_text"], key["saved"]) == (Path(f"{fixture}.key").read_text(), True)


def test_the_manuals_commands_work(node, tmp_path):
    publish(node, tmp_path / "site", SITE)
    pc = Pc(node.lab, tmp_path / "pc")
    daemon = f'exec {shlex.quote(node.program)} "$@" --socket {node.socket_path}'
    pc.write("bin/bramble", f"#!/bin/sh\n{daemon}\n").chmod(0o755)
    pc.write("bin/ssh", '#!/bin/sh\nshift\nexec "$@"\n').chmod(0o755)
    assert "AGE-SECRET-KEY-1" in pc.paste(block("backup.md", "sudo bramble backup key"))
    assert "counts as saved" in pc.paste(block("backup.md", "--saved"))
    assert "is written" in pc.paste(block("backup.md", "sudo bramble backup create"))
    pc.paste(block("back-up.md", "ssh root@"))
    assert "index.html" in pc.paste(block("backup.md", "age -d"))
    status, output = pc.try_to("bramble backup create -")
    assert status != 0 and "terminal" in output
