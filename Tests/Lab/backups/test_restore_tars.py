"""`bramble restore` takes the tar of a data folder, of every version, from the card's and the package's paths."""

import json
import os
import shlex
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

import pytest
from backups.restoring import command, fill_state, page, publish, refusal, state
from backups.tars import CARD, PACKAGE, STATE, make_tar, start_blank
from harness.cluster_settings import get, protection, status_at, write_file
from harness.commands import shell
from harness.dashboard_access import role, sign_in
from harness.data_folder import FOLDER, HOST, NAME
from harness.old_store import write_store
from harness.releases import write
from harness.storage_helper import StorageHelper
from harness.uploads import curl
from node import BRAMBLE, BRAMBLE_OLD, PROJECT, toml

sys.path.insert(0, os.path.join(PROJECT, "Tests", "Manual"))
from blocks import block  # noqa: E402


@pytest.mark.parametrize(
    ("program", "place"),
    [*(pytest.param(BRAMBLE_OLD, place, marks=pytest.mark.mixed) for place in (CARD, PACKAGE)), (BRAMBLE, CARD)],
    ids=["old-card", "old-package", "today"],
)
def test_the_manuals_commands_move_a_single_pi(single, program, place):
    if not program:
        pytest.skip("BRAMBLE_OLD names no earlier program")
    node, root = single.nodes[0], Path(single.directory, "old")
    node.program = program
    write_file(node, protection(), http={"idle_timeout": "31s"}, floating={"priority": 200})
    node.start(write=False)
    single.wait_formed()
    publish(node, {"index.html": "first"})
    number = publish(node, {"index.html": "current", "private/index.html": "for ann"})["number"]
    publish(node, {"index.html": "blog"}, "--site", HOST)
    token = command(node, "token", "new", "--name", "laptop")["token"]
    node.stop()
    shutil.copytree(node.data_path, root / "var/lib/bramble")
    write(f"{root}/{place}", Path(node.config_path).read_text(encoding="utf-8"))
    # An unpacked program is no state, and neither is a data folder that an app keeps.
    write(f"{root}/var/lib/bramble/apps/shop/current/run", "#!/bin/sh\n")
    fill_state(f"{root}/{STATE}", "entries")
    write(f"{root}/{STATE}/store/format", "of the app")
    make_tar(root, block("earlier-versions.md", "tar --create"))

    with StorageHelper(node) as helper:
        start_blank(node, helper.environment)
        ssh = f'ssh() {{ shift 2; {shlex.join(node.command())} "$@" --config {node.config_path}; }}\n'
        script = ssh + block("earlier-versions.md", "root@new-pi.local")
        done = subprocess.run(
            ["bash", "-ec", script], cwd=single.directory, capture_output=True, text=True, check=False
        )
        assert done.returncode == 0 and "floating.priority" in done.stdout and single.key not in done.stdout, done
        assert state(helper.state_of("guestbook")) == state(f"{root}/{STATE}")
        assert not os.path.exists(helper.state_of("shop"))
    command(node, "restore", "confirm")
    single.wait_formed()
    assert (page(node), page(node, host=HOST), get(node, "http.idle_timeout")) == (b"current", b"blog", "31s")
    assert (status_at(node), status_at(node, login="ann:plum")) == (401, 200)
    assert command(node, "releases")[0]["number"] == number
    command(node, "rollback")
    assert page(node) == b"first"
    shell(single, "echo uploaded >index.html; tar cf site.tar index.html")
    assert curl(single, node, token, "-T", "site.tar")[0] == 200


@pytest.mark.parametrize("name", sorted(os.listdir(FOLDER)))
@pytest.mark.short
def test_each_stored_format_is_restored(single, name):
    node = single.nodes[0]
    with tarfile.open(f"{FOLDER}/{name}") as archive:
        known = json.load(archive.extractfile("known.json"))
    start_blank(node)
    command(node, "restore", f"{FOLDER}/{name}", "--yes")

    assert page(node) == b"current" and node.status().node_id != known["node"]
    single.wait_until(lambda: page(node, host=HOST) == b"blog", "the host has its site")
    draft = {"Cookie": f"bramble-draft={known['draft']}"}
    single.wait_until(lambda: single.http("/", node.address, headers=draft).body == b"draft", "the draft opens")
    single.wait_until(lambda: page(node, "/.bramble/authority").hex() == known["authority"], "the same authority")
    showing = (
        f"openssl s_client -connect {node.address}:443 -servername {NAME} </dev/null | openssl x509 -noout -serial"
    )
    single.wait_until(lambda: shell(single, showing).stdout.strip() == known["serial"], "the same certificate")
    assert "restore confirm" in node.run_command("certificate", "renew", "--config", node.config_path).stderr
    numbers = [release.get("number") for release in command(node, "releases")]
    assert [number in numbers for number in known["numbers"].values()] == [True, False, True]
    if "change" in known:
        assert (status_at(node), get(node, "http.idle_timeout")) == (401, "32s")
    if "passwords" in known:
        assert [role(node, sign_in(node, password)) for password in known["passwords"].values()] == ["admin", "read"]
        assert [role(node, token) for token in known["scoped"].values()] == ["admin", "read", 403]


def test_the_data_partition_of_6b67471_is_restored(single):
    node, root = single.nodes[0], Path(single.directory, "partition")
    sites = [{"index.html": text, "site.css": b"p {}"} for text in (b"old", b"new")]
    old, _ = write_store(f"{root}/bramble/store", *sites)
    write(f"{root}/bramble/identity", "node 000102030405060708090a0b0c0d0e0f\nboot 7\n")
    write(f"{root}/bramble.toml", toml({"http": {"drain_timeout": "7s"}}))
    fill_state(f"{root}/apps/guestbook", "entries")
    shell(single, "tar czf old.tar.gz -C partition .")
    with StorageHelper(node) as helper:
        start_blank(node, helper.environment)
        command(node, "restore", f"{single.directory}/old.tar.gz", "--yes")
        assert state(helper.state_of("guestbook")) == state(f"{root}/apps/guestbook")
    assert (page(node), get(node, "http.drain_timeout")) == (b"new", "7s")
    command(node, "rollback", old[:8])
    assert page(node) == b"old"


def test_a_tar_that_lacks_something_changes_nothing(single):
    node = single.nodes[0]
    start_blank(node)
    before = page(node)

    def refused(damage: str, fixture: str = "9aff1511", cut: str = "") -> str:
        script = f"rm -rf data; tar xf {FOLDER}/{fixture}.tar.gz; {damage}; tar cf old.tar data; {cut}"
        assert shell(single, script).returncode == 0
        text = refusal(node, f"{single.directory}/old.tar", "--yes")
        assert "Nothing was changed." in text and page(node) == before and not command(node, "token", "list"), text
        return text

    assert "cut off" in refused("true", cut="truncate -s 10000 old.tar")
    assert "lacks a file of the main site" in refused("grep -rlx current data/store/objects | xargs sed -i s/c/C/")
    assert "lacks bramble.toml" in refused("rm data/bramble.toml.last")
    assert "have a mistake" in refused("echo '[[protect' >data/bramble.toml.last")
    assert "`settings`" in refused("echo >>data/settings", "cluster-settings")
    assert "`shared`" in refused("echo >>data/shared")
    assert "no data folder" in refused("rm -r data/store")
