"""Cables go before Wi-Fi: on one node that has both, and in the election."""

import contextlib
import time
from pathlib import Path

from dhcp import POOL, SERVER, Dnsmasq
from harness.card_network import CARD, networkd
from harness.commands import command
from harness.netlink import addresses_of
from harness.radio import Radio
from harness.sharing import SHARED, wait_answering
from lab import FLOATING, Lab
from namespace import ip, ip_batch
from node import Node
from prober import Prober

FLOATING6 = "fd77::250"


def apply_sysctls(node: Node) -> None:
    ip("netns", "exec", node.namespace, "sysctl", "-p", f"{CARD}/sysctl.d/60-bramble-arp.conf")


def wait_using(lab: Lab, interface: str) -> None:
    """Waits until the floating addresses are on this interface, and all routes to the LAN and beyond lead over it."""

    def is_used() -> bool:
        held = [address for node in lab.nodes for address in addresses_of(node.namespace, interface)]
        with contextlib.suppress(RuntimeError):  # There is no route yet.
            return held.count(FLOATING) == held.count(FLOATING6) == 1 and all(
                f"dev {interface}" in ip("route", "get", target, inside=node.namespace)
                for node in lab.nodes
                for target in (SERVER, "fd77::200", "192.0.2.1", "2001:db8::1")
            )
        return False

    lab.wait_until(is_used, f"all nodes use {interface}")
    lab.wait_until(lambda: lab.http().status == lab.http(address=FLOATING6).status == 200, "the site answers")


def test_cards_return_to_their_cables_and_then_need_no_wifi():
    floating = {**SHARED["floating"], "addresses": [FLOATING, FLOATING6]}
    with Lab(2, {"floating": floating}) as lab, contextlib.ExitStack() as stack:
        # Neighbour advertisements must say that the client is a router.
        ip("netns", "exec", lab.client, "sysctl", "-w", "net.ipv6.conf.all.forwarding=1")
        radios = [stack.enter_context(Radio(node, beside_cable=True)) for node in lab.nodes]
        for node in lab.nodes:
            # The replies must outweigh the advertisements, which are multicast on all interfaces.
            Path(node.site_path, "large.bin").write_bytes(bytes(50_000))
            # As at boot, networkd finds the links down, so the kernel has added no routes of its own.
            ip_batch(node.namespace, "address flush dev eth0", "link set eth0 down", "link set wlan0 down")
            apply_sysctls(node)
            stack.enter_context(networkd(node))
        stack.enter_context(Dnsmasq(lab, POOL, "--no-ping", "--dhcp-range=fd77::,ra-only", "--ra-param=eth0,4,600"))
        lab.start()
        wait_using(lab, "eth0")
        for change, interface in ((lab.pull, "wlan0"), (lab.replug, "eth0")):
            for node in lab.nodes:
                change(node)
            wait_using(lab, interface)
        for is_silent in (False, True):
            for radio in radios:
                radio.set_silent(is_silent)
            for address in (FLOATING, FLOATING6):
                wait_answering(lab, lab.nodes, address)
            lab.wait_until(lambda: all(command(node, "status").returncode == 0 for node in lab.nodes), "all is well")
            before = sum(radio.bytes_sent() for radio in radios)
            size = sum(len(lab.http("/large.bin", address).body) for address in (FLOATING, FLOATING6) * 200)
            assert sum(radio.bytes_sent() for radio in radios) - before < size / 20
            assert not any(radio.mac in ip("neighbour", "show", FLOATING, inside=lab.client) for radio in radios)


def test_nodes_that_met_over_wifi_without_addresses_move_to_their_cables():
    with Lab(2) as lab, contextlib.ExitStack() as stack:
        for node in lab.nodes:
            stack.enter_context(Radio(node, beside_cable=True))
            apply_sysctls(node)
            lab.pull(node)

        def are_known_at(interface: str) -> bool:
            for node, peer in (lab.nodes, lab.nodes[::-1]):
                members = node.status().report["cluster"]["members"]
                known = [member["address"] for member in members if member["name"] == peer.name]
                if not any(address in str(known) for address in addresses_of(peer.namespace, interface)):
                    return False
            return True

        lab.start()
        lab.wait_until(lambda: are_known_at("wlan0"), "they know each other's link-local addresses")
        for node in lab.nodes:
            ip_batch(node.namespace, f"address add 10.77.0.{50 + node.index}/24 dev wlan0 metric 600")
            lab.replug(node)
        lab.wait_until(lambda: are_known_at("eth0"), "they gossip over the cables")


def test_check_names_what_sends_traffic_over_wifi():
    with Lab(1) as lab, Radio(lab.nodes[0], beside_cable=True) as radio:
        (node,) = lab.nodes
        node.write_configuration()

        def check() -> str:
            return " ".join(node.run_command("check", "--config", node.config_path).stdout.split())

        radio.add_addresses("10.77.0.51", "fd77::51")
        for name in ("all", "wlan0"):
            ip("netns", "exec", node.namespace, "sysctl", "-w", f"net.ipv4.conf.{name}.arp_ignore=0")
        assert "requests may arrive over Wi-Fi" in check()
        apply_sysctls(node)
        assert "Wi-Fi" not in check()
        ip_batch(node.namespace, "route add fd77::/64 dev wlan0 metric 100")
        assert "IPv6 replies leave over Wi-Fi" in check()
        # With equal metrics, the older route wins.
        ip_batch(node.namespace, *(f"address {verb} {node.address}/24 dev eth0" for verb in ("delete", "add")))
        assert "IPv4 replies leave over Wi-Fi" in check()


def test_status_and_check_blame_the_wifi_that_keeps_a_node_from_answering():
    with Lab(2, SHARED) as lab, Radio(lab.nodes[1], beside_cable=True) as radio:
        leader, node = lab.nodes
        radio.add_addresses("10.77.0.52", "fd77::52")
        for name in ("all", "wlan0"):
            ip("netns", "exec", node.namespace, "sysctl", "-w", f"net.ipv4.conf.{name}.arp_ignore=0")
        # Both interfaces answer ARP requests. This decides the race.
        ip_batch(leader.namespace, f"neighbour replace {node.address} lladdr {radio.mac} dev eth0 nud permanent")
        lab.start(leader)
        lab.wait_formed(leader)
        lab.start(node)
        lab.wait_until(lambda: node.status().report.get("sharing", {}).get("problem"), "its probes fail")
        for done in (command(node, "status"), node.run_command("check", "--config", node.config_path)):
            text = " ".join(done.stdout.split())
            assert "uses the Wi-Fi wlan0" in text and "firewall or" not in text, text


def test_a_leader_on_wifi_hands_over_without_failing_a_request_and_cables_win_takeovers():
    with Lab(3) as lab, Radio(lab.nodes[0]):
        wireless, *wired = lab.nodes
        lab.start(wireless)
        lab.wait_formed(wireless)
        lab.start(*wired)
        lab.wait_settled()
        with Prober(lab, patience=10) as prober:
            leader = lab.wait_until(lambda: lab.successor(wireless), "a node with a cable leads")
            time.sleep(2)
        assert prober.failures == 0 and prober.fetched[0].served_by == wireless.name != prober.fetched[-1].served_by
        lab.pull(leader)
        assert lab.wait_until(lambda: lab.successor(leader), "another node leads") in wired
