"""Systems that don't work: each undoes itself on the first node, and never reaches the second."""

import contextlib
import os
from collections.abc import Iterator

import pytest
from harness.alert_services import inline_table, stand_ins
from harness.cluster_settings import config, run, warnings
from harness.programs import SETTINGS, Program, well
from harness.releases import write
from lab import Lab
from node import Node
from updates.card import Card, System
from updates.cluster import ONE_NODE, cluster, order, status, update, visitor, wait_phase, wait_state, wait_trial

BLOG = "blog.example.org"


def wait_undone(lab: Lab, all_cards: list[Card], card: Card) -> str:
    """Waits until the card is back in service with its old system, and returns why the version is blocked."""
    lab.wait_until(lambda: card.boots == ["2.0", "1.0"], "it goes back", ONE_NODE)
    failure = wait_state(lab, "failed")
    lab.wait_until(lambda: lab.http("/.bramble/health", card.node.address).status == 200, "it is in service")
    assert [(block["version"], block["reason"]) for block in failure["blocked"]] == [("2.0", failure["message"])]
    assert [other.sent("install") for other in all_cards] == [int(other is card) for other in all_cards]
    assert {other.confirmed_version for other in all_cards} == {"1.0"}
    return failure["message"]


@contextlib.contextmanager
def alert_about(lab: Lab, reason: str) -> Iterator[None]:
    """Expects an alert with this reason when the block ends, and its end once the owner has taken note."""
    with stand_ins(lab.client) as services:
        config(lab.nodes[0], "set", "alert.json", inline_table(services.fields("json")))
        yield
        lab.wait_until(lambda: ("update", "2.0", "raised") in services.events(), "the alert arrives", ONE_NODE)
        assert any(reason in text for text in services.texts("json"))
        assert all(reason in warnings(node) for node in lab.nodes)
        update(lab.nodes[1], "cancel")
        lab.wait_until(lambda: ("update", "2.0", "resolved") in services.events(), "the alert ends", ONE_NODE)
        assert not any(reason in warnings(node) for node in lab.nodes)
        assert "Version 2.0 is blocked" in order(lab.nodes[2], "2.0", code=1)


@pytest.mark.short
def test_neighbours_send_back_a_node_that_serves_wrong_pages_before_a_visitor_sees_them():
    with cluster(2) as (lab, all_cards), visitor(lab) as pages:
        for card in all_cards:
            card.install_time = card.boot_time = 0.2
        order(lab.nodes[0], "2.0", "pages")
        card = wait_trial(lab, all_cards)
        assert wait_undone(lab, all_cards, card) == f"{card.node.name} served / with the wrong content."
    assert len({page.body for page in pages.fetched}) == 1


@pytest.mark.parametrize(
    ("fault", "reason"),
    [
        ("types", "served / with the wrong content type"),
        ("network", "couldn't reach any other node"),
        ("root", "The system didn't come up"),
        ("crash", "The system didn't come up"),
    ],
)
def test_a_bad_system_undoes_itself_and_an_alert_says_why(fault, reason):
    with cluster() as (lab, all_cards), alert_about(lab, reason), visitor(lab):
        order(lab.nodes[0], "2.0", fault)
        card = wait_trial(lab, all_cards)
        if fault == "crash":
            lab.stays_true(lambda: card.sent("confirm") == 0, "nothing is confirmed", 20)
            card.expire()
        assert reason in wait_undone(lab, all_cards, card)


def test_a_system_whose_daemon_keeps_crashing_undoes_itself():
    with cluster(2) as (lab, all_cards):
        order(lab.nodes[0], "2.0")
        card = wait_trial(lab, all_cards)
        for _ in range(3):
            wait_phase(card, "trial")
            card.node.kill()
            card.node.start(write=False)
        assert wait_undone(lab, all_cards, card) == f"Bramble kept restarting on {card.node.name}."


def is_settled(node: Node) -> bool:
    """Whether all serve, and startup is over. During it, a node with per-host sites pauses while records differ."""
    report = node.status().report
    return report["node"]["uptime_seconds"] >= 3 and all(member["serving"] for member in report["cluster"]["members"])


def test_the_neighbours_look_at_the_sites_of_other_hosts():
    with cluster(2) as (lab, all_cards):
        write(f"{lab.directory}/blog/index.html", "123")
        write(f"{lab.directory}/blog/posts/a first post.html", "Hello")
        assert run(lab.nodes[0], "publish", "--site", BLOG, f"{lab.directory}/blog").returncode == 0
        lab.wait_until(lambda: all(is_settled(node) for node in lab.nodes), "each node knows that both serve")
        order(lab.nodes[0], "2.0", "blog-pages")
        reason = wait_undone(lab, all_cards, wait_trial(lab, all_cards))
        assert f"served {BLOG}/posts/a%20first%20post.html with the wrong content" in reason


@pytest.mark.parametrize("nodes", [1, 2])
def test_pages_are_checked_over_https_if_visitors_are_sent_there(nodes):
    with cluster(nodes) as (lab, all_cards):
        config(lab.nodes[0], "set", "https.redirect", "true")
        lab.wait_until(lambda: all(lab.http(address=node.address).status == 301 for node in lab.nodes), "redirects")
        order(lab.nodes[0], "2.0", "https", "--yes")
        reason = wait_undone(lab, all_cards, wait_trial(lab, all_cards))
        assert "didn't answer a request for / over HTTPS" in reason

        order(lab.nodes[0], "2.1", "", "--yes")
        card = lab.wait_until(lambda: next((card for card in all_cards if "2.1" in card.boots), None), "it restarts")
        wait_phase(card, "trial")


def test_an_app_that_stops_working_on_trial_sends_the_node_back():
    with cluster(2, SETTINGS) as (lab, all_cards), contextlib.ExitStack() as stack:
        programs = {node.name: Program(node) for node in lab.nodes}
        for program in programs.values():
            stack.callback(program.kill)
        lab.wait_until(lambda: all(well(node) == 2 for node in lab.nodes), "the app runs on both nodes")
        order(lab.nodes[0], "2.0")
        card = wait_trial(lab, all_cards)
        wait_phase(card, "trial")
        programs[card.node.name].kill()
        assert 'failed the check of the app "guestbook"' in wait_undone(lab, all_cards, card)


def test_a_single_node_notices_its_own_wrong_pages():
    with cluster(1) as (lab, (card,)):
        order(card.node, "2.0", "pages", "--yes")
        assert wait_undone(lab, [card], card) == "n1 served / with the wrong content."


def test_a_power_cut_on_trial_brings_back_the_old_system():
    with cluster(2) as (lab, all_cards):
        order(lab.nodes[0], "2.0")
        card = wait_trial(lab, all_cards)
        wait_phase(card, "trial")
        card.power_off()
        card.power_on()
        assert "lost power" in wait_undone(lab, all_cards, card)


def test_a_card_that_cannot_be_written_goes_back_into_service_and_says_why():
    with cluster(2) as (lab, all_cards), visitor(lab):
        order(lab.nodes[0], "2.0", "install")
        lab.wait_until(lambda: "Input/output error" in status(lab.nodes[0]).get("message", ""), "the status says why")
        update(lab.nodes[0], "cancel")
        lab.wait_settled()
        assert "Input/output error" in " ".join(run(lab.nodes[0], "events").stdout.split())
        assert [(card.system, card.boots) for card in all_cards] == [(System("1.0"), [])] * 2


def test_a_card_whose_helper_does_not_answer_serves_and_warns():
    with cluster(1) as (lab, (card,)):
        card.power_off()
        os.rename(card.path, card.path + ".away")
        card.power_on()
        lab.wait_formed()
        assert "slots can't be read" in warnings(card.node)
        os.rename(card.path + ".away", card.path)
        lab.wait_until(lambda: "slots" not in warnings(card.node), "the warning ends", ONE_NODE)
