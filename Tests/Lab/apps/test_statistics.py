"""What people are told of their apps: by the status, the metrics, the lights and `bramble check`."""

import re

import pytest
from harness.commands import command
from harness.programs import SETTINGS, Program, running
from lab import FLOATING
from node import toml


def copies(node) -> dict[str, dict]:
    """What a node says of the copies, by the names of their nodes."""
    return {copy["name"]: copy for copy in node.status().report["apps"][0]["copies"]}


@pytest.mark.short
def test_any_node_knows_what_all_visitors_got(lab):
    with running(lab):
        first, second, third = lab.nodes
        for node in lab.nodes:
            for _ in range(4):
                lab.http("/guestbook/?bytes=1000", address=node.address)
        lab.http("/guestbook/?status=500", address=third.address)

        def hours(node) -> list[tuple[int, int, int]]:
            hours = [copy["hour"] for copy in copies(node).values()]
            return [(hour["requests"], hour["errors"], hour["sent_bytes"] // 1000) for hour in hours]

        for node in lab.nodes:
            lab.wait_until(lambda node=node: hours(node) == [(4, 0, 4), (4, 0, 4), (5, 1, 4)], f"{node.name} knows all")
        assert re.search(r"all +0 +13 +1 ", command(second, "status").stdout)
        text = " ".join(command(second, "app", "status", "guestbook").stdout.split())
        assert "last hour all n1 n2 n3 requests 13 4 4 5 succeeded (2xx) 12 4 4 4" in text, text
        wanted = {
            'bramble_app_responses_total{app="guestbook",node="n1",code="2xx"} 4',
            'bramble_app_latency_seconds_count{app="guestbook",node="n1"} 4',
            'bramble_app_requests_total{app="guestbook",node="n3"} 0',
            'bramble_cluster_app_requests_last_hour{app="guestbook",node="n3"} 5',
        }
        lab.wait_until(
            lambda: wanted <= set(lab.http("/.bramble/metrics", address=first.address).body.decode().splitlines()),
            "the metrics have it",
        )

        before = copies(first)["n3"]["hour"]
        third.kill()
        lab.wait_until(
            lambda: copies(first).get("n3", {}).get("hour", before)["down_seconds"] > before["down_seconds"] + 3,
            "it is missed",
        )
        gone = copies(first)["n3"]
        assert (gone["state"], gone["problem"]) == ("down", "its node is off or out of reach")
        assert gone["hour"]["requests"] == 5 and gone["hour"]["outages"] > before["outages"]


def test_the_lights_show_that_an_app_has_died(lab):
    with running(lab) as (leader, programs):
        lab.wait_until(lambda: leader.status().signal == "leader", "all is well")
        programs[leader.name].kill()
        lab.wait_until(lambda: leader.status().signal == "attention", "they show it")
        assert lab.holders() == [leader]
        programs[leader.name] = Program(leader)
        lab.wait_until(lambda: leader.status().signal == "leader", "all is well again")


def test_check_finds_the_usual_mistakes(single):
    with running(single) as (node, _):
        for settings, words in (
            (SETTINGS.replace("8000", "8001"), "nothing listens on port 8001"),
            (SETTINGS.replace("/up", "/up?status=404"), "its check answers with status 404"),
            (SETTINGS + SETTINGS.replace('"guestbook"', '"shop"'), "/guestbook"),
            (SETTINGS + f'backup = ["http://{FLOATING}"]\n', "circle"),
        ):
            node.write_configuration(toml(node.configuration) + settings)
            done = node.run_command("check", "--config", node.config_path)
            assert words in " ".join((done.stdout + done.stderr).split()), done
