"""The cluster opens its sites and apps as a visitor in its own network does."""

import re
from pathlib import Path

import pytest
from harness.internet_lines import nft
from harness.private_pages import hash_of
from harness.programs import SETTINGS, TURNS, ask, running
from harness.visitor_checks import ROUND, stays_green, wait_address, wait_problems
from lab import FLOATING, Lab

FLOATING6 = Lab.address6_of(250)


def test_a_firewall_on_any_node_is_one_problem(lab):
    with running(lab) as (leader, _):
        wait_address(lab, FLOATING, "works")
        one, other = lab.backups(leader)
        # The leader's own requests pass its rule.
        rules = {leader: f"ip daddr {FLOATING} tcp dport 80 drop", one: "tcp dport 80 reject with tcp reset"}
        for node, rule in (rules | {other: "tcp dport 443 drop"}).items():
            chain = f"type filter hook input priority 0; iifname != lo {rule};"
            nft(node.namespace, f"table inet wall {{ chain wall {{ {chain} }}; }}")
            wait_problems(lab, ("visit_failed", ""))
            assert f"({node.name})" in leader.status().report["conditions"][0]["details"]
            wait_address(lab, FLOATING, "down")
            nft(node.namespace, "delete table inet wall")
            wait_problems(lab)


def test_firewalls_that_admit_only_the_floating_address_are_no_problem(lab):
    lab.start()
    lab.wait_settled()
    for node in lab.nodes:
        chain = f"type filter hook input priority 0; iifname != lo ip daddr != {FLOATING} tcp dport {{ 80, 443 }} drop;"
        nft(node.namespace, f"table inet wall {{ chain wall {{ {chain} }}; }}")
    wait_address(lab, FLOATING, "works")
    stays_green(lab)


def test_an_app_that_only_passes_its_check_is_reported(single):
    with running(single, SETTINGS.replace("/guestbook", "/broken")):
        wait_problems(single, ("app_visit_failed", "guestbook"))
        assert single.http("/broken/").status == 500


def test_the_checks_are_not_counted_and_a_visitor_cannot_imitate_them(lab):
    logs = [Path(node.directory, "access.log") for node in lab.nodes]
    for node, log in zip(lab.nodes, logs, strict=True):
        node.configuration["http"] = {"access_log": str(log)}

    def logged() -> str:
        return "".join(log.read_text() for log in logs if log.exists())

    with running(lab):
        wait_address(lab, FLOATING, "works")
        stays_green(lab)
        headers = {"User-Agent": "bramble-check/2", "X-Bramble-Check": "1", "Range": "bytes=0-4095"}
        lab.http(headers=headers | {"Connection": "close"})
        lab.wait_until(lambda: "bramble-check/2" in logged(), "the visitor is logged")
        assert logged().count("bramble-check") == 1
        for node in lab.nodes:
            metrics = lab.http("/.bramble/metrics", node.address).body.decode()
            assert set(re.findall(r"^bramble_app_requests_total\S* (\S+)", metrics, re.M)) == {"0"}


def test_the_checks_take_no_turn_from_visitors(lab):
    with running(lab, TURNS):
        copies = {node: [] for node in lab.nodes}

        def take_turns():
            for node, names in copies.items():
                names.append(ask(lab, address=node.address)["app"])
            return all(len(set(names[-3:])) == len(names[-3:]) for names in copies.values())

        lab.stays_true(take_turns, "the copies answer in turn", ROUND)


@pytest.mark.parametrize("mode", ["sealed", "standard"])
def test_an_unusual_cluster_that_works_stays_green(lab, mode):
    for node in lab.nodes:
        node.configuration["floating"] |= {"addresses": [FLOATING, FLOATING6], "mode": mode}
        node.configuration["https"] = {"port": 8443}
    lab.nodes[1].configuration["http"] = {"addresses": [FLOATING, FLOATING6]}
    private = f'[[protect]]\npath = "/guestbook"\nusers = {{ ann = "{hash_of("a long password")}" }}\n'
    with running(lab, SETTINGS + private) as (leader, _):

        def bramble(*words: str) -> None:
            done = leader.run_command(*words, "--socket", leader.socket_path)
            assert done.returncode == 0, done.stderr

        bramble("config", "set", "https.redirect", "true")
        wait_address(lab, FLOATING6, "works")
        stays_green(lab)
        bramble("drain", lab.nodes[2].name)
        stays_green(lab)


def test_nodes_without_a_floating_address_ask_each_other():
    with Lab(2, {"floating": {"addresses": []}}) as lab:
        lab.start()
        lab.wait_until(lambda: lab.nodes[0].status().report["addresses"][0]["state"] == "works", "it is checked")
        stays_green(lab)
