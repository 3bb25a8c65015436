"""The floating address with a new router, on Wi-Fi, and beside a card with a dropped key."""

import re
import time
from contextlib import ExitStack

import pytest
from dhcp import IGNORE_CLIENT_IDS, NEW_POOL, POOL, Dnsmasq, Kea
from harness.card_network import CARD, networkd
from harness.commands import ask
from harness.dns_failover import NAME, at_knot, settings, wait_points_to
from harness.internet_lines import nft
from harness.leases import lease, leased, unconfigured, wait_leased
from harness.radio import Radio
from lab import FLOATING, Lab, new_key
from multicast import Avahi, Names
from namespace import ip, ip_batch
from strangers import Announcements, Stranger

RENEW_SOON = "--dhcp-option=option:T1,4"


def renumber(namespace, host):
    ip_batch(
        namespace, f"address del 10.77.0.{host}/24 dev eth0", f"address add 10.78.0.{host}/24 broadcast + dev eth0"
    )


def move_to_new_subnet(lab):
    renumber(lab.client, 200)
    for node in lab.nodes:
        renumber(node.namespace, 10 + node.index)
        ip_batch(node.namespace, "route replace default via 10.78.0.1")


def wait_new_address(lab):
    lab.wait_until(lambda: lease(lab.nodes[0]).get("address", "").startswith("10.78."), "there is a new lease", 30)
    return wait_leased(lab)


def outages(node):
    return {each["code"] for each in node.status().report["conditions"] if each["severity"] == "outage"}


def check(node):
    return node.run_command("check", "--config", node.config_path)


def test_the_address_and_the_name_follow_into_a_new_subnet():
    with unconfigured(3) as lab, ExitStack() as stack:
        for node in lab.nodes:
            stack.enter_context(Avahi(node, node.name))
        with Dnsmasq(lab):
            lab.start()
            old = wait_leased(lab)
        move_to_new_subnet(lab)
        with Dnsmasq(lab, NEW_POOL), Names(lab, "10.78.0.200") as names:
            new = wait_new_address(lab)
            lab.wait_until(lambda: names.addresses() == {new}, "the name has the new address")
            assert not lab.holders(old)
            assert f"{new} from a DHCP server" in check(lab.nodes[0]).stdout
            lab.wait_until(lambda: f"from {old} to {new}" in ask(lab.nodes[0], "events").stdout, "an event says so")


def test_nodes_that_met_over_ipv6_between_two_subnets_return_to_ipv4():
    def addresses():
        lists = [node.status().report["cluster"]["members"] for node in lab.nodes]
        return [each["address"] for members in lists for each in members if not each["self"]]

    def is_link_local():
        return all("fe80" in each for each in addresses()) and all(len(node.status().alive) == 2 for node in lab.nodes)

    with Lab(2) as lab:
        lab.start()
        lab.wait_settled()
        ip_batch(lab.nodes[0].namespace, "address del 10.77.0.11/24 dev eth0")
        lab.wait_until(is_link_local, "they have met again", 30)
        ip_batch(lab.nodes[0].namespace, "address add 10.78.0.11/24 broadcast + dev eth0")
        lab.stays_true(is_link_local, "an unreachable IPv4 address isn't used", 3)
        renumber(lab.nodes[1].namespace, 12)
        lab.wait_until(lambda: addresses() == ["10.78.0.12:7373", "10.78.0.11:7373"], "they use IPv4", 30)


def test_a_card_behind_a_switch_follows_a_new_router_but_not_one_that_is_off():
    with unconfigured(1) as lab, ExitStack() as stack:
        (node,) = lab.nodes
        ip_batch(node.namespace, "address flush dev eth0 scope global")
        ip_batch(lab.client, "address add 10.77.0.1/24 dev eth0")
        with Dnsmasq(lab, POOL, "--no-ping", "--dhcp-option=option:router,10.77.0.1", lifetime="24h") as server:
            card = stack.enter_context(networkd(node))
            card.start(f"{CARD}/bramble/follow-router", ROUTER_SILENCE_SECONDS="4")
            lab.start()
            old = wait_leased(lab)
            count = server.log().count("DHCPACK")
            lab.stays_true(lambda: "udhcp" not in server.log(), "a router that answers isn't asked", 6)
            ip_batch(lab.client, "address del 10.77.0.1/24 dev eth0")
            lab.wait_until(lambda: server.log().count("DHCPACK") > count, "a separate server names the same router")
        lab.stays_true(lambda: lab.holders(old), "the address stays without a server", 16)
        assert "new router" not in card.output()
        renumber(lab.client, 200)
        with Dnsmasq(lab, NEW_POOL):
            lab.wait_until(lambda: "new router 10.78.0.200" in card.output(), "the card notices")
            wait_new_address(lab)


def test_port_forwards_and_dns_follow_a_new_router(internet):
    internet.start_stun()
    configuration = settings(at_knot(internet)) | {"floating": {"addresses": None}}
    configuration["internet"]["forward_ports"] = True
    home = internet.add_home("home", 2, configuration, forward=())

    def wait_public(address):
        home.wait_until(lambda: home.router.mappings().get(80) == f"{address}:80", "port 80 is forwarded")
        wait_points_to(internet, home)
        home.wait_until(lambda: internet.visitor.get(f"http://{NAME}/").status == 200, "a visitor gets the page")

    home.router.start_upnp()
    with Dnsmasq(home):
        home.start()
        wait_public(wait_leased(home))
    home.router.stop_upnp()
    renumber(home.router.namespace, 1)
    home.router.change_address()
    home.router.start_upnp()
    move_to_new_subnet(home)
    with Dnsmasq(home, NEW_POOL):
        wait_public(wait_new_address(home))


@pytest.mark.parametrize("kind", ["fixed", "leased"])
def test_an_address_outside_the_new_subnet_is_reported_and_can_be_replaced(kind):
    with Lab(2) if kind == "fixed" else unconfigured(2) as lab:
        with Dnsmasq(lab):
            lab.start()
            old = FLOATING if kind == "fixed" else wait_leased(lab)
            lab.wait_until(lambda: lab.holders(old), "a node has the address")
        move_to_new_subnet(lab)
        node = lab.nodes[0]
        codes = {"address_down", "address_unusable"} if kind == "fixed" else {"no_lease"}
        lab.wait_until(lambda: outages(node) & codes, "an outage", 30)
        lab.wait_until(lambda: not node.status().report["floating"][0].get("holder_id"), "the holder has resigned")
        checked = check(node)
        advice = "floating.addresses auto" if kind == "fixed" else "DHCP server is on"
        assert checked.returncode == 1 and advice in " ".join(checked.stdout.split()), checked.stdout
        assert "answered by" not in checked.stdout
        assert old not in node.status().report["dashboard"]["url"]
        assert kind == "fixed" or "is left to other nodes" not in str(node.status().report["conditions"])
        lab.wait_until(lambda: len(node.status().alive) == 2, "the nodes have found each other")
        assert ask(node, "config", "set", "floating.addresses", "10.78.0.250").returncode == 0
        lab.wait_until(lambda: lab.http(address="10.78.0.250").status == 200, "the page is back")


@pytest.mark.parametrize("habit", ["reserves", "ignores-client-ids", "kea"])
def test_nodes_on_wifi_renew_the_lease_and_get_it_again_without_any_cable(habit):
    with unconfigured(3) as lab, ExitStack() as stack:
        wired, *wireless = lab.nodes
        for node in wireless:
            stack.enter_context(Radio(node))
        options = [IGNORE_CLIENT_IDS] if habit == "ignores-client-ids" else []
        server = Kea(lab, lifetime=12) if habit == "kea" else Dnsmasq(lab, POOL, RENEW_SOON, *options)
        stack.enter_context(server)
        wired.start()
        address, mac = wait_leased(lab, wired), lease(wired)["hardware_address"]
        if habit == "reserves":
            server.reserve(address, mac)
        lab.start(*wireless)
        wait_leased(lab)
        wired.kill()
        lab.stays_true(lambda: lease(wireless[0]).get("address") == address, "the lease stays", 15)
        lab.wait_until(lambda: lease(wireless[0]).get("renewal_in_seconds"), "the server's replies arrive")
        for node in wireless:
            assert node.stop() == 0
        lab.start(*wireless)
        assert wait_leased(lab, *wireless) == address
        assert {row[0] for row in server.leases()} == {address}
        assert not any("no longer has the address" in node.log() for node in wireless)


def test_a_node_on_wifi_keeps_an_address_that_is_bound_and_reserved_to_its_own_mac():
    with unconfigured(1) as lab, Radio(lab.nodes[0]) as radio, Dnsmasq(lab) as server:
        lab.start()
        address = wait_leased(lab)
        lab.wait_until(server.leases, "the server has stored the lease")
        server.bind(address, server.leases()[0][1])
        assert lab.http(address=address).status == 200
        assert lab.nodes[0].stop() == 0
        server.reserve(address, radio.mac)
        lab.start()
        assert wait_leased(lab) == address


@pytest.mark.parametrize(("medium", "habit"), [("wifi", "snoops"), ("wifi", "reserves"), ("cable", "snoops")])
def test_check_gets_an_offer(medium, habit):
    with unconfigured(1) as lab, ExitStack() as stack, Dnsmasq(lab, POOL, "--no-ping") as server:
        (node,) = lab.nodes
        if medium == "wifi":
            mac = stack.enter_context(Radio(node)).mac
        else:
            mac = ip("-brief", "link", "show", "eth0", inside=node.namespace).split()[2]
        node.write_configuration()
        if habit == "snoops":
            # `chaddr` starts 36 bytes into the datagram.
            rule = f"udp dport 67 @th,288,48 != 0x{mac.replace(':', '')} drop"
            nft(lab.client, f"table ip snoop {{ chain snoop {{ type filter hook input priority 0; {rule}; }}; }}")
        else:
            server.reserve(node.address, mac)
        lab.wait_until(lambda: re.search(r"offers\s+10.77.0.1\d\d", check(node).stdout), "it names an offer", 15)


@pytest.mark.parametrize("kind", ["own", "floating"])
def test_an_address_that_an_unrelated_cluster_uses_is_declined(kind):
    with unconfigured(1) as lab:
        (node,) = lab.nodes
        neighbour = lab.add_node({"cluster": {"key": new_key()}})
        neighbour.start()
        lab.wait_until(lab.holders, "the other cluster has its address")
        taken = neighbour.address if kind == "own" else FLOATING
        with Dnsmasq(lab, POOL, "--no-ping", f"--dhcp-host=bramble,{taken}") as server:
            node.start()
            lab.wait_until(lambda: f"DHCPDECLINE(eth0) {taken}" in server.log(), "it declines the address", 30)
        with Dnsmasq(lab):
            assert wait_leased(lab, node) != taken and lab.holders() == [neighbour]


def test_a_card_with_a_dropped_key_leaves_the_address_to_the_cluster():
    with unconfigured(3) as lab, Dnsmasq(lab, POOL, RENEW_SOON) as server:
        *healthy, outdated = lab.nodes
        lab.start()
        address = wait_leased(lab)
        outdated.kill()
        lab.wait_until(lambda: healthy[0].status().members[outdated.name] == "dead", "it is missed")
        assert ask(healthy[0], "key", "rotate").returncode == 0
        assert ask(healthy[0], "key", "drop", "--force").returncode == 0
        time.sleep(11)  # A node that returns sooner is still given the new key.

        def expect_no_move():
            lab.wait_until(lambda: "address_conflict" in outages(outdated), "the outdated card leaves the address", 30)
            lab.stays_true(lambda: "DHCPDECLINE" not in server.log(), "nobody declines the address", 12)
            lab.wait_until(lambda: leased(lab, *healthy) == address, "the cluster serves at its address")

        outdated.start()
        expect_no_move()
        # After a power cut, the outdated card may be up first.
        for node in healthy:
            node.kill()
        assert wait_leased(lab, outdated) == address
        lab.start(*healthy)
        expect_no_move()
        # The outdated card may take periodic announcements for echoes, so each claim needs an answer.
        claimant = Stranger(lab)

        def answers_claims():
            with Announcements(lab, address) as announcements:
                for _ in range(8):
                    claimant.announce(address)
                    time.sleep(0.5)
            return announcements.count >= 7

        lab.wait_until(answers_claims, "the leader answers claims", 20)


def test_a_blank_card_with_a_rotated_key_that_starts_first_does_not_move_the_cluster():
    with unconfigured(2) as lab, Dnsmasq(lab, POOL, "--no-ping", lifetime="24h"):
        member, blank = lab.nodes
        member.start()
        address = wait_leased(lab, member)
        assert ask(member, "key", "rotate").returncode == 0
        shown = member.run_command("key", "show", "--raw", "--config", member.config_path)
        blank.configuration["cluster"]["key"] = shown.stdout.strip()
        assert member.stop() == 0
        blank.start()
        assert wait_leased(lab, blank) != address
        member.start()
        assert wait_leased(lab) == address
