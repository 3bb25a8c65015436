"""Actions on nodes, by command and through the API. No machine restarts here: see harness/system_helper.py."""

import json

import pytest
from dashboard.nodes import Client, member, with_helpers
from harness.cluster_settings import SHARED, no_request_fails, run
from harness.commands import as_member
from harness.dashboard import READ_ONLY_PASSWORD
from harness.pairing import KEYLESS, close, one_cluster, pairing
from harness.sharing import wait_shared
from lab import Lab
from node import BRAMBLE_OLD
from terminal import Terminal


@pytest.mark.parametrize("is_shared", [True, False])
def test_the_leader_restarts_without_a_failed_request_and_serves_again(is_shared):
    with Lab(3, SHARED if is_shared else None) as lab, with_helpers(lab) as helpers:
        wait_shared(lab) if is_shared else lab.wait_settled()
        (leader,) = [node for node in lab.nodes if node.status().signal == "leader"]
        other = lab.backups(leader)[0]
        with no_request_fails(lab, 50):
            done = run(other, "reboot", leader.name)
            assert done.returncode == 0 and "comes back by itself" in done.stdout, done
            assert leader.process.wait(60) == 0
        assert [helper.commands for helper in helpers.values() if helper.commands] == [["reboot"]]
        helpers[leader].start_node()
        lab.wait_until(
            lambda: member(other, leader)["state"] == "alive" and member(other, leader)["serving"], "it's back"
        )
        assert lab.http("/.bramble/health", leader.address).status == 200


@pytest.mark.short
def test_each_action_through_the_api(lab):
    with with_helpers(lab) as helpers:
        leader = lab.wait_settled()
        second, third = lab.backups(leader)
        api = Client(leader)
        assert "can't blink" in api.json("POST", f"/api/nodes/{second.name}/identify?seconds=5")["message"]

        api.json("POST", f"/api/nodes/{second.name}/drain")
        lab.wait_until(lambda: member(leader, second)["draining"], "it is drained")
        assert "stays out of service" in api.json("POST", f"/api/nodes/{second.name}/restart")["message"]
        second.process.wait(60)
        helpers[second].start_node()
        assert lab.wait_until(second.status, "it runs").report["node"]["draining"]
        lab.wait_formed()
        api.json("POST", f"/api/nodes/{second.status().node_id}/resume")
        lab.wait_until(lambda: not second.status().report["node"]["draining"], "it is in service")

        assert "is running" in api.error("DELETE", f"/api/nodes/{third.name}")
        assert "pull its plug" in api.json("POST", f"/api/nodes/{third.name}/poweroff")["message"]
        third.process.wait(60)
        assert [helpers[node].commands for node in (leader, second, third)] == [[], ["reboot"], ["poweroff"]]
        lab.wait_until(lambda: member(leader, third)["state"] == "left", "it has left")
        assert "isn't running" in api.error("POST", f"/api/nodes/{third.name}/restart")
        api.json("DELETE", f"/api/nodes/{third.name}")
        lab.wait_until(lambda: third.name not in second.status().members, "it is forgotten")

        assert "no node is called" in api.error("POST", "/api/nodes/nobody/restart")
        api.error("POST", f"/api/nodes/{'x' * 65}/restart", status=400)
        reader = Client(leader, password=READ_ONLY_PASSWORD, role="--read-only")
        for action in ("identify", "drain", "resume", "restart", "poweroff"):
            reader.error("POST", f"/api/nodes/{second.name}/{action}", status=403)
        for path in ("/api/logs", "/api/support"):
            reader.error("GET", path, status=403)
        assert helpers[second].commands == ["reboot"]


def test_a_new_node_is_admitted_through_the_api():
    with Lab(3, KEYLESS) as lab:
        first, second, new = lab.nodes
        lab.start(first, second)
        lab.wait_until(lambda: one_cluster(lab, first, second), "two are a cluster")
        close(lab, first, second)
        api = Client(first, first.address)
        assert "no node is asking" in api.error(
            "POST", "/api/pairing/admit", {"fingerprint": "0123-4567-89ab-cdef-0123"}
        )
        api.error("POST", "/api/pairing/admit", {"fingerprint": "0123"}, status=400)
        api.json("POST", "/api/pairing/open")
        assert pairing(first)["standing"] == "open"
        api.json("POST", "/api/pairing/close")
        lab.wait_until(lambda: {pairing(node)["standing"] for node in (first, second)} == {"closed"}, "it is closed")
        new.start()
        (asking,) = lab.wait_until(lambda: pairing(first)["asking"], "it asks")
        lab.wait_until(
            lambda: asking["fingerprint"].encode() in lab.http("/.bramble/", new.address).body, "it shows it"
        )
        api.json("POST", "/api/pairing/admit", {"fingerprint": asking["fingerprint"]})
        lab.wait_until(lambda: one_cluster(lab, *lab.nodes), "it has joined")


def test_a_restart_that_cannot_work_says_why(lab):
    by_hand, broken, refusing = lab.nodes
    with with_helpers(lab) as helpers:
        lab.wait_settled()
        by_hand.stop()
        by_hand.start()
        lab.wait_formed()
        for asked in (by_hand, broken):
            done = run(asked, "reboot", by_hand.name, "--json")
            assert done.returncode == 1 and "wasn't started by its systemd service" in json.loads(done.stdout)["error"]

        broken.stop()
        broken.start(environment={"BRAMBLE_HELPER": broken.directory + "/missing"})
        lab.wait_formed()
        done = run(by_hand, "poweroff", broken.name)
        assert done.returncode == 1 and "bramble-helper.socket" in done.stderr, done

        done = as_member(refusing, "reboot")
        assert done.returncode == 1 and "Only root" in done.stderr, done
        assert not helpers[refusing].commands
        helpers[refusing].failure = "Operation inhibited by a backup"
        assert run(refusing, "reboot").returncode == 0
        lab.wait_until(
            lambda: "inhibited by a backup" in run(by_hand, "logs", "--level", "error").stdout, "it is logged"
        )
        assert all(node.running for node in lab.nodes)


def test_at_a_terminal_the_last_node_asks_first(single):
    (node,) = single.nodes
    with with_helpers(single) as helpers:
        single.wait_formed()
        for answer, status in (("n", 1), ("y", 0)):
            with Terminal(node.command("poweroff", "--config", node.config_path), columns=200) as terminal:
                single.wait_until(lambda: terminal.read() or "Switch it off?" in terminal.output, "it asks")
                assert "last node that serves the site" in terminal.output and "pull its plug" in terminal.output
                assert not helpers[node].commands
                terminal.type(answer + "\n")
                assert terminal.wait() == status
        node.process.wait(60)
        assert helpers[node].commands == ["poweroff"]


@pytest.mark.mixed
@pytest.mark.usefixtures("before_cluster_settings")
def test_an_older_node_is_named_as_such():
    with Lab(2) as lab:
        new, old = lab.nodes
        old.program = BRAMBLE_OLD
        lab.start()
        lab.wait_formed()
        done = run(new, "reboot", old.name)
        assert done.returncode == 1 and "older version" in done.stderr, done
        report = json.loads(run(new, "logs", "--json").stdout)
        assert [(node["name"], node["reason"]) for node in report["missing"]] == [(old.name, "older_version")]
        assert {line["node"] for line in report["lines"]} == {new.name}
