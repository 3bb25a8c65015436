"""Any node is lost: its clients are told, new connections don't wait, and nobody else notices."""

import contextlib
import errno
import fcntl
import http.client
import select
import socket
import struct
import subprocess
import time

import pytest
from harness.floating import FLOATING6, active
from harness.programs import running
from harness.services import connected, program, started
from harness.sharing import SHARED, wait_shared
from lab import FLOATING, Lab
from namespace import firewall, ip, socket_in

# Seconds after which a connection is in the other nodes' lists, with room for a busy machine.
LISTED = 3
SIOCSIFFLAGS = 0x8914


def open_at(lab, node, address=FLOATING, place=None, path="/"):
    """A connection that `node` has answered on, and that stays open."""

    def attempt():
        wire = socket_in(place or lab.client, socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_STREAM)
        wire.settimeout(30)
        wire.connect((address, 80))
        if ask(wire, path) == node.name:
            return wire
        wire.close()
        return None

    return lab.wait_until(attempt, f"{node.name} answers")


def ask(wire, path="/"):
    """The name of the node that answers. A stream's body isn't waited for."""
    wire.sendall(f"GET {path} HTTP/1.1\r\nHost: a\r\n\r\n".encode())
    answer = http.client.HTTPResponse(wire)
    answer.begin()
    if answer.length:
        answer.read()
    return answer.getheader("X-Served-By")


def error_of(wire):
    return wire.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)


def wait_reset(lab, wire):
    """Waits for a reset, and sends nothing."""
    lab.wait_until(lambda: error_of(wire) == errno.ECONNRESET, "the client is told", timeout=20)


def victim_of(lab, leader, role):
    return leader if role == "leader" else lab.backups(leader)[0]


@pytest.mark.parametrize("role", ["leader", "member"])
@pytest.mark.parametrize(("address", "fault"), [(FLOATING, Lab.pull), (FLOATING6, Lab.blackhole)], ids=["v4", "v6"])
def test_a_client_that_only_listens_is_reset_and_the_others_are_not(role, address, fault):
    with Lab(3, {**SHARED, "floating": {**SHARED["floating"], "addresses": [address]}}) as lab:
        lab.start()
        leader = lab.wait_until(lambda: active(lab, address), "one leads")
        with contextlib.ExitStack() as stack:
            lab.wait_until(lambda: lab.http(address=address).status == 200, "it answers")
            wires = {node: stack.enter_context(open_at(lab, node, address)) for node in lab.nodes}
            time.sleep(LISTED)
            victim = victim_of(lab, active(lab, address) or leader, role)
            fault(lab, victim)
            wait_reset(lab, wires.pop(victim))
            assert [ask(wire) for wire in wires.values()] == [node.name for node in wires]
        assert any(f"{victim.name} is gone, so its clients are told" in node.log() for node in wires)


@pytest.mark.alone
@pytest.mark.short
def test_with_default_settings_only_the_lost_nodes_visitors_are_reset():
    with Lab(3) as lab, contextlib.ExitStack() as stack:
        lab.start()
        victim = lab.backups(wait_shared(lab))[0]
        wires = []
        for number in range(100, 140):
            ip("address", "add", f"10.77.0.{number}/24", "dev", "eth0", inside=lab.client)
            wire = stack.enter_context(socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM))
            wire.settimeout(30)
            wire.bind((f"10.77.0.{number}", 0))
            wire.connect((FLOATING, 80))
            wires.append((wire, ask(wire)))
        assert victim.name in {name for _, name in wires}
        time.sleep(LISTED)
        lab.pull(victim)
        for wire, name in wires:
            if name == victim.name:
                wait_reset(lab, wire)
        assert all(ask(wire) == name for wire, name in wires if name != victim.name)


@pytest.mark.alone
def test_a_node_that_was_cut_off_resets_nobody_when_it_returns():
    with Lab(3, SHARED) as lab, contextlib.ExitStack() as stack:
        lab.start()
        wait_shared(lab)
        # The highest ID wins an election between equal priorities.
        victim = max(lab.nodes, key=lambda node: node.status().report["node"]["id"])
        wires = {node.name: stack.enter_context(open_at(lab, node)) for node in lab.backups(victim)}
        lab.blackhole(victim)
        lab.wait_until(lambda: not wires.keys() & set(victim.status().alive), "it misses the others")
        time.sleep(LISTED)
        lab.unblackhole(victim)
        lab.wait_until(lambda: len(lab.holders()) == 1, "one steps down")
        lab.stays_true(lambda: all(ask(wire) == name for name, wire in wires.items()), "the connections stay", 3)
        assert lab.wait_settled() is not victim


@pytest.mark.short
def test_a_stream_of_an_app_is_reset():
    with Lab(3, SHARED) as lab, running(lab):
        victim = lab.backups(wait_shared(lab))[0]
        with open_at(lab, victim, path="/guestbook/stream?pieces=2&pause=100") as wire:
            time.sleep(LISTED)
            lab.pull(victim)
            wait_reset(lab, wire)


@pytest.mark.parametrize("setting", [{"share": False}, {"mode": "standard"}], ids=["unshared", "standard"])
def test_clients_are_also_told_where_only_the_leader_answers(setting):
    with Lab(3, {"floating": setting}) as lab:
        lab.start()
        leader = lab.wait_settled()
        with open_at(lab, leader) as wire:
            time.sleep(LISTED)
            lab.blackhole(leader)
            wait_reset(lab, wire)


def test_a_client_behind_a_router_that_checks_sequence_numbers_is_told():
    with Lab(3, SHARED) as lab:
        outside = f"{lab.prefix}-outside"
        ip("netns", "add", outside)
        ip(*f"link add wan type veth peer name eth0 netns {outside}".split(), inside=lab.client)
        for place, link, address in ((lab.client, "wan", "198.51.100.1/24"), (outside, "eth0", "198.51.100.2/24")):
            ip("address", "add", address, "dev", link, inside=place)
            ip("link", "set", link, "up", inside=place)
        rules = f"""table ip router {{
            chain in {{ type nat hook prerouting priority -100; iifname wan tcp dport 80 dnat to {FLOATING}; }}
            chain through {{ type filter hook forward priority 0; ct state invalid drop; }}
        }}"""
        subprocess.run(["ip", "netns", "exec", lab.client, "nft", "-f", "-"], input=rules, text=True, check=True)
        ip("netns", "exec", lab.client, "sysctl", "-qw", "net.ipv4.ip_forward=1")
        for node in lab.nodes:
            ip("route", "add", "default", "via", "10.77.0.200", inside=node.namespace)
        lab.start()
        victim = lab.backups(wait_shared(lab))[0]
        with contextlib.ExitStack() as stack:
            # Each has other sequence numbers, and a single tickle would only get through for one in four.
            wires = [stack.enter_context(open_at(lab, victim, "198.51.100.1", outside)) for _ in range(8)]
            time.sleep(LISTED)
            lab.pull(victim)
            for wire in wires:
                wait_reset(lab, wire)


@pytest.mark.parametrize("role", ["leader", "member"])
def test_a_hung_node_keeps_its_connections_until_its_kernel_is_silent(role):
    with Lab(3, SHARED) as lab:
        lab.start()
        victim = victim_of(lab, wait_shared(lab), role)
        others = lab.backups(victim)
        with open_at(lab, victim) as wire:
            time.sleep(LISTED)
            victim.hang()
            lab.wait_until(lambda: all(victim.name not in node.status().alive for node in others), "it counts as dead")
            time.sleep(2)
            wire.sendall(b"GET / HTTP/1.1\r\n")
            lab.stays_true(lambda: error_of(wire) == 0, "the connection stays", 3)
            lab.pull(victim)
            wait_reset(lab, wire)


@pytest.mark.alone
@pytest.mark.parametrize("address", [FLOATING, FLOATING6])
def test_a_syn_that_went_to_a_lost_node_is_answered_without_a_retransmission(address):
    with Lab(3, {**SHARED, "floating": {**SHARED["floating"], "addresses": [address]}}) as lab:
        lab.start()
        lab.wait_until(lambda: lab.http(address=address).status == 200, "it answers")
        for node in lab.nodes:
            open_at(lab, node, address).close()
        # A node's link-local address causes new rules when it becomes usable, and they discard the pending SYNs.
        lab.wait_until(
            lambda: not any(ip("-6", "address", "show", "tentative", inside=n.namespace).strip() for n in lab.nodes),
            "duplicate address detection has ended",
        )
        time.sleep(LISTED)
        victim = lab.backups(active(lab, address))[0]
        # The victim drops SYNs before it fails, so the test doesn't have to hit the few milliseconds of the detection.
        firewall(victim, "tcp dport 80 drop")
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        with contextlib.ExitStack() as stack:
            switch = stack.enter_context(socket_in(lab.switch, socket.AF_INET, socket.SOCK_DGRAM))

            def unanswered():
                wires = [stack.enter_context(socket_in(lab.client, family, socket.SOCK_STREAM)) for _ in range(30)]
                for wire in wires:
                    wire.setblocking(False)
                    wire.connect_ex((address, 80))
                return set(wires) - set(select.select([], wires, [], 0)[1])

            waiting = lab.wait_until(unanswered, "some SYNs go to the victim")
            # Sets the link down. `lab.pull` starts a process, which can take as long as the retransmission timeout.
            fcntl.ioctl(switch, SIOCSIFFLAGS, struct.pack("16s24x", victim.name.encode()))
            lab.wait_until(lambda: set(select.select([], waiting, [], 0)[1]) == waiting, "all connect")
            for wire in waiting:
                # tcpi_total_retrans of struct tcp_info.
                (retransmissions,) = struct.unpack("100xI", wire.getsockopt(socket.SOL_TCP, socket.TCP_INFO, 104))
                assert retransmissions == 0, lab.describe()
                wire.settimeout(30)
                assert ask(wire) != victim.name


@pytest.mark.parametrize("role", ["leader", "member"])
def test_clients_of_a_service_are_reset_while_they_only_wait(lab, role):
    """A visitor, and programs on the other nodes. No other node has the service."""
    leader = started(lab)
    home = victim_of(lab, leader, role)
    places = [lab.client, *(node.namespace for node in lab.backups(home))]
    with program(home, home.address), connected(lab, places, home) as wires:
        time.sleep(LISTED)
        lab.pull(home)
        for wire in wires:
            wait_reset(lab, wire)
