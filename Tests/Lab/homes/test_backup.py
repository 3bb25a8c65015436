"""An app's `backup` names another home, which may be behind CGNAT."""

import base64
import hashlib
import json
import socket
import sys

import pytest
from harness.internet import Internet
from harness.internet_homes import Home
from harness.programs import Program, ask, well
from harness.raw_http import until
from namespace import socket_in
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block  # noqa: E402


def linked(internet: Internet, settings: str, nodes: int = 1) -> tuple[Home, Home, Program]:
    """Two homes with these apps, and the only copy that runs: in the second one, behind CGNAT."""
    home, parents = internet.add_home("home", nodes=nodes), internet.add_home("parents", cgnat=True)
    program = Program.outside(parents.nodes[0].namespace, "parents")
    home.start(sections=settings)
    parents.start()
    home.wait_formed()
    parents.wait_formed()
    internet.link(home, parents)
    internet.wait_until(lambda: well(parents.nodes[0]), "the app runs in the other home")
    return home, parents, program


def backups(home: Home) -> list[dict]:
    """The backups in the status of the first app."""
    return [copy for copy in home.running[0].status().report["apps"][0]["copies"] if not copy["node"]]


def wait_answered(home: Home) -> None:
    """Waits until the app answers at each node."""
    for node in home.running:
        home.wait_until(lambda node=node: home.http("/guestbook/", node.address).status == 200, "the backup answers")


def test_every_node_reaches_the_app_behind_cgnat_also_after_a_takeover(internet):
    home, parents, _ = linked(internet, block("apps.md", 'backup = ["parents"]'), nodes=3)
    wait_answered(home)
    answer = internet.visitor.get(f"http://{home.public_address}/guestbook/a?b=c", "-H", "X-Real-IP: 10.0.0.1")
    asked = json.loads(answer.body)
    headers = dict(asked["headers"])
    assert (asked["app"], asked["path"], answer.headers["x-served-from"]) == ("parents", "/guestbook/a?b=c", "home")
    assert headers["x-real-ip"] == headers["x-forwarded-for"] == internet.visitor.address
    assert (headers["host"], headers["x-forwarded-proto"]) == (home.public_address, "http")

    body = bytes(range(256)) * 20_000
    for node in home.nodes:
        sent = ask(home, address=node.address, method="POST", body=body, timeout=60)
        assert sent["sha256"] == hashlib.sha256(body).hexdigest()
        assert len(home.http("/guestbook/?bytes=5000000", node.address, timeout=60).body) == 5_000_000
    assert home.http("/guestbook/until-end").body == b"until the end"
    with socket_in(home.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(20)
        wire.connect((home.nodes[0].address, 80))
        wire.sendall(b"GET /guestbook/ HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n")
        assert until(wire, b"\r\n\r\n").startswith(b"HTTP/1.1 101 ")
        wire.sendall(b"hello")
        assert until(wire, b"HELLO") == b"HELLO"

    home.wait_until(lambda: [(b["name"], b["state"], b["requests"] > 0) for b in backups(home)]
                    == [("parents", "backup", True)], "the status counts the requests")  # fmt: skip
    assert "parents" in home.bramble("app", "status", "guestbook")
    assert "guestbook: parents answers if no node can" in home.running[0].run("status").stdout
    assert backups(parents) == []

    home.kill_worker()
    wait_answered(home)
    Program(home.running[0])
    home.wait_until(lambda: ask(home)["app"] != "parents", "the home's own copy answers again")


def test_homes_that_back_each_other_up_do_not_loop(internet):
    settings = block("apps.md", 'backup = ["parents"]').replace('["parents"]', '["home", "parents", "nowhere"]')
    home, parents, program = linked(internet, settings)
    wait_answered(home)
    program.kill()
    for place in (home, parents):
        place.wait_until(lambda place=place: place.http("/guestbook/").status == 503, "nobody answers")
    home.wait_until(lambda: "doesn't answer in that home" in backups(home)[0].get("problem", ""), "the status says why")
    assert "no linked home has this name" in backups(home)[1]["problem"]

    Program.outside(home.nodes[0].namespace, "home")
    wait_answered(parents)
    assert ask(parents)["app"] == "home"
    internet.cut(home)
    parents.wait_until(lambda: "no link" in backups(parents)[0].get("problem", ""), "the status says so", timeout=180)
    assert parents.http("/guestbook/").status == 503


def test_a_home_that_only_follows_can_be_a_backup_but_cannot_use_one(internet):
    home, cloud = internet.add_home("home"), internet.add_home("cloud")
    program = Program.outside(cloud.nodes[0].namespace, "cloud")
    home.start(sections=block("apps.md", 'backup = ["parents"]').replace('["parents"]', '["home", "cloud"]'))
    cloud.start()
    home.wait_formed()
    cloud.wait_formed()
    internet.link(home, cloud, "--follow-only")
    wait_answered(home)
    assert ask(home)["app"] == "cloud"

    program.kill()
    Program.outside(home.nodes[0].namespace, "home")
    home.wait_until(lambda: well(home.nodes[0]) and not well(cloud.nodes[0]), "the app only runs in the first home")
    cloud.stays_true(lambda: cloud.http("/guestbook/", timeout=30).status == 503, "its requests are refused", 3)
    assert ask(home)["app"] == "home" and "only follows" in backups(cloud)[0]["problem"]


@pytest.mark.short
def test_the_other_home_strips_the_path_and_checks_passwords_itself(internet):
    home, parents, _ = linked(internet, block("apps.md", 'backup = ["parents"]') + "strip = true\n")
    wait_answered(home)
    asked = ask(home, "/guestbook/a/b", headers={"Remote-User": "root"})
    assert asked["path"] == "/a/b" and "remote-user" not in dict(asked["headers"])
    assert [value for name, value in asked["headers"] if name == "x-forwarded-prefix"] == ["/guestbook"]

    home.bramble("password", "ann", "--protect", "/guestbook/private", typed="a long password")
    signed_in = {"Authorization": "Basic " + base64.b64encode(b"ann:a long password").decode()}
    parents.wait_until(lambda: parents.http("/guestbook/private/").status == 401, "the page is private in both")
    assert home.http("/guestbook/private/").status == 401
    answer = home.http("/guestbook/private/", headers=signed_in, timeout=30)
    assert json.loads(answer.body)["path"] == "/private/" and "private" in answer.headers["cache-control"]


def test_a_visitor_who_does_not_read_stalls_nobody_else(internet):
    home, _, _ = linked(internet, block("apps.md", 'backup = ["parents"]'))
    wait_answered(home)
    before = home.line.bytes()
    with socket_in(home.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(60)
        wire.connect((home.nodes[0].address, 80))
        wire.sendall(b"GET /guestbook/?bytes=100000000 HTTP/1.1\r\nHost: a\r\n\r\n")
        assert wire.recv(12) == b"HTTP/1.1 200"
        home.stays_true(lambda: ask(home, timeout=30)["app"] == "parents", "others get answers", seconds=5)
        assert home.line.bytes() - before < 40_000_000
