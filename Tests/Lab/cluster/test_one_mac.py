"""The cluster as one device: a floating address at the lease's MAC address, or at a virtual router's."""

import socket
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path

import pytest
from bench.asker import Asker
from dhcp import POOL, Dnsmasq
from harness import services
from harness.commands import ask
from harness.downloads import Download, large_file
from harness.floating import FLOATING6, RATE, VIRTUAL_MAC, active, neighbour, resign
from harness.leases import lease, unconfigured, wait_leased
from harness.radio import Radio
from harness.sharing import SHARED, wait_answering
from lab import FLOATING, Lab, new_key
from listener import Listener
from namespace import ip, socket_in, within
from node import toml
from strangers import Stranger
from wire import ETH_P_ALL


class Senders(Listener):
    """Records the source MAC addresses of the frames that a node sends."""

    def __init__(self, node):
        self.macs = set()
        wire = socket_in(node.lab.switch, socket.AF_PACKET, socket.SOCK_RAW)
        wire.setsockopt(263, 23, 1)  # SOL_PACKET, PACKET_IGNORE_OUTGOING
        wire.bind((node.name, ETH_P_ALL))
        super().__init__(wire)

    def heard(self, message):
        self.macs.add(message[6:12].hex(":"))


def router(lab):
    return Dnsmasq(lab, POOL, "--no-ping")


def resolve(lab, address):
    ip("neighbour", "flush", "dev", "eth0", inside=lab.client)
    assert lab.http(address=address).status == 200
    return neighbour(lab, address)


def start_bound(lab, server, extra=""):
    """Starts the nodes, and has the router send only to the MAC address in its lease. Returns both addresses."""
    for node in lab.nodes:
        node.write_configuration(toml(node.configuration) + extra)
        node.start(write=False)
    address = wait_leased(lab)
    mac = lab.wait_until(server.leases, "the server has stored the lease")[0][1]
    assert resolve(lab, address) == mac
    server.bind(address, mac)
    lab.wait_until(lambda: all(node.status().states[address] != "initialize" for node in lab.nodes), "all can lead")
    return address, mac


def conditions(node):
    return str(node.status().report["conditions"])


def set_sysctl(node, key, value):
    within(node.namespace, lambda: Path("/proc/sys/net", key).write_text(value))


@pytest.mark.parametrize("fault", ["kill", "hang", "pull"])
def test_a_router_that_binds_the_address_reaches_the_next_leader(fault):
    with unconfigured(3) as lab, router(lab) as server:
        address, _ = start_bound(lab, server)
        leader = active(lab, address)
        {"kill": leader.kill, "hang": leader.hang, "pull": lambda: lab.pull(leader)}[fault]()
        assert wait_leased(lab, *lab.backups(leader)) == address


def test_all_nodes_answer_and_run_services_and_only_the_holder_uses_the_mac():
    with unconfigured(3) as lab, router(lab) as server:
        for node in lab.nodes:
            node.configuration["floating"]["share_by"] = "connection"
            set_sysctl(node, "ipv4/conf/all/rp_filter", "2")  # As on a card.
        address, mac = start_bound(lab, server, services.SETTINGS)
        leader = active(lab, address)
        backup = lab.backups(leader)[0]
        places = [lab.client, *(node.namespace for node in lab.nodes)]
        with Senders(leader) as holder, Senders(backup) as other:
            wait_answering(lab, lab.nodes, address)
            for home in (backup, leader):
                with services.program(home, home.address):
                    lab.wait_until(
                        lambda home=home: {services.who(place, address=address) for place in places} == {home.name},
                        "all reach the service",
                    )
            assert backup.stop() == 0
            assert f"offers {address}" in backup.run_command("check", "--config", backup.config_path).stdout
            backup.start(write=False)
            wait_answering(lab, lab.nodes, address)
            lab.wait_until(lambda: mac in holder.macs, "the holder announces the address")
        assert other.macs and mac not in other.macs


@pytest.mark.parametrize("share", [True, False])
@pytest.mark.parametrize("address", ["auto", FLOATING, FLOATING6])
def test_a_move_breaks_no_request_and_the_former_holder_stops_using_the_mac(address, share):
    floating = SHARED["floating"] | {"addresses": [address], "virtual_mac": address != "auto", "share": share}
    with Lab(2, SHARED | {"floating": floating}) as lab, router(lab) as server, ExitStack() as stack:
        content = large_file(lab.nodes)
        if address == "auto":
            address, _ = start_bound(lab, server)
        else:
            lab.start()
        lab.wait_until(lambda: {node.status().signal for node in lab.nodes} == {"leader", "member"}, "both are ready")
        leader = lab.wait_until(lambda: active(lab, address), "one leads")
        wait_answering(lab, lab.nodes if share else [leader], address)
        mac, downloads = neighbour(lab, address), [Download(lab, address) for _ in range(3)]
        asker = None if ":" in address else stack.enter_context(Asker(lab.client, address, 80, 1000 / RATE, 10, 0))
        successor = resign(lab, leader, address)
        time.sleep(1)
        with Senders(leader) as former:
            assert resolve(lab, address) == mac
            assert resolve(lab, leader.address) != mac
            assert all(download.finish() == content for download in downloads)
            lab.wait_until(lambda: lab.holders(address) == [successor], "the former holder has let go")
            lab.stays_true(lambda: mac not in former.macs, "the former holder is silent", 2)
        assert not asker or asker.drain().failures == {}


def test_a_node_on_wifi_takes_over_and_the_lease_follows_there_and_back():
    with unconfigured(2) as lab, Radio(lab.nodes[1]) as radio, Dnsmasq(lab, lifetime="24h") as server:
        wired, wireless = lab.nodes

        def wait_bound_to(mac):
            lab.wait_until(lambda: [row[:2] for row in server.leases()] == [(address, mac)], f"the lease has {mac}", 90)
            server.bind(address, mac)
            lab.wait_until(lambda: lab.http(address=address).status == 200, "the router reaches the site")

        wired.start()
        address, mac = wait_leased(lab, wired), lease(wired)["hardware_address"]
        wireless.start()
        wait_leased(lab)
        wired.kill()
        wait_bound_to(radio.mac)
        wired.start()
        wait_bound_to(mac)


@pytest.mark.parametrize("virtual_mac", [False, True])
def test_an_earlier_versions_lease_keeps_its_macs_until_the_owner_asks(virtual_mac):
    with Lab(2, {"floating": {"addresses": ["auto"], "virtual_mac": virtual_mac}}) as lab, router(lab):
        first, blank = lab.nodes
        Path(first.data_path).mkdir(exist_ok=True)
        address = "10.77.0.107"
        text = f"version 4\nidentity {'42' * 16}\naddress {address}\nserver 10.77.0.200\n"
        Path(first.data_path, "lease").write_text(text)
        first.start()
        wait_leased(lab, first)
        blank.start()
        wait_leased(lab)
        assert first.stop() == 0
        assert wait_leased(lab, blank) == address
        before = resolve(lab, address)
        assert before in (VIRTUAL_MAC if virtual_mac else ip("link", "show", "eth0", inside=blank.namespace))
        for value, mac in [("always", lease(blank)["hardware_address"]), ("never", before)]:
            assert ask(blank, "config", "set", "floating.lease_mac", value).returncode == 0
            lab.wait_until(lambda mac=mac: resolve(lab, address) == mac, f"the address is at {mac}")


@pytest.mark.parametrize("obstacle", ["filter", "no-interface"])
def test_a_node_that_cannot_use_the_mac_leads_with_its_own_and_says_so(obstacle):
    with unconfigured(2) as lab, Dnsmasq(lab, POOL, "--no-ping", "--dhcp-option=option:T1,4") as server:
        first, second = lab.nodes
        first.start()
        address, mac = wait_leased(lab, first), lease(first)["hardware_address"]
        if obstacle == "filter":
            hook = f'type filter hook ingress device "{second.name}" priority 0'
            rules = f"table netdev port {{\nchain guard {{\n{hook}\nether saddr {mac} drop\n}}\n}}\n"
            subprocess.run(["ip", "netns", "exec", lab.switch, "nft", "-f", "-"], input=rules, text=True, check=True)
        else:
            ip("link", "add", "other", "link", "eth0", "address", mac, "type", "macvlan", inside=second.namespace)
            ip("link", "set", "other", "arp", "off", "addrgenmode", "none", inside=second.namespace)
            ip("link", "set", "other", "up", inside=second.namespace)
        second.start()
        wait_leased(lab)
        assert first.stop() == 0
        assert wait_leased(lab, second) == address
        assert resolve(lab, address) != mac
        lab.wait_until(lambda: "its own MAC address" in conditions(second), "the owner is told")
        if obstacle == "filter":
            server.reserve(address, mac)
            ack = f"DHCPACK(eth0) {address} {mac}"
            count = server.log().count(ack)
            lab.wait_until(lambda: server.log().count(ack) > count, "the lease is renewed through the filter", 90)
            subprocess.run(["ip", "netns", "exec", lab.switch, "nft", "delete table netdev port"], check=True)
            lab.wait_until(lambda: resolve(lab, address) == mac, "the cluster's MAC address is back")
            lab.wait_until(lambda: "its own MAC address" not in conditions(second), "the note ends")


def test_the_address_outlasts_the_nodes_own_by_the_grace_period():
    with unconfigured(1) as lab, router(lab) as server:
        address, _ = start_bound(lab, server)
        began = time.monotonic()
        ip("-4", "address", "flush", "dev", "eth0", inside=lab.nodes[0].namespace)
        lab.wait_until(lambda: "isn't in any network of this node" in lab.nodes[0].log(), "the node gives up")
        assert time.monotonic() - began >= 2
        lab.wait_until(lambda: not lab.holders(address), "the address is gone")


def test_a_strict_reverse_path_filter_is_loosened_and_a_crash_is_tidied():
    with unconfigured(1) as lab, router(lab) as server:
        (node,) = lab.nodes
        address, mac = start_bound(lab, server)
        name = "bramble-v" + mac[9:].replace(":", "")
        for scope in ("all", name):
            set_sysctl(node, f"ipv4/conf/{scope}/rp_filter", "1")
        lab.wait_until(lambda: lab.http(address=address).status == 200, "the page is served")
        node.kill()
        assert f"removed the interface {name}" in node.run_command("tidy", "--config", node.config_path).stdout


@pytest.mark.parametrize("addresses", [("auto", "auto"), (FLOATING, "10.77.0.251"), (FLOATING6, "fd77::251")], ids=str)
def test_two_clusters_with_one_router_id_both_serve(addresses):
    with Lab(2, {"floating": {"virtual_mac": True}}) as lab, router(lab):
        for node, address in zip(lab.nodes, addresses, strict=True):
            node.configuration["cluster"]["key"] = new_key()
            node.configuration["floating"]["addresses"] = [address]
        lab.start()
        second = lab.nodes[1]
        if "auto" in addresses:
            addresses = [wait_leased(lab, node) for node in lab.nodes]
        else:
            lab.wait_until(lambda: "mac_conflict" in conditions(second), "the collision is reported")

        def both_serve():
            return [lab.http(address=each).served_by for each in addresses] == [node.name for node in lab.nodes]

        lab.wait_until(both_serve, "both serve")
        lab.stays_true(both_serve, "both keep serving", 12)
        assert ask(second, "config", "set", "floating.router_id", "60").returncode == 0
        lab.wait_until(lambda: not any("mac_conflict" in conditions(node) for node in lab.nodes), "the report ends")


def test_a_router_with_the_same_virtual_mac_is_reported_after_one_broadcast():
    with Lab(1, {"floating": {"virtual_mac": True}}) as lab:
        lab.start()
        lab.wait_until(lambda: resolve(lab, FLOATING) == VIRTUAL_MAC, "the node uses the virtual MAC address")
        other = Stranger(lab)
        other.take("10.77.0.2")
        # The kernel then announces a new MAC address once.
        set_sysctl(other, "ipv4/conf/eth0/arp_notify", "1")
        ip("link", "set", "eth0", "address", VIRTUAL_MAC, inside=other.namespace)
        lab.wait_until(lambda: "mac_conflict" in conditions(lab.nodes[0]), "the collision is reported", 30)
        lab.wait_until(lambda: resolve(lab, FLOATING) != VIRTUAL_MAC, "the node gives way")
