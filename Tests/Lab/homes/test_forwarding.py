"""`[internet] forward_ports` against miniupnpd, and that Bramble is silent without it."""

import socket
import struct

import pytest
from harness.internet_lines import inside, nft
from lab import FLOATING
from namespace import socket_in
from node import NoAnswer

ON = {"internet": {"forward_ports": True}}
BOTH = {80: f"{FLOATING}:80", 443: f"{FLOATING}:443"}
PROTOCOLS = pytest.mark.parametrize("protocol", ["UPnP", "NAT-PMP"])


def add_home(internet, protocol, nodes=1, configuration=None, **options):
    home = internet.add_home("home", nodes, configuration, forward=(), **options)
    start_router(home, protocol)
    return home


def start_router(home, protocol):
    home.router.start_upnp(upnp=protocol == "UPnP", natpmp=protocol == "NAT-PMP")


def wait_mappings(home, expected):
    home.wait_until(lambda: home.router.mappings() == expected, f"the router has {expected}", 120)


def wait_warning(home, words):
    def has_it():
        return any(words in warning for node in home.running for warning in node.status().report["warnings"])

    home.wait_until(has_it, f"status says: {words}")


def is_reached(internet, home):
    try:
        return internet.visitor.get(f"http://{home.public_address}/", timeout=3).status == 200
    except NoAnswer:
        return False


@pytest.mark.promise(10)
def test_nothing_is_sent_to_the_router_or_outside_until_a_setting_asks_for_it(internet):
    home = add_home(internet, "UPnP", ipv6=True)
    # The cluster's own broadcasts stay in the network. IPv6 neighbour discovery is ICMP.
    nft(
        home.router.namespace,
        """table inet seen { counter sent {}; chain watch { type filter hook prerouting priority -300
            iifname "eth0" udp dport 7373 meta pkttype != host return
            iifname "eth0" meta l4proto { tcp, udp } counter name sent; }; }""",
    )

    def is_silent():
        return "packets 0 " in inside(home.router.namespace, "nft", "list", "counter", "inet", "seen", "sent")

    internet.start()
    home.publish({"index.html": "new"})
    home.bramble("status")
    home.running[0].run("check")
    home.stays_true(is_silent, "the router sees nothing", 3)
    home.bramble("config", "set", "internet.forward_ports", "true")
    wait_mappings(home, BOTH)
    assert not is_silent() and is_reached(internet, home)


@PROTOCOLS
def test_mappings_follow_the_settings(internet, protocol):
    home = add_home(internet, protocol, configuration=ON)
    internet.start()
    wait_mappings(home, BOTH)
    forwarding = {"ports": [80, 443], "address": FLOATING, "protocol": protocol}
    home.wait_until(lambda: home.nodes[0].status().report.get("forwarding") == forwarding, "status shows them")
    assert f"forwards ports 80 and 443 to {FLOATING} ({protocol})" in home.bramble("status")

    home.bramble("config", "set", "https.port", "8443")
    wait_mappings(home, BOTH | {443: f"{FLOATING}:8443"})
    assert internet.visitor.get(f"https://{home.public_address}/", verify=False).status == 200
    home.bramble("config", "set", "https.enabled", "false")
    wait_mappings(home, {80: f"{FLOATING}:80"})
    home.bramble("config", "set", "floating.addresses", "10.77.0.251")
    wait_mappings(home, {80: "10.77.0.251:80"})
    assert is_reached(internet, home)
    home.bramble("config", "set", "internet.forward_ports", "false")
    wait_mappings(home, {})
    assert "forwarding" not in home.nodes[0].status().report


@PROTOCOLS
def test_mappings_survive_a_takeover_and_a_restart_of_the_router(internet, protocol):
    home = add_home(internet, protocol, nodes=2, configuration=ON)
    internet.start()
    wait_mappings(home, BOTH)
    home.kill_leader()
    assert home.router.mappings() == BOTH
    home.wait_until(lambda: home.running[0].status().report.get("forwarding"), "the new leader has taken them over")
    assert is_reached(internet, home)

    home.router.stop_upnp()
    start_router(home, protocol)
    wait_mappings(home, BOTH)
    home.bramble("config", "set", "internet.forward_ports", "false")
    wait_mappings(home, {})


@PROTOCOLS
def test_the_port_of_another_device_is_left_alone(internet, protocol):
    home = internet.add_home("home", configuration=ON, forward=())
    home.router.start_upnp(upnp=protocol == "UPnP")
    with socket_in(home.client, socket.AF_INET, socket.SOCK_DGRAM) as wire:
        wire.settimeout(30)
        wire.sendto(struct.pack("!BBHHHI", 0, 2, 0, 8000, 80, 3600), ("10.77.0.1", 5351))
        wire.recv(100)
    theirs = {80: "10.77.0.200:8000"}
    internet.start()
    wait_warning(home, "already uses port 80")
    wait_mappings(home, BOTH | theirs)
    home.bramble("config", "set", "internet.forward_ports", "false")
    wait_mappings(home, theirs)


def test_requests_come_from_the_floating_address_with_a_virtual_mac_too(internet):
    home = add_home(internet, "UPnP", configuration=ON | {"floating": {"virtual_mac": True}})
    home.start()
    wait_mappings(home, BOTH)
    assert is_reached(internet, home)


def test_status_says_why_no_port_is_forwarded(internet):
    home = internet.add_home("home", configuration=ON, forward=(), cgnat=True)
    internet.start()
    wait_warning(home, "answers neither UPnP nor NAT-PMP")
    home.router.start_upnp()
    wait_warning(home, "CGNAT")


def test_only_the_gateway_is_believed(internet):
    home = internet.add_home("home", configuration=ON, forward=())
    with (
        socket_in(home.client, socket.AF_INET, socket.SOCK_DGRAM) as device,
        socket_in(home.router.namespace, socket.AF_INET, socket.SOCK_STREAM) as page,
    ):
        page.bind(("10.77.0.1", 8080))
        page.listen()
        page.setblocking(False)
        device.bind(("", 1900))
        group = socket.inet_aton("239.255.255.250") + socket.inet_aton("10.77.0.200")
        device.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, group)
        device.settimeout(60)
        internet.start()
        # Earlier searches may have ended already.
        for _ in range(8):
            _, sender = device.recvfrom(1500)
            device.sendto(b"HTTP/1.1 200 OK\r\nLOCATION: http://10.77.0.1:8080/\r\n\r\n", sender)
        assert sender[0] == FLOATING
        wait_warning(home, "answers neither UPnP nor NAT-PMP")
        with pytest.raises(BlockingIOError):
            page.accept()
