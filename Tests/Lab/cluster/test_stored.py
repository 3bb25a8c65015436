"""What is acknowledged is on the disks: full and unwritable cards, and power cuts."""

import contextlib
import itertools
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from harness.cluster_settings import config, get, run, wait_warning
from harness.dashboard import PASSWORD, set_password
from harness.dashboard_access import call, role, scoped_token, sign_in, try_password
from harness.ext4_disk import Ext4Disk
from harness.programs import SETTINGS
from harness.releases import all_serve, releases, write
from lab import Lab
from node import PROJECT, Node

BLOG = "blog.example.org"
NEW_PASSWORD = "another long password"


@contextlib.contextmanager
def cluster(nodes: int) -> Iterator[tuple[Lab, list[Ext4Disk]]]:
    with Lab(nodes) as lab:
        disks = [Ext4Disk(node) for node in lab.nodes]
        for disk in disks:
            disk.power_on()
        lab.wait_formed()
        yield lab, disks


def say(node: Node, *words: str, typed: str = "", code: int = 0) -> str:
    """The output of a command, on one line."""
    done = run(node, *words, typed=typed)
    assert done.returncode == code, done
    return " ".join((done.stdout + done.stderr).split())


def publish(node: Node, text: str, *options: str, code: int = 0) -> str:
    write(f"{node.directory}/public/index.html", text)
    return say(node, "publish", f"{node.directory}/public", "--force", *options, code=code)


def test_changes_on_full_cards_survive_a_power_cut_on_each_node():
    with cluster(2) as (lab, disks):
        first = lab.nodes[0]
        set_password(first)
        token = scoped_token(first, "admin")
        for text in ("one", "two", "three"):
            publish(first, text)
        publish(first, "blog", "--site", BLOG)
        removed = releases(first)[2]["number"]
        with disks[0].filling(), disks[1].filling():
            config(first, "set", "site.listings", "true")
            say(first, "rollback")
            say(first, "releases", "remove", str(removed))
            say(first, "sites", "remove", BLOG)
            said = [
                say(first, "password", "--admin", typed=NEW_PASSWORD + "\n"),
                say(first, "token", "revoke", "admin"),
            ]
            assert all("on every node" in text for text in said), said
            for disk in disks:
                disk.cut_power()
        for disk in disks:
            node = disk.node
            disk.power_on()
            assert role(node, token) == 401
            assert (try_password(node, PASSWORD), try_password(node, NEW_PASSWORD)) == (401, 200)
            all_serve(lab, "two", node)
            assert get(node, "site.listings") is True and BLOG not in say(node, "sites")
            assert removed not in [release.get("number") for release in releases(node)]
            node.kill()


def test_the_reserve_outlasts_many_changes_without_a_free_block_or_inode():
    with cluster(1) as (lab, (disk,)):
        node = lab.nodes[0]
        token = scoped_token(node, "admin")
        assert role(node, token) == "admin"
        Path(disk.path, "filler").touch()
        Path(disk.path, "many").mkdir()
        with contextlib.suppress(OSError):
            for number in itertools.count():
                Path(disk.path, "many", str(number)).touch()
        with disk.filling():
            for number in range(40):
                assert call(node, "POST", "/api/tokens", token, {"name": f"{number:060}"})[0] == 200
                say(node, "resume" if number % 2 else "drain", "--no-wait")
            say(node, "token", "revoke", "admin")
            disk.cut_power()
        disk.power_on()
        assert role(node, token) == 401


def test_a_change_that_no_card_stores_fails_but_is_obeyed_and_stored_later():
    with cluster(2) as (lab, disks):
        first, second = lab.nodes
        set_password(first)
        token, session = scoped_token(first, "admin"), sign_in(first)
        publish(first, "one")
        publish(first, "two")
        for disk in disks:
            disk.set_writable(False)
        said = [
            say(first, "token", "revoke", "admin", code=1),
            str(call(first, "DELETE", "/api/session", session)[1]["error"]["message"]),
            say(first, "password", "--admin", typed=NEW_PASSWORD + "\n", code=1),
            publish(first, "blog", "--site", BLOG, code=1),
            publish(first, "draft", "--draft", code=1),
            say(first, "sites", "remove", BLOG, code=1),
            say(first, "drain", second.name, code=1),
            say(first, "resume", second.name, code=1),
            say(first, "rollback", code=1),
        ]
        assert all("n1 and n2 can't write to their cards" in text for text in said), said
        assert {role(node, bearer) for node in lab.nodes for bearer in (token, session)} == {401}
        wait_warning(first, "forgets changes to tokens and passwords")
        disks[1].set_writable(True)
        assert "n1 can't write to its card" in say(first, "token", "new", "--name", "next")
        for disk in disks:
            disk.cut_power()
        disks[1].power_on()
        assert role(second, token) == 401


def test_a_node_that_cannot_store_the_settings_obeys_revocations_also_after_a_restart():
    with cluster(2) as (lab, (_, disk)):
        first, behind = lab.nodes
        set_password(first)
        token = scoped_token(first, "admin")
        assert role(behind, token) == "admin"
        # Like a card that was full before its version had a reserve.
        shutil.rmtree(f"{disk.path}/reserve", ignore_errors=True)
        Path(disk.path, "reserve").touch()
        with disk.filling():
            run(first, "config", "set", "site.listings", "true")
            said = say(first, "token", "revoke", "admin")
            say(first, "password", "--admin", typed=NEW_PASSWORD + "\n")
            assert (role(behind, token), try_password(behind, PASSWORD)) == (401, 401)
            assert "n2 can't write to its card" in said and "every node" not in said
            disk.cut_power()
        disk.power_on()
        assert (role(behind, token), try_password(behind, PASSWORD)) == (401, 401)
        assert get(behind, "site.listings") is False


def test_an_app_drain_and_a_forgotten_node_survive_a_power_cut():
    with cluster(2) as (lab, (disk, _)):
        node, gone = lab.nodes
        write(f"{node.directory}/app.toml", Path(node.config_path).read_text(encoding="utf-8") + SETTINGS)
        shutil.copy(f"{node.directory}/app.toml", node.config_path)
        node.reload()
        lab.wait_until(lambda: node.status().report.get("apps"), "it has the app")
        gone.stop()
        lab.wait_until(lambda: node.status().members[gone.name] == "left", "it has left")
        with disk.filling():
            say(node, "drain", "--no-wait", "--app", "guestbook")
            say(node, "forget", gone.name)
            disk.cut_power()
        node.start(through=disk.through, write=False)
        lab.wait_formed(node)
        assert "guestbook" in Path(disk.path, "drained-apps").read_text(encoding="utf-8")
        assert "on every node" in say(node, "token", "new", "--name", "next")


def test_a_removed_ssh_key_stops_working_on_a_card_that_cannot_be_written():
    with Lab(2) as lab:
        first, broken = lab.nodes
        disk, card_file = Ext4Disk(broken), f"{lab.directory}/authorized_keys"
        for node, through in ((first, ()), (broken, disk.through)):
            node.start(through=through, environment={"BRAMBLE_SSH_KEYS": card_file})
        lab.wait_formed()
        for name in ("kept", "lost"):
            path = f"{lab.directory}/{name}"
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", name, "-f", path], check=True)
            say(first, "ssh-key", "add", f"{path}.pub")

        def accepted() -> int:
            script = f"{PROJECT}/overlays/rootfs/usr/lib/bramble/list-ssh-keys"
            files = [card_file, f"{disk.path}/ssh-keys", f"{broken.socket_path}.ssh-keys"]
            return len(subprocess.check_output([script, *files]).splitlines())

        assert accepted() == 2
        disk.set_writable(False)
        run(first, "ssh-key", "remove", "lost")
        assert accepted() == 1
