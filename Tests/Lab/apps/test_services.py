"""TCP services that only some nodes have, behind the floating address: here a program that tells where it is."""

import collections
import errno
import socket
import time

import pytest
from harness.commands import command
from harness.floating import FLOATING6, active, resign
from harness.services import SETTINGS, connected, program, started, who
from lab import FLOATING, Lab
from namespace import ip
from node import toml


@pytest.mark.short
def test_connections_go_where_the_service_is():
    with Lab(3, {"floating": {"addresses": [FLOATING, FLOATING6]}}) as lab:
        first, second, third = lab.nodes
        for node in lab.nodes:
            node.write_configuration(toml(node.configuration) + SETTINGS)
            node.start(write=False)
        places = [lab.client, *(node.namespace for node in lab.nodes)]
        lab.wait_until(
            lambda: "No node has the service at port 5000" in " ".join(first.status().report["warnings"]),
            "it is missed",
        )
        lab.wait_until(
            lambda: {who(place) for place in places} == {"refused"}, "who connects hears at once that nobody is there"
        )
        with program(second, second.address):
            lab.wait_until(lambda: {who(place) for place in places} == {"n2"}, "all get to the one that has it")
            with program(third, "0.0.0.0"):
                lab.wait_until(lambda: {who(place) for place in places * 8} == {"n2", "n3"}, "two of them share")
                lab.wait_until(lambda: who(lab.client) == "n3", "the leader knows the second one too")
                counts = collections.Counter(who(lab.client) for _ in range(60))
                assert min(counts.values()) > 10, counts
            lab.wait_until(lambda: {who(place) for place in places} == {"n2"}, "one is left")
        assert {who(place, 5001) for place in places} == {"refused"}
        with program(third, "::"):
            lab.wait_until(lambda: who(lab.client, address=FLOATING6) == "n3", "IPv6 leads there as well")
        text = first.run_command("check", "--config", first.config_path).stdout
        assert "service at port 5000: not on this node: nothing listens on port 6000" in text
        with program(first, "127.0.0.1"), program(first, "::1"):
            lab.wait_until(
                lambda: "listen_addresses" in first.run_command("check", "--config", first.config_path).stdout,
                "a program that listens on localhost is found",
            )
            lab.wait_until(lambda: not first.status().report["services"][0]["nodes"], "no node has it")
            lab.stays_true(lambda: not first.status().report["services"][0]["nodes"], "it gets no connections", 2)
        assert b'bramble_service_nodes{port="5001"} 0' in lab.http("/.bramble/metrics", address=first.address).body


def test_connections_stay_open_when_the_address_moves(lab):
    """Those of a visitor, and those of programs on both nodes that may become the leader."""
    leader = started(lab)
    home, other = lab.backups(leader)
    places = [lab.client, home.namespace, other.namespace]
    with program(home, home.address), connected(lab, places, home) as wires:
        for _ in range(3):
            resign(lab, lab.wait_until(lambda: active(lab), "one leads"))
            for wire in wires:
                wire.sendall(b"again")
                assert wire.recv(100) == b"again"


@pytest.mark.parametrize("how", ["resign", "restart", "stall"])
def test_a_program_on_the_leader_that_only_waits_is_reset_when_the_address_leaves(lab, how):
    leader = started(lab)
    home = lab.backups(leader)[0]
    with program(home, home.address), connected(lab, [leader.namespace], home) as (wire,):
        assert wire.getsockname()[0] == FLOATING
        if how == "resign":
            resign(lab, leader)
        elif how == "restart":
            leader.stop()
            leader.start(write=False)
        else:
            leader.hang()
            lab.wait_until(lambda: set(lab.holders()) - {leader}, "another node takes the address")
            leader.resume()
        wire.settimeout(60)
        with pytest.raises(ConnectionResetError):
            wire.recv(100)
        lab.wait_until(lambda: who(leader.namespace) == home.name, "it can connect again")
        assert FLOATING not in ip("address", "show", "dev", "lo", inside=leader.namespace)


def assert_reset(lab, wire: socket.socket, place: str) -> None:
    """Sends something, and waits for the reset."""
    try:
        wire.sendall(b"anybody there?")
    except ConnectionResetError:
        return
    lab.wait_until(
        lambda: wire.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) == errno.ECONNRESET,
        f"the connection from {place} is reset",
    )


@pytest.mark.parametrize("leader_stalls", [False, True])
def test_who_is_connected_to_a_dead_node_hears_that_the_service_has_moved(lab, leader_stalls):
    leader = started(lab)
    home, heir = lab.backups(leader)
    places = [lab.client, leader.namespace, heir.namespace]
    with program(home, home.address), connected(lab, places, home) as wires:
        lab.blackhole(home)
        if leader_stalls:
            leader.hang()
            lab.wait_until(lambda: heir in lab.holders(), "the heir takes the address")
            leader.resume()
        with program(heir, heir.address):
            for wire, place in zip(wires, places, strict=True):
                assert_reset(lab, wire, place)


def test_a_container_on_the_leader_gets_to_the_service(lab):
    leader = started(lab)
    home, box = lab.backups(leader)[0], f"{lab.prefix}-box"
    ip("netns", "add", box)
    ip(*f"link add docker0 type veth peer name eth0 netns {box}".split(), inside=leader.namespace)
    for place, link, address in ((leader.namespace, "docker0", "172.17.0.1/24"), (box, "eth0", "172.17.0.2/24")):
        ip("address", "add", address, "dev", link, inside=place)
        ip("link", "set", link, "up", inside=place)
    ip("route", "add", "default", "via", "172.17.0.1", inside=box)
    ip("netns", "exec", leader.namespace, "sysctl", "-qw", "net.ipv4.ip_forward=1")
    with program(home, home.address):
        lab.wait_until(lambda: who(box) == home.name, "it gets there")


@pytest.mark.parametrize("leader_changes", [False, True])
def test_connections_to_a_hung_node_stay_open_although_another_node_has_the_service(lab, leader_changes):
    leader = started(lab)
    home, heir = lab.backups(leader)
    # The former leader has the service: it is the node that forgets its own verdict about the hung one.
    other = leader if leader_changes else heir
    # A connection that was opened on the leader doesn't survive a move of the address.
    places = [lab.client, heir.namespace if leader_changes else leader.namespace]
    with program(home, home.address), connected(lab, places, home) as wires, program(other, other.address):
        lab.wait_until(lambda: {who(place) for place in places * 8} == {home.name, other.name}, "two of them share")
        # A service that has only just started on the other node counts as moved. Announcements are two seconds apart.
        time.sleep(4)
        home.hang()
        lab.wait_until(lambda: leader.status().members[home.name] == "dead", "its daemon counts as dead")
        lab.wait_until(lambda: {who(place) for place in places * 8} == {other.name}, "it gets no new connections")
        if leader_changes:
            assert command(leader, "resign").returncode == 0
            lab.wait_until(lambda: lab.holders() == [heir], "the third node leads")
            # Until the new leader's own verdict is all that counts.
            time.sleep(1)
        for wire in wires:
            wire.sendall(b"still there")
            assert wire.recv(100) == b"still there"


@pytest.mark.parametrize("is_dead_first", [False, True])
def test_connections_to_a_hung_node_end_when_the_service_moves(lab, is_dead_first):
    leader = started(lab)
    home, heir = lab.backups(leader)
    with program(home, home.address), connected(lab, [lab.client], home) as (wire,):
        home.hang()
        if is_dead_first:
            lab.wait_until(lambda: leader.status().members[home.name] == "dead", "its daemon counts as dead")
        with program(heir, heir.address):
            lab.wait_until(lambda: {who(lab.client) for _ in range(20)} == {heir.name}, "the service has moved")
            assert_reset(lab, wire, lab.client)
