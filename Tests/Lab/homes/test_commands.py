"""`bramble home`: invitations, joining, follow-only homes and removal."""

import json
import os
import shutil
import socket
import subprocess
import textwrap

import pytest
from harness.links import entries, refusal, sees, wait_linked
from namespace import socket_in


def link_status(internet, home):
    return internet.visitor.get(f"https://{home.public_address}/.bramble/link", verify=False).status


def invite(home, name, *options):
    return home.json("home", "invite", name, "--address", home.public_address, *options)["code"]


@pytest.mark.short
def test_a_home_behind_cgnat_joins_with_a_pasted_code_and_is_removed(internet):
    home, parents = internet.add_home("home"), internet.add_home("parents", cgnat=True)
    internet.start()
    assert link_status(internet, home) == 404
    assert home.json("home", "list") == {"homes": [], "invited": []}
    code = invite(home, "parents")
    assert home.json("home", "list")["invited"] == ["parents"]
    assert "replace those of this home" in refusal(parents, "join", code)
    parents.bramble("home", "join", "-", "--yes", typed=textwrap.fill(code, 40) + "\n")
    wait_linked(home, parents)
    assert "reachable" in next(line for line in home.bramble("home", "list").splitlines() if "parents" in line)
    assert "serves on alone" in home.bramble("home", "remove", "parents")
    internet.wait_until(lambda: entries(parents.nodes[0])["parents"].get("removed"), "the removed home knows")
    internet.wait_until(lambda: link_status(internet, home) == 404, "nobody is expected any more")
    assert parents.http().status == 200
    assert code[-40:] not in home.nodes[0].log() + parents.nodes[0].log()


def test_used_expired_withdrawn_and_garbled_codes_are_refused(internet):
    home, parents, thief = internet.add_home("home", nodes=2), internet.add_vps("parents"), internet.add_vps("thief")
    internet.start()
    expired, withdrawn, code = invite(home, "late", "--valid-for", "1s"), invite(home, "no"), invite(home, "parents")
    home.bramble("home", "remove", "no")
    internet.wait_until(lambda: home.json("home", "list")["invited"] == ["parents"], "the code expires")
    assert "has expired or was withdrawn" in refusal(thief, "join", expired, "--yes")
    assert "has expired or was withdrawn" in refusal(thief, "join", withdrawn, "--yes")
    assert "incomplete" in refusal(thief, "join", code[:-3], "--yes")
    assert "This home has made the code" in refusal(home, "join", code, "--yes")
    parents.bramble("home", "join", "--yes", typed=code)
    home.kill_worker()
    assert "already used" in refusal(thief, "join", code, "--yes")
    assert thief.json("home", "list")["homes"] == []
    assert "is linked with home" in refusal(parents, "join", code, "--yes")
    assert "is taken" in refusal(home, "invite", "parents")
    assert list(entries(home.running[0])) == ["home", "parents"]
    history = home.bramble("config", "history") + home.bramble("config", "show")
    assert "files.homes" not in history


def test_three_homes_find_each_other_and_a_follower_changes_nothing(internet):
    home, vps, friend = internet.add_home("flat"), internet.add_vps("vps"), internet.add_home("friend", cgnat=True)
    internet.start()
    home.bramble("home", "rename", "flat")
    vps.bramble("home", "join", invite(home, "vps"), "--yes", "--address", vps.public_address)
    friend.bramble("home", "join", invite(home, "friend", "--follow-only"), "--yes")
    wait_linked(vps, friend)
    assert entries(vps.nodes[0])["friend"]["follow_only"]
    for words in (("invite", "other", "--address", "a.example"), ("remove", "vps"), ("rename", "boss")):
        assert "only follows" in refusal(friend, *words)
    assert "has left" in friend.bramble("home", "remove", "friend")
    internet.wait_until(lambda: list(entries(home.nodes[0])) == list(entries(vps.nodes[0])) == ["flat", "vps"], "gone")
    assert sees(home, vps)


def test_a_home_that_was_off_learns_of_its_removal_and_can_be_invited_again(internet):
    home, parents = internet.add_home("home"), internet.add_home("parents", cgnat=True)
    internet.start()
    internet.link(home, parents)
    parents.nodes[0].stop()
    assert "is told when it connects" in home.bramble("home", "remove", "parents")
    home.publish({"index.html": "after the removal"})
    parents.nodes[0].start(write=False)
    internet.wait_until(lambda: entries(parents.nodes[0])["parents"].get("removed"), "the removed home knows")
    parents.wait_formed()
    assert b"after the removal" not in parents.http().body
    internet.link(home, parents)
    wait_linked(home, parents)


def test_a_home_behind_cgnat_invites_one_that_it_can_reach(internet):
    home, vps = internet.add_home("home", cgnat=True), internet.add_vps("vps")
    internet.start()
    assert "--address" in refusal(home, "invite", "vps")
    code = home.json("home", "invite", "vps", "--their-address", vps.public_address)["code"]
    vps.bramble("home", "join", code, "--yes")
    wait_linked(home, vps)


def test_only_root_links_homes(internet):
    home = internet.add_home("home")
    internet.start()
    node = home.nodes[0]
    program = shutil.copy(node.program, internet.directory)
    for path in (internet.directory, home.directory, node.directory):
        os.chmod(path, 0o755)
    member = {"user": 65534, "group": os.stat(node.socket_path).st_gid, "capture_output": True, "text": True}

    def run(*words):
        return subprocess.run([program, "home", *words, "--json", "--socket", node.socket_path], check=False, **member)

    assert "only root" in json.loads(run("invite", "parents", "--address", "a.example").stdout)["error"]
    assert run("list").returncode == 0


def test_connections_without_a_key_are_limited_and_keep_nobody_out(internet):
    home, parents = internet.add_vps("home"), internet.add_home("parents", cgnat=True)
    internet.start()
    code = invite(home, "parents")
    internet.wait_until(lambda: link_status(internet, home) == 426, "the worker listens")
    upgrade = (
        "GET /.bramble/link HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
        "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
    )
    wires = [socket_in(internet.visitor.namespace, socket.AF_INET, socket.SOCK_STREAM) for _ in range(20)]
    for wire in wires:
        wire.settimeout(60)
        wire.connect((home.public_address, 80))
        wire.sendall(upgrade.encode())
        assert wire.recv(12) == b"HTTP/1.1 101"
    wires[-1].sendall(b"\x82\x84\0\0\0\0junk" * 100)
    parents.bramble("home", "join", code, "--yes")
    wait_linked(home, parents)
    for wire in wires:
        with wire:
            while wire.recv(4096):
                pass
