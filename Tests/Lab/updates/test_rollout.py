"""Rollouts of good systems, with the default timeouts: each node is on trial for two minutes."""

import contextlib
import json
import time

import pytest
from harness.alert_services import inline_table, stand_ins
from harness.cluster_settings import SHARED, add_pages, config, run, statuses, warnings
from harness.dashboard_access import PLACEHOLDER
from harness.programs import SETTINGS, Program, well
from harness.releases import write
from lab import FLOATING, Lab
from updates.card import System, cards
from updates.cluster import (
    ONE_NODE,
    cluster,
    order,
    phases,
    start,
    status,
    update,
    visitor,
    wait_known,
    wait_phase,
    wait_state,
    wait_trial,
)
from updates.faults import NETWORK_DELAY


def test_three_nodes_update_one_after_the_other_and_no_request_fails():
    with cluster(sections=SETTINGS) as (lab, all_cards), contextlib.ExitStack() as stack:
        for node in lab.nodes:
            stack.callback(Program(node).kill)
        lab.wait_until(lambda: all(well(node) == 3 for node in lab.nodes), "the app runs on all nodes")
        assert [card.commands for card in all_cards] == [["status"]] * 3

        def is_done() -> bool:
            assert sum(card.is_trial or not card.node.running for card in all_cards) <= 1
            return all(card.confirmed_version == "2.0" for card in all_cards)

        with visitor(lab) as pages, visitor(lab, "/guestbook/"):
            began = time.monotonic()
            order(lab.nodes[0], "2.0")
            first = wait_trial(lab, all_cards)
            wait_phase(first, "trial")
            assert first.node.status().signal == "updating"
            count = len(pages.fetched)
            lab.wait_until(lambda: first.node.name in {page.served_by for page in pages.fetched[count:]}, "it serves")
            assert first.is_trial, "it has visitors before it confirms"
            lab.wait_until(is_done, "all cards have confirmed", 2 * ONE_NODE)
            final = wait_state(lab, "done")
        print(f"rollout: {time.monotonic() - began:.0f} s, {len(pages.fetched)} pages")

        assert [(node["version"], node["other"]) for node in final["nodes"]] == [("2.0", "1.0")] * 3
        assert [(card.sent("install"), card.boots) for card in all_cards] == [(1, ["2.0"])] * 3
        assert len({page.body for page in pages.fetched}) == 1 and statuses(lab) == {401}
        lab.wait_settled()
        assert b'bramble_system_info{version="2.0"} 1' in lab.http("/.bramble/metrics").body
        events = [event["text"] for event in json.loads(run(lab.nodes[0], "events", "--json").stdout)["events"]]
        assert events.count("The update to version 2.0 is done.") == 1 and "n2 keeps version 2.0." in events

        sent = [len(card.commands) for card in all_cards]
        lab.stays_true(lambda: [len(card.commands) for card in all_cards] == sent, "the helpers are left alone", 10)


def test_a_node_that_was_off_catches_up_and_keeps_the_owners_drain():
    with cluster() as (lab, (first, second, late)):
        assert run(late.node, "drain").returncode == 0
        late.power_off()
        lab.wait_until(lambda: first.node.status().alive == ["n1", "n2"], "the others have noticed")
        order(first.node, "2.0")
        wait_state(lab, "done", first.node, second.node, timeout=2 * ONE_NODE)
        assert phases(first.node) == {"n1": "done", "n2": "done", "n3": "off"}

        with visitor(lab) as pages:
            late.power_on()
            lab.wait_until(lambda: late.confirmed_version == "2.0", "it has caught up", ONE_NODE)
            wait_state(lab, "done")
        assert "n3" not in {page.served_by for page in pages.fetched}
        assert run(late.node, "resume").returncode == 0
        lab.wait_settled()


def test_the_rollout_goes_on_when_the_worker_dies():
    with cluster() as (lab, all_cards):
        worker = min(all_cards, key=lambda card: card.node.status().node_id)
        others = [card for card in all_cards if card is not worker]
        order(worker.node, "2.0")
        assert wait_trial(lab, all_cards) is not worker, "the worker goes last"
        worker.power_off()
        lab.wait_until(lambda: {card.confirmed_version for card in others} == {"2.0"}, "both confirm", 2 * ONE_NODE)
        wait_state(lab, "done", *(card.node for card in others))
        assert not worker.boots


def test_a_node_on_trial_takes_no_visitors_and_no_address_while_its_network_is_late():
    with cluster(2) as (lab, all_cards), visitor(lab):
        order(lab.nodes[0], "2.0", "late-network")
        card = wait_trial(lab, all_cards)
        lab.stays_true(
            lambda: card.node.reachable or FLOATING not in lab.addresses_on(card.node), "it waits", NETWORK_DELAY
        )
        wait_phase(card, "trial")


@pytest.mark.short
def test_cancel_sends_the_node_on_trial_back_and_blocks_nothing():
    with cluster() as (lab, all_cards), visitor(lab):
        order(lab.nodes[0], "2.0")
        card = wait_trial(lab, all_cards)
        wait_phase(card, "trial")
        update(next(node for node in lab.nodes if node is not card.node), "cancel")
        lab.wait_until(lambda: card.boots == ["2.0", "1.0"], "it goes back", ONE_NODE)
        assert wait_state(lab, "cancelled")["blocked"] == []
        lab.wait_settled()
        assert sum(card.sent("install") for card in all_cards) == 1
        assert "No update is running" in update(card.node, "cancel", code=1)


def test_a_rollback_starts_the_other_slots_and_blocks_the_version():
    with Lab(3, SHARED) as lab, cards(lab) as all_cards:
        for card in all_cards:
            card.slots = {"a": System("2.0"), "b": System("1.0")}
        start(lab, all_cards)
        with visitor(lab):
            update(lab.nodes[1], "rollback", "--no-wait")
            final = wait_state(lab, "done")
        assert (final["rollback"], final["version"]) == (True, "1.0")
        assert [(card.confirmed_version, card.boots) for card in all_cards] == [("1.0", ["1.0"])] * 3

        for node in lab.nodes:
            assert "Version 2.0 is blocked. It was rolled back." in order(node, "2.0", code=1)
        assert not any(card.sent("install") for card in all_cards)
        order(lab.nodes[2], "2.0", "", "--retry")
        lab.wait_until(lambda: any(card.system.version == "2.0" for card in all_cards), "it is tried again", ONE_NODE)


def test_cards_with_different_versions_are_reported_until_an_update_starts():
    with Lab(2, SHARED) as lab, cards(lab) as all_cards:
        all_cards[0].slots["a"] = System("2.0")
        start(lab, all_cards)
        assert "different versions: 2.0 on n1; 1.0 on n2." in warnings(lab.nodes[1])
        order(lab.nodes[1], "2.0")
        lab.wait_until(lambda: "different versions" not in warnings(lab.nodes[1]), "the warning ends")


def test_the_last_node_in_service_waits_for_the_owner():
    with Lab(2, SHARED) as lab, cards(lab, lab.nodes[0]) as (card,), stand_ins(lab.client) as services:
        start(lab, [card])
        without_slots = lab.nodes[1]
        config(card.node, "set", "alerts.delay", "1s")
        config(card.node, "set", "alert.json", inline_table(services.fields("json")))
        assert run(without_slots, "drain").returncode == 0
        lab.wait_until(lambda: any(m["draining"] for m in card.node.status().report["cluster"]["members"]), "drained")
        with visitor(lab):
            order(without_slots, "2.0", code=3)
            assert "down while n1 restarts" in wait_state(lab, "asking")["message"]
            assert "bramble update continue" in warnings(card.node)
            lab.stays_true(lambda: not card.sent("install"), "nothing is installed", 10)
            lab.wait_until(lambda: ("update_available", "2.0", "raised") in services.events(), "an alert says so", 120)

            # Another node in service answers the question, too.
            assert run(without_slots, "resume").returncode == 0
            wait_phase(card, "trial")
        assert phases(card.node)["n2"] == "unsupported"


def test_a_single_node_serves_until_it_restarts_and_judges_itself():
    with cluster(1) as (lab, (card,)):
        card.install_time = 8
        with visitor(lab):
            order(card.node, "2.0", code=3)
            update(card.node, "continue")
            lab.wait_until(lambda: status(card.node)["nodes"][0].get("percent", 0) >= 30, "it installs")
            assert card.node.status().signal == "updating"
        wait_phase(card, "trial")
        lab.wait_formed()
        with visitor(lab):
            wait_state(lab, "done")
        assert (card.confirmed_version, card.boots) == ("2.0", ["2.0"])


@pytest.mark.parametrize("nodes", [1, 2])
def test_a_good_system_passes_with_rules_and_a_web_server_that_the_neighbours_cannot_reach(nodes):
    with Lab(nodes, {"http": {"addresses": [FLOATING]}}) as lab, cards(lab) as all_cards:
        for node in lab.nodes:
            write(f"{node.site_path}/moved.html", "hidden by a rule")
            write(f"{node.site_path}/_redirects", "/moved.html / 302!\n/ /papers/one.txt 200!\n")
        add_pages(*lab.nodes)
        lab.start()
        lab.wait_formed()
        wait_known(lab, all_cards)
        order(lab.nodes[0], "2.0", "", "--yes")
        wait_phase(wait_trial(lab, all_cards), "trial")


def test_a_good_system_passes_on_cards_with_different_placeholder_pages_and_ports():
    with Lab(2, site=PLACEHOLDER) as lab, cards(lab) as all_cards:
        other = lab.nodes[1]
        write(f"{other.site_path}/style.css", "/* of another image */")
        other.configuration["node"]["own"] = ["http.port", "https.port"]
        other.configuration["http"] = {"port": 8080}
        other.configuration["https"] = {"port": 8443}
        lab.start()
        lab.wait_until(lambda: all(node.status().signal != "starting" for node in lab.nodes), "both have started")
        wait_known(lab, all_cards)
        style = lab.http("/style.css", other.address, port=8080).body
        assert style != lab.http("/style.css", lab.nodes[0].address).body
        order(other, "2.0")
        wait_phase(wait_trial(lab, all_cards), "trial")
