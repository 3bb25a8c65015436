"""`bramble restore` in a running cluster, as a trial, and through the dashboard."""

import json
import os
import shlex
import subprocess
import sys
from pathlib import Path

import pytest
from backups.restoring import (
    back_up,
    command,
    fill_state,
    flash,
    page,
    publish,
    refusal,
    state,
    storage,
    wait_serving,
    waiting,
)
from dhcp import Dnsmasq
from harness.cluster_settings import PEAR, PLUM, config, get, history, run, status_at, values, warnings
from harness.dashboard import PASSWORD, PORT, set_password
from harness.dashboard_access import call, new_cluster, role, scoped_token, sign_in, try_password
from harness.leases import unconfigured, wait_leased
from harness.linked_sites import BLOG
from lab import Lab, new_key
from node import PROJECT, Node

sys.path.insert(0, os.path.join(PROJECT, "Tests", "Manual"))
from blocks import block  # noqa: E402

GUESTBOOK = '{ path = "/guestbook", port = 8000 }'


@pytest.mark.short
def test_a_restore_shows_what_is_inside_and_needs_a_yes(single):
    node = single.nodes[0]
    node.start()
    wait_serving(node)
    publish(node, {"index.html": "old"})
    arguments = back_up(node)
    publish(node, {"index.html": "new"})
    done = run(node, "restore", *arguments)
    assert done.returncode == 1 and "the main site" in done.stdout and "add --yes" in done.stderr, done
    assert page(node) == b"new" and "Credentials" not in done.stdout
    # The cluster has the key itself.
    assert "bramble rollback" in run(node, "restore", arguments[0], "--yes").stdout
    assert page(node) == b"old"


@pytest.mark.short
def test_in_a_running_cluster_it_can_be_undone_and_credentials_and_state_stay():
    with Lab(2) as lab, storage(lab) as helpers:
        one, two = lab.nodes
        for node in lab.nodes:
            node.start(environment=helpers[node].environment)
            fill_state(helpers[node].state_of("guestbook"), f"old {node.name}")
        lab.wait_formed()
        publish(one, {"index.html": "old", "private/index.html": "secret", "staff/index.html": "staff"})
        publish(one, {"index.html": "old blog"}, "--site", BLOG)
        for path, value in (('protect."/private"', PLUM), ('protect."/staff"', PLUM)):
            config(one, "set", f"{path}.users.ann", value)
        config(one, "set", "app.guestbook", GUESTBOOK)
        token = scoped_token(one, "admin")
        arguments = back_up(one)

        publish(one, {"index.html": "new"})
        command(one, "sites", "remove", BLOG)
        command(one, "token", "revoke", "admin")
        config(one, "unset", 'protect."/private"')
        config(one, "set", 'protect."/staff".users.ann', PEAR)
        config(one, "set", 'protect."/later".users.ann', PLUM)
        config(one, "set", "site.listings", "true")
        entries = {node: Path(helpers[node].state_of("guestbook"), "db/entries") for node in lab.nodes}
        for path in entries.values():
            path.write_text("new", encoding="ascii")
        settings, changes, number = values(one), len(history(one)), command(one, "releases")[0]["number"]

        report = command(two, "restore", *arguments, "--yes")
        assert not report["preview"]["blank"] and not report["result"]["waiting"]
        assert report["preview"]["credentials"] == ["1 token", "2 private page users"]
        for node in lab.nodes:
            assert (page(node), page(node, host=BLOG)) == (b"old", b"old blog") and not get(node, "site.listings")
            assert [status_at(node, path) for path in ("/private/", "/later/")] == [401, 401]
            assert [status_at(node, "/staff/", login) for login in ("ann:plum", "ann:pear")] == [401, 200]
            assert role(node, token) == 401 and entries[node].read_text(encoding="ascii") == "new"
        assert len(history(one)) == changes + 1 and command(one, "releases")[0]["number"] == number + 1

        for line in report["result"]["undo"]:
            command(one, *line.split()[1:])
        lab.wait_until(lambda: page(two) == page(two, host=BLOG) == b"new", "it is undone")
        assert values(two) == settings

        command(two, "restore", *arguments, "--yes", "--credentials", "--app-state")
        for node in lab.nodes:
            assert role(node, token) == 401 and status_at(node, "/staff/", "ann:plum") == 200
            assert entries[node].read_text(encoding="ascii") == f"old {node.name}"


def test_state_without_a_node_is_kept_also_in_the_next_backup_until_a_person_decides():
    with Lab(3) as lab, storage(lab) as helpers:
        one, _, three = lab.nodes
        for node, name in zip(lab.nodes, ("pi-ash", "pi-oak", "pi-yew"), strict=True):
            node.configuration["node"]["name"] = name
            node.start(environment=helpers[node].environment)
            fill_state(helpers[node].state_of("guestbook"), name)
        lab.wait_until(lambda: all(len(node.status().alive) == 3 for node in lab.nodes), "they are one cluster")
        wait_serving(one)
        config(one, "set", "app.guestbook", GUESTBOOK)
        arguments = back_up(one)
        folder = helpers[three].state_of("guestbook")

        def restore_on_a_new_card(*options: str, environment: dict = helpers[three].environment) -> dict:
            for node in lab.nodes:
                flash(node, new_key())
            three.configuration["node"]["name"] = "pi-elm"
            three.start(environment=environment)
            wait_serving(three)
            assert "no node" in refusal(three, *arguments, "--yes", "--assign", "pi-ash=pi-fir")
            report = command(three, "restore", *arguments, "--yes", *options)
            return {entry["from"]: entry.get("to") for entry in report["preview"]["app_state"]}

        assert restore_on_a_new_card("--assign", "pi-yew=pi-elm") == {
            "pi-ash": None,
            "pi-oak": None,
            "pi-yew": "pi-elm",
        }
        assert state(folder)["db/entries"][0] == b"pi-yew" and "pi-oak from the backup waits" in warnings(three)

        back_up(three)
        assert restore_on_a_new_card(environment={}) == {"pi-ash": None, "pi-elm": "pi-elm", "pi-oak": None}
        assert "can't be installed on pi-elm" in warnings(three)
        three.stop()
        three.start(environment=helpers[three].environment)
        lab.wait_until(lambda: len(waiting(three).get("app_state", [])) == 2, "it tries again after a restart")
        assert state(folder)["db/entries"][0] == b"pi-yew"

        sudo = f'sudo() {{ shift; {shlex.join(three.command())} "$@" --config {three.config_path}; }}\n'
        subprocess.run(["bash", "-ec", sudo + block("restore.md", "restore assign")], check=True, timeout=120)
        lab.wait_until(lambda: len(waiting(three)["app_state"]) == 1, "it is installed")
        assert state(folder)["db/entries"][0] == b"pi-oak"
        command(three, "restore", "assign", "pi-ash=drop")
        command(three, "restore", "cancel")
        assert not waiting(three) and not lab.holders()

        def has_copy() -> bool:
            return (
                subprocess.run(["grep", "-rqs", "db/entries", f"{three.data_path}/store"], check=False).returncode == 0
            )

        lab.wait_until(lambda: not has_copy(), "the copies are deleted")


def test_a_trial_takes_the_lease_and_the_name_only_when_it_is_confirmed():
    with unconfigured(2) as lab, Dnsmasq(lab) as server:
        real, trial = lab.nodes
        real.configuration["floating"]["mdns"] = "garden"
        real.start()
        address = wait_leased(lab, real)
        publish(real, {"index.html": "old"})
        arguments = back_up(real)
        publish(real, {"index.html": "real"})
        flash(trial, new_key())
        trial.start()
        own = wait_leased(lab, trial)

        assert command(trial, "restore", *arguments, "--yes")["result"]["waiting"] == ["the floating address"]
        trial.stop()
        trial.start()
        assert wait_leased(lab, trial) == own != address and lab.http("/", own).body == b"old"
        assert lab.holders(address) == [real] and lab.http("/", address).body == b"real"
        assert get(trial, "floating.mdns") == "bramble" and len(server.leases()) == 2
        assert "garden" in run(trial, "restore", "status").stdout

        real.kill()
        command(trial, "restore", "confirm")
        lab.wait_until(lambda: lab.holders(address) == [trial] and lab.http("/", address).body == b"old", "it has it")
        assert get(trial, "floating.mdns") == "garden" and "No restore waits" in refusal(trial, "confirm")
        trial.stop()
        trial.start()
        assert wait_leased(lab, trial) == address


def test_new_nodes_that_pair_with_a_restored_one_get_everything():
    with new_cluster(4) as lab:
        first, *others = lab.nodes
        first.start()
        wait_serving(first)
        publish(first, {"index.html": "old"})
        token = scoped_token(first, "read")
        arguments = back_up(first)
        flash(first, "")
        del first.configuration["cluster"]
        first.start()
        wait_serving(first)
        command(first, "restore", *arguments, "--yes")
        key = first.status().report["cluster"]["key_fingerprint"]
        lab.start(*others)
        for node in others:
            lab.wait_until(lambda node=node: page(node) == b"old" and role(node, token) == "read", "it has everything")
        assert {node.status().report["cluster"]["key_fingerprint"] for node in lab.nodes} == {key}


def upload(node: Node, session: str, content: bytes, key: str) -> tuple[int, dict]:
    """Sends a file to the API."""
    headers = {"Authorization": f"Bearer {session}", "Bramble-Recovery-Key": key}
    answer = node.lab.http("/api/restore", node.address, "POST", headers, PORT, timeout=120, body=content)
    return answer.status, json.loads(answer.body)


def test_the_dashboard_keeps_its_user_signed_in(single):
    node, chosen = single.nodes[0], "a password for the new card"
    node.start()
    wait_serving(node)
    publish(node, {"index.html": "old", "photo.txt": os.urandom(1 << 20).hex()})
    set_password(node)
    old_session = sign_in(node)
    config(node, "set", "dashboard.enabled", "false")
    file, _, key_file = back_up(node)
    content, key = Path(file).read_bytes(), Path(key_file).read_text(encoding="ascii").strip()
    flash(node, new_key())
    node.start()
    wait_serving(node)
    set_password(node, chosen)
    session = sign_in(node, chosen)

    assert upload(node, old_session, b"", key)[0] == 401
    for body, sent_key, code in (
        (content, "", "needs_key"),
        (content, "x", "wrong_key"),
        (content[:-9], key, "cut_off"),
    ):
        status, answer = upload(node, session, body, sent_key)
        assert (status, answer["error"]["code"]) == (422, code)
    for options, password, other in (({}, chosen, PASSWORD), ({"credentials": True}, PASSWORD, chosen)):
        status, preview = upload(node, session, content, key)
        assert status == 200 and "access to the dashboard" in preview["waiting"], preview
        status, result = call(node, "POST", f"/api/restore/{preview['id']}/apply", session, options)
        assert status == 200 and page(node) == b"old", result
        assert (role(node, session), role(node, old_session)) == ("admin", 401)
        assert (try_password(node, password), try_password(node, other)) == (200, 401)
    assert call(node, "POST", f"/api/restore/{preview['id']}/apply", session, {})[0] == 409
    assert call(node, "DELETE", "/api/restore-confirmation", session)[0] == 200 and not waiting(node)
