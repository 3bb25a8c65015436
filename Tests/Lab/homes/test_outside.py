"""Each diagnosis of `bramble check --outside`, with coturn, miniupnpd and Knot, and `/.bramble/health?app=`."""

import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.internet_lines import make_router, nft
from harness.programs import SETTINGS, Program
from lab import FLOATING
from namespace import ip

NAME = "www.example.org"
ECHO_SERVER = os.path.join(os.path.dirname(__file__), "echo_server.py")


def check(node, *name):
    """The exit status, the findings that aren't good as {subject: mark}, and the text of each subject."""
    done = node.run("check", "--outside", *name, "--json")
    assert done.stdout, done.stderr
    print(done.stdout)
    report = json.loads(done.stdout)
    assert report["verdict"] == {0: "reachable", 1: "unreachable", 3: "unknown"}[done.returncode]
    findings = report["findings"]
    faults = {each["subject"]: each["mark"] for each in findings if each["mark"] != "good"}
    return done.returncode, faults, {each["subject"]: f"{each['found']} {each.get('advice', '')}" for each in findings}


def add_home(internet, nodes=1, **options):
    """A home that NAME points to, with a certificate for it."""
    internet.start_stun()
    certificate, key = internet.certificate(NAME)
    home = internet.add_home("home", nodes, {"https": {"certificate": certificate, "key": key}}, **options)
    internet.dns.set(NAME, "A", home.public_address)
    return home


def point(internet, kind, *values):
    internet.dns.set(NAME, kind, *values)
    internet.dns.flush_cache()


def add_echo_server(internet, name, *answer):
    host = internet.add_host(name.split(".")[0], name)
    host.start(sys.executable, ECHO_SERVER, host.address, *internet.certificate(name, NAME), *answer, port=443)
    return host


def link(internet, vps, home):
    internet.link(vps, home)

    def is_linked():
        return all(each["reachable"] for each in home.json("home", "list")["homes"] if not each["is_self"])

    internet.wait_until(is_linked, "the link is up")
    for node in home.nodes:
        internet.wait_until(lambda n=node: home.http("/.bramble/health", n.address).status == 200, "it has the sites")


def test_a_home_alone_says_what_it_can_tell(internet):
    home = add_home(internet, hairpin=True, upnp=True)
    internet.start()
    node = home.nodes[0]
    status, faults, texts = check(node, NAME)
    assert (status, faults) == (0, {})
    assert home.public_address in texts["public address"] and "the router" in texts["public address"]
    assert f"visitors can reach {NAME}" in home.bramble("check", "--outside", NAME)

    home.router.forward(80, 443)
    status, faults, texts = check(node, NAME)
    assert (status, faults) == (3, {"port 80": "warning", "port 443": "warning"})
    assert "no other home" in texts["port 80"]

    home.router.forward(80, 443, hairpin=True)
    internet.dns.set("shop.example.org", "CNAME", f"{NAME}.")
    assert check(node, "shop.example.org")[:2] == (1, {"certificate": "problem"})
    assert check(node)[:2] == (0, {"name": "warning"})

    node.kill()
    assert node.run("check", "--outside").returncode == 2


def test_a_name_that_points_elsewhere_is_told_from_a_proxy(internet):
    home = add_home(internet, hairpin=True)
    other = add_echo_server(internet, "other.example.net")
    proxy = internet.add_host("proxy")
    internet.start()
    node = home.nodes[0]
    point(internet, "A", other.address)
    status, faults, texts = check(node, NAME)
    assert (status, faults) == (1, {"name": "problem"})
    assert other.address in texts["name"] and f"A record to {home.public_address}" in texts["name"]

    point(internet, "A")
    assert "has no address" in check(node, NAME)[2]["name"]

    make_router(proxy.namespace)
    inward = f"type nat hook prerouting priority -100; tcp dport 443 dnat to {home.public_address}"
    outward = "type nat hook postrouting priority 100; masquerade"
    nft(proxy.namespace, f"table ip proxy {{ chain inward {{ {inward}; }}; chain outward {{ {outward}; }}; }}")
    point(internet, "A", proxy.address)
    status, faults, texts = check(node, NAME)
    assert (status, faults) == (0, {}) and "proxy or tunnel" in texts["name"]


@pytest.mark.parametrize("upnp", [True, False], ids=["UPnP", "NAT-PMP"])
def test_cgnat_is_found_by_asking_the_router(internet, upnp):
    home = add_home(internet, cgnat=True)
    internet.start()
    assert "CGNAT can't be ruled out" in check(home.nodes[0], NAME)[2]["NAT"]
    home.router.start_upnp(upnp=upnp, natpmp=not upnp)
    status, faults, texts = check(home.nodes[0], NAME)
    assert (status, faults) == (1, {"NAT": "problem"}) and "CGNAT" in texts["NAT"] and "tunnel" in texts["NAT"]


def test_the_address_needs_two_sources_that_agree(internet):
    home = internet.add_home("home", hairpin=True)
    add_echo_server(internet, "checkip.amazonaws.com")
    add_echo_server(internet, "api.ipify.org", "11.77.99.9")
    internet.start()
    node = home.nodes[0]
    status, faults, texts = check(node)
    assert status == 1 and faults["public address"] == "problem"
    assert "api.ipify.org says 11.77.99.9" in texts["public address"]

    home.router.start_upnp()
    expected = f"{home.public_address}, according to the router and checkip.amazonaws.com"
    assert expected in check(node)[2]["public address"]

    home.bramble("config", "set", "internet.address", home.public_address)
    assert "according to the settings" in check(node)[2]["public address"]

    assert node.run("drain").returncode == 0
    assert check(node)[1]["site"] == "problem"


def test_another_home_finds_closed_ports_and_blocked_ipv6(internet):
    home = add_home(internet, nodes=2, upnp=True, ipv6=True)
    vps = internet.add_vps("vps", ipv6=True)
    point(internet, "AAAA", home.public_address6)
    internet.start()
    link(internet, vps, home)
    for node in home.nodes:
        status, faults, texts = check(node, NAME)
        assert (status, faults) == (0, {}) and "reaches this home" in texts["port 443"] and "reaches" in texts["IPv6"]

    node = home.nodes[0]
    home.router.allow_ipv6()
    status, faults, texts = check(node, NAME)
    assert (status, faults) == (1, {"IPv6": "problem"}) and "blocked" in texts["IPv6"]

    point(internet, "AAAA")
    home.router.forward(80)
    status, faults, texts = check(node, NAME)
    assert (status, faults) == (1, {"port 443": "problem", "IPv6": "warning"})
    assert f"forward TCP port 443 to port 443 of {FLOATING}" in texts["port 443"]

    # The router answers with a page of its own.
    nft(home.router.namespace, "flush chain inet filter input")
    nft(home.router.namespace, 'insert rule inet filter forwards iifname "wan" tcp dport 80 redirect to :8000')
    page = Program.outside(home.router.namespace, "router")
    try:
        internet.wait_until(lambda: "x-served-by" not in internet.visitor.get(f"http://{NAME}/").headers, "it does")
        assert "router's own page" in check(node, NAME)[2]["port 80"]
    finally:
        page.kill()

    point(internet, "A", vps.public_address)
    status, faults, texts = check(node, NAME)
    assert (status, faults["port 443"]) == (1, "problem") and "serves it" in texts["name"]
    assert "could not take over" in " ".join(node.run("check", "--outside", NAME).stdout.split())
    assert json.loads(node.run("check", "--outside", NAME, "--json").stdout)["is_standby"]


def test_a_check_survives_a_link_that_reconnects(internet):
    home = add_home(internet)
    vps = internet.add_vps("vps")
    internet.start()
    link(internet, vps, home)
    home.router.forward(443)

    def sockets(*words):
        return ip("netns", "exec", vps.nodes[0].namespace, "ss", "-Htn", *words, "dst", home.public_address)

    with ThreadPoolExecutor() as pool:
        checked = pool.submit(check, home.nodes[0], NAME)
        internet.wait_until(lambda: sockets("state", "syn-sent", "dport", "=", ":80"), "the probe of port 80 hangs")
        assert sockets("--kill", "state", "established")
        assert 'when "vps" tries' in checked.result()[2]["port 80"]


def test_another_home_probes_no_address_but_the_one_that_it_sees(internet):
    home = add_home(internet)
    vps = internet.add_vps("vps")
    bystander = internet.add_host("bystander")
    internet.start()
    link(internet, vps, home)
    rule = f"type filter hook input priority 0; ip saddr {vps.public_address} counter"
    nft(bystander.namespace, f"table inet seen {{ chain watch {{ {rule}; }}; }}")
    home.bramble("config", "set", "internet.address", bystander.address)
    assert "couldn't try it" in check(home.nodes[0])[2]["port 80"]
    assert "packets 0 " in bystander.run("nft", "list", "table", "inet", "seen").stdout


def test_the_health_of_an_app_is_visible_from_outside(internet):
    home = internet.add_home("home", nodes=2)
    program = Program(home.nodes[1])

    def health(query, *options):
        answer = internet.visitor.get(f"https://{home.public_address}/.bramble/health{query}", *options, verify=False)
        return answer.status, answer.body

    try:
        home.start(sections=SETTINGS)
        home.wait_settled()
        for node in home.nodes:
            home.wait_until(lambda n=node: home.http("/.bramble/health?app=guestbook", n.address).status == 200, "up")
        for version in ("--http1.1", "--http2"):
            assert health("?x=1&app=guestbook", version) == (200, b"serving\n")
            for query in ("?app=other", "?app=", "?app=guestbook&app=other"):
                assert health(query, version) == (503, b"not serving\n")
    finally:
        program.kill()
    internet.wait_until(lambda: health("?app=guestbook") == (503, b"not serving\n"), "the app is down")
    assert health("") == health("?happ=other") == (200, b"serving\n")
    home.wait_until(lambda: b"can serve the app guestbook" in home.http("/.bramble/health?app=guestbook").body, "why")
