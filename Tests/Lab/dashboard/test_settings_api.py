"""The settings through the API, and changes that are undone unless they are kept."""

import json
import re

import pytest
from dashboard.nodes import Client
from harness.cluster_settings import config, get, history, refusal, run, values, wait_value, wait_warning, wait_well
from harness.dashboard import READ_ONLY_PASSWORD
from harness.dashboard_access import edits
from lab import FLOATING, Lab

SECRET = "hunter2-hunter2"
APP = {"path": "/book", "port": 8000, "env": {"KEY": SECRET}}
NEW_ADDRESS = "10.77.0.251"


def rows(api: Client) -> dict[str, dict]:
    """The table of settings, by path."""
    return {row["path"]: row for row in api.json("GET", "/api/settings")["settings"]}


def client_of(lab: Lab) -> Client:
    """Starts all nodes, and signs in at the floating address."""
    lab.start()
    return Client(lab.wait_formed())


@pytest.mark.short
def test_several_edits_are_one_change_and_no_reply_has_a_secret(single):
    api, (node,) = client_of(single), single.nodes
    changes = {"git.build": "hugo", "git.folder": "public", "app.book": APP, "dns.secret": SECRET}
    assert len(api.json("PATCH", "/api/settings", edits(changes, dry_run=True))["differences"]) == 4
    assert "git.build" not in values(node)
    report = api.json("PATCH", "/api/settings", edits(changes))
    assert report["nodes"]["applied"] == [node.name] and "undo_after" not in report
    assert len(history(node)[0]["differences"]) == 4 and get(node, "git.build") == "hugo"

    table = rows(api)
    assert table["app"]["value"] == {"book": APP | {"env": {"KEY": "<secret>"}}}
    assert table["http.port"]["schema"].items() >= {"type": "integer", "max": "65535", "default": 80}.items()
    assert table["log.level"]["per_node"] and table["cluster.port"]["needs_restart"]
    assert table["dashboard.port"]["can_lock_out"] and not table["git.build"]["is_default"]
    shown = [api.request("GET", f"/api/settings{path}").body.decode() for path in ("", "/history", "/diff")]
    key = node.configuration["cluster"]["key"]
    assert not [text for text in [*shown, json.dumps(report), node.log()] if SECRET in text or key in text]
    assert not api.json("PATCH", "/api/settings", edits({"app.book": table["app"]["value"]["book"]}))["differences"]

    api.json("PATCH", "/api/settings", {"undo": report["id"]})
    assert "app.book" not in values(node)


def test_a_refused_change_names_its_fields_and_changes_nothing(single):
    api, (node,) = client_of(single), single.nodes
    before = values(node)

    def problems(body: dict) -> list[dict]:
        answer = api.request("PATCH", "/api/settings", body)
        assert answer.status == 422 and SECRET.encode() not in answer.body, answer
        return json.loads(answer.body)["error"].get("fields", [])

    found = problems(edits({"http.port": 0, "site.listings": True, "app.book": APP | {"port": "many"}}))
    assert {problem["path"] for problem in found} == {"http.port", "app.book.port"}
    assert [problem["line"] for problem in problems({"toml": "[http]\n\nport = 0\n"})] == [3]
    assert "belongs to one node" in api.error("PATCH", "/api/settings", edits({"log.level": "debug"}), 422)
    assert "Did you mean http.port" in api.error("PATCH", "/api/settings", edits({"http.prot": 1}), 422)
    for body in ({}, edits({}, toml=""), edits({}, undo_after=3601), edits({f"app.a{n}": APP for n in range(101)})):
        api.error("PATCH", "/api/settings", body, 400)
    api.error("PUT", "/api/private-pages/users", {"path": "/a", "user": "ann", "password": "short"}, 422)
    api.error("PUT", "/api/private-pages/users", {"path": "/a", "user": "a:b", "password": SECRET}, 422)
    api.error("PUT", "/api/certificate", {"chain": "no certificate"})
    api.error("POST", "/api/ssh-keys", {"keys": "no key"})
    api.error("POST", "/api/homes/join", {"code": "no code"}, 400)
    api.error("POST", "/api/outside-check", {"name": "not a name"}, 400)
    api.error("PUT", "/api/tunnels/cloudflare", {"token": "no token"}, 400)
    api.error("DELETE", "/api/tunnels/none", status=404)
    api.error("POST", "/api/settings/keep", {})
    assert values(node) == before

    reader = Client(node, password=READ_ONLY_PASSWORD, role="--read-only")
    for path in ("settings", "settings/history", "settings/diff", "ssh-keys", "homes", "certificate"):
        reader.error("GET", f"/api/{path}", status=403)


def test_of_two_editors_nobody_overwrites_the_other_unasked(single):
    api, (node,) = client_of(single), single.nodes
    table = api.json("GET", "/api/settings")
    config(node, "set", "git.branch", "theirs")
    stale = {"original": table["toml"], "revision": table["revision"]}
    api.json("PATCH", "/api/settings", stale | {"toml": table["toml"] + "[site]\nlistings = true\n"})
    assert get(node, "git.branch") == "theirs" and get(node, "site.listings") is True
    for body in (stale | {"toml": table["toml"] + '[git]\nbranch = "mine"\n'},
                 edits({"git.branch": "mine"}, revision=table["revision"])):
        assert 'git.branch to "theirs"' in api.error("PATCH", "/api/settings", body)
    assert get(node, "git.branch") == "theirs"


def test_a_lockout_is_undone_once_although_its_node_dies(lab):
    api, leader = client_of(lab), lab.wait_settled()
    change = edits({"http.show_status_to": "nobody"})
    assert api.json("PATCH", "/api/settings", change | {"dry_run": True})["undo_after"] == 60
    report = api.json("PATCH", "/api/settings", change | {"undo_after": 30})
    assert api.request("GET", "/api/settings").status == 403
    count = len(history(leader))
    leader.kill()
    others = lab.backups(leader)
    wait_value(lab, "http.show_status_to", None, *others)
    leader.start(write=False)
    lab.wait_formed()
    wait_value(lab, "http.show_status_to", None)
    changes = api.json("GET", "/api/settings/history")["changes"]
    assert len(changes) == count and "nobody kept it within 30 s" in changes[0]["undone"]
    assert "already been undone" in api.error("POST", "/api/settings/keep", {"change": report["id"]})
    wait_well(lab)


def test_a_single_node_undoes_a_change_after_its_restart(single):
    single.start()
    node = single.wait_formed()
    assert "undone in 10 s" in config(node, "set", "floating.addresses", NEW_ADDRESS, "--undo-after", "10s")
    node.kill()
    node.start(write=False)
    single.wait_until(lambda: single.holders(FLOATING) and not single.holders(NEW_ADDRESS), "the old address is back")
    assert "nobody kept it" in config(node, "history")
    assert run(node, "config", "unset", "site.listings", "--undo-after", "2h").returncode == 64


def test_a_kept_change_stays_although_the_unplugged_leader_undoes_it(lab):
    lab.start()
    leader = lab.wait_settled()
    other = lab.backups(leader)[0]
    api = Client(leader, other.address)
    config(leader, "set", "site.listings", "true", "--undo-after", "40s")
    lab.pull(leader)
    waiting = api.json("GET", "/api/settings")["provisional"]
    assert waiting["paths"] == ["site.listings"] and waiting["seconds_left"] <= 40
    wait_warning(other, "bramble config keep")
    assert "still waits" in refusal(other, "set", "git.branch", "live", "--undo-after", "40s")
    assert f"Change {waiting['id']} is in force" in config(other, "keep")
    api.json("POST", "/api/settings/keep", {"change": waiting["id"]})
    wait_value(lab, "site.listings", None, leader)
    lab.replug(leader)
    wait_value(lab, "site.listings", "true")
    wait_well(lab)
    assert not [node for node in lab.nodes if "undone" in history(node)[0]]
    assert re.search(rf"listings = true # command on \S+ change {waiting['id']}\b(?!-)", config(leader, "show"))
