"""Links with delay, jitter and loss need no settings."""

import collections
import contextlib
import http.client
import socket
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.commands import command
from harness.radio import Radio
from harness.sharing import takers, wait_shared
from lab import FLOATING, Lab
from namespace import ip_batch, socket_in
from node import Node

JITTER = (0.004, 0.040)
# By default, the visitor's address picks the node.
VISITORS = [Lab.address_of(number) for number in range(100, 140)]


def visit(lab: Lab, source: str) -> str:
    """The node that answers a new connection, or the error."""
    with socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(10)
        wire.bind((source, 0))
        try:
            wire.connect((FLOATING, 80))
            wire.sendall(b"HEAD / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
            with http.client.HTTPResponse(wire, method="HEAD") as response:
                response.begin()
                return response.headers["X-Served-By"] if response.status == 200 else response.reason
        except OSError as error:
            return repr(error)


def bad_links(*nodes: Node) -> set[str]:
    """The names in these nodes' conditions."""
    conditions = [condition for node in nodes for condition in node.status().report["conditions"]]
    return {condition["name"] for condition in conditions if condition["code"] == "bad_link"}


def transitions(*nodes: Node) -> list[int]:
    return [len(node.status().report["floating"][0]["transitions"]) for node in nodes]


def take_over(lab: Lab, leader: Node, successor: Node) -> float:
    """Cuts the leader off, and returns the seconds until the successor leads."""
    lab.poll_interval = 0.002
    lab.blackhole(leader)
    start = time.monotonic()
    lab.wait_until(lambda: successor.status().states[FLOATING] == "active", f"{successor.name} leads")
    return time.monotonic() - start


@pytest.mark.parametrize("count", [1000, pytest.param(10_000, marks=pytest.mark.slow)])
def test_no_connection_fails_with_jitter_on_all_links(count: int):
    with Lab(3) as lab, contextlib.ExitStack() as stack:
        for node in lab.nodes:
            stack.enter_context(Radio(node, looks_wired=True)).set_quality(*JITTER)
        ip_batch(lab.client, *(f"address add {address}/24 dev eth0" for address in VISITORS))
        lab.start()
        lab.wait_settled()
        wait_shared(lab)
        before = transitions(*lab.nodes)
        with ThreadPoolExecutor(20) as pool:
            sources = VISITORS * (count // len(VISITORS))
            outcomes = collections.Counter(pool.map(lambda source: visit(lab, source), sources))
        assert set(outcomes) == {node.name for node in lab.nodes}, outcomes
        assert transitions(*lab.nodes) == before and not bad_links(*lab.nodes)


def test_pis_on_wifi_with_jitter_keep_their_leader_until_it_resigns():
    with Lab(3) as lab, contextlib.ExitStack() as stack:
        for node in lab.nodes:
            stack.enter_context(Radio(node)).set_quality(*JITTER)
        lab.start()
        leader = lab.wait_settled()
        before = transitions(*lab.nodes)
        lab.stays_true(lambda: transitions(*lab.nodes) == before, "the address stays", 15)
        assert command(leader, "resign").returncode == 0
        time.sleep(2)
        assert lab.successor(leader) and sum(transitions(*lab.nodes)) == sum(before) + 2


@pytest.mark.parametrize("leads", [False, True])
def test_pauses_of_wifi_move_no_address_in_standard_mode(leads: bool):
    with Lab(2, {"floating": {"mode": "standard"}}) as lab, Radio(lab.nodes[0 if leads else 1]) as radio:
        lab.start(lab.nodes[0])
        lab.wait_formed(lab.nodes[0])
        lab.start(lab.nodes[1])
        lab.wait_settled()
        before = transitions(*lab.nodes)
        for _ in range(3):
            radio.set_quality(0, 0, loss=1)
            time.sleep(0.15)
            radio.set_quality(0, 0)
            time.sleep(1)
        assert transitions(*lab.nodes) == before


@pytest.mark.slow
def test_a_node_with_loss_is_named_and_held_back_until_its_link_is_good():
    with Lab(3) as lab, Radio(lab.nodes[2], looks_wired=True) as radio:
        *others, lossy = lab.nodes
        lab.start(*others)
        leader = lab.wait_formed(*others)
        lab.start(lossy)
        wait_shared(lab)
        radio.set_quality(0, 0, loss=0.1)

        def is_held_back() -> bool:
            return lossy.name not in takers(leader) and all(bad_links(node) == {lossy.name} for node in lab.nodes)

        lab.wait_until(is_held_back, "all name the node")
        before = transitions(*lab.nodes)
        lab.stays_true(is_held_back, "it stays out", 20)
        assert transitions(*lab.nodes) == before
        radio.set_quality(0, 0)
        lab.wait_until(lambda: not bad_links(*lab.nodes), "the condition ends")
        wait_shared(lab)


@pytest.mark.slow
@pytest.mark.parametrize(("looks_wired", "seconds"), [(True, 0.4), (False, 3)])
def test_a_flapping_link_is_named_but_hangs_and_power_cuts_are_not(looks_wired: bool, seconds: float):
    with Lab(3) as lab, Radio(lab.nodes[2], looks_wired=looks_wired) as radio:
        *others, victim = lab.nodes
        lab.start(*others)
        leader = lab.wait_formed(*others)
        lab.start(victim)
        lab.wait_settled()
        for fault in ["hang"] * 5 + ["power"] * 5 + ["link"] * 4:
            assert not bad_links(*lab.nodes)
            radio.set_silent(fault != "hang")
            if fault != "link":
                victim.hang()
            time.sleep(seconds)
            if fault == "power":
                victim.kill()
                victim.start()
            victim.resume()
            radio.set_silent(False)
            lab.wait_formed()
            time.sleep(6)
        lab.wait_until(lambda: bad_links(*lab.nodes) == {victim.name}, "the node is named", timeout=20)
        assert victim.name not in takers(leader)


@pytest.mark.alone
@pytest.mark.max_stall(40)
@pytest.mark.parametrize(("settings", "least", "most"), [({}, 0, 0.1), ({"interval": "500ms"}, 0.3, 2)])
def test_a_pi_on_wifi_leaves_the_takeover_between_cables_to_the_interval(settings: dict, least: float, most: float):
    with Lab(3, {"floating": settings}) as lab, Radio(lab.nodes[2]) as radio:
        *wired, wireless = lab.nodes
        radio.set_quality(*JITTER)
        lab.start(*wired)
        leader = lab.wait_formed(*wired)
        lab.start(wireless)
        lab.wait_settled()
        time.sleep(5)
        wired.remove(leader)
        assert least <= take_over(lab, leader, wired[0]) < most
