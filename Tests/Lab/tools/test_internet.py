"""The lab's Internet itself: the other tests of homes rely on these properties."""

import socket
import struct
import time

import pytest
from harness.internet_lines import inside
from harness.internet_servers import GOOGLE_STUN_PORT, STUN_NAMES, STUN_PORT
from lab import FLOATING
from namespace import socket_in
from node import NoAnswer

pytestmark = pytest.mark.homes
NAME = "www.example.org"


def reaches(host, address):
    try:
        return host.get(f"http://{address}/", timeout=3).status == 200
    except NoAnswer:
        return False


def connects(home, address):
    try:
        return home.http(address=address, timeout=3).status == 200
    except NoAnswer:
        return False


def exchange(namespace, address, port, request):
    with socket_in(namespace, socket.AF_INET, socket.SOCK_DGRAM) as wire:
        wire.settimeout(30)
        wire.sendto(request, (address, port))
        return wire.recv(1500)


def test_routers_let_in_only_what_they_forward_and_lines_can_be_cut(internet):
    home = internet.add_home("home", ipv6=True)
    parents = internet.add_home("parents", cgnat=True, ipv6=True)
    vps = internet.add_vps("vps")
    internet.start()
    visitor = internet.visitor
    assert reaches(visitor, home.public_address) and reaches(visitor, vps.public_address)
    assert not reaches(visitor, parents.public_address) and connects(parents, home.public_address)
    for place in (home, parents):
        internet.wait_until(lambda place=place: reaches(visitor, f"[{place.public_address6}]"), "IPv6 gets in")
    home.router.allow_ipv6()
    assert not reaches(visitor, f"[{home.public_address6}]")
    assert not connects(home, home.public_address)
    home.router.forward(80, hairpin=True)
    assert connects(home, home.public_address)
    assert "default" not in inside(internet.backbone.namespace, "ip", "route")

    internet.cut_between(home, parents)
    assert not connects(parents, home.public_address)
    assert connects(parents, vps.public_address) and reaches(visitor, home.public_address)
    internet.cut(home)
    assert not reaches(visitor, home.public_address) and connects(home, FLOATING)
    internet.restore()
    old, new = home.public_address, internet.change_address(home)
    assert connects(parents, new) and not reaches(visitor, old)


def test_a_line_delays_limits_loses_and_counts(internet):
    home = internet.add_home("home")
    internet.start()
    home.publish({"index.html": "Hello", "large.bin": bytes(1_000_000)})

    def seconds(path):
        start = time.monotonic()
        assert internet.visitor.get(f"http://{home.public_address}{path}", timeout=60).status == 200
        return time.monotonic() - start

    home.line.shape(delay=0.2)
    internet.visitor.line.shape(delay=0.1)
    assert seconds("/") >= 4 * 0.3
    internet.visitor.line.shape()
    home.line.shape(delay=0.01, mbits=4)
    before = home.line.bytes()
    assert seconds("/large.bin") >= 1.9
    assert 1_000_000 < home.line.bytes() - before < 1_500_000
    home.line.shape(loss=0.9999)
    assert not reaches(internet.visitor, home.public_address)


def test_the_resolver_caches_and_a_node_gets_a_certificate_through_it(internet):
    pebble = internet.start_pebble()
    home = internet.add_home("home", configuration={"https": {"names": [NAME], "issuer": pebble.directory}})
    internet.dns.set(NAME, "A", home.public_address, ttl=600)
    internet.start()
    internet.wait_until(lambda: internet.visitor.get(f"https://{NAME}/").status == 200, "HTTPS works", 120)
    internet.dns.set(NAME, "A", internet.visitor.address)
    assert internet.dns.records(NAME) == [internet.visitor.address]
    assert internet.visitor.resolve(NAME) == [home.public_address]
    internet.dns.flush_cache()
    assert internet.visitor.resolve(NAME) == [internet.visitor.address]


def test_stun_and_the_router_tell_the_public_address(internet):
    internet.start_stun()
    home = internet.add_home("home", forward=(), upnp=True)
    servers = [internet.visitor.resolve(name)[0] for name in STUN_NAMES]
    assert len(set(servers)) == 2
    cookie = 0x2112A442
    masked = struct.pack("!I", int.from_bytes(socket.inet_aton(home.public_address)) ^ cookie)
    for server, port in zip(servers, (STUN_PORT, GOOGLE_STUN_PORT), strict=True):
        assert masked in exchange(home.client, server, port, struct.pack("!HHI12x", 1, 0, cookie))
    # NAT-PMP: the public address, and a mapping of TCP port 80.
    assert exchange(home.client, "10.77.0.1", 5351, bytes(2))[8:] == socket.inet_aton(home.public_address)
    exchange(home.client, "10.77.0.1", 5351, struct.pack("!BBHHHI", 0, 2, 0, 80, 80, 600))
    assert home.router.mappings() == {80: "10.77.0.200:80"}
    home.router.stop_upnp()
    assert not home.router.mappings()
