"""DNS-01, and a certificate in every home: with Pebble, Knot and a caching resolver."""

import shlex
import sys

from harness.dns_providers import FakeProvider
from harness.internet import Internet
from harness.internet_homes import BaseHome
from harness.internet_servers import Pebble
from harness.public_names import in_charge, warnings
from harness.tunnels import Cloudflare, systemd, token, wait_connected
from homes.public_names import NAME, https, serial, wait_valid
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block  # noqa: E402

RECORD = f"_acme-challenge.{NAME}"


def rfc2136(internet: Internet) -> dict:
    """The settings that write to Knot."""
    dns = internet.dns
    return {"dns": {"provider": "rfc2136", "server": dns.address, "key_id": dns.key_name, "secret": dns.secret}}


def using(fake: FakeProvider) -> dict:
    """The settings that write to a stand-in."""
    return {"dns": {"provider": fake.kind, "server": fake.url, "secret": fake.credentials["token"]}}


def wait_warned(home: BaseHome, text: str, timeout: float = 120) -> None:
    """Waits until all running nodes have a warning with this text."""
    home.internet.wait_until(lambda: all(text in warnings(node) for node in home.running), text, timeout)


def test_a_wildcard_needs_a_provider_and_no_open_port(internet):
    internet.start_pebble()
    internet.dns.set("_acme-challenge.example.org", "TXT", "somebody else's")
    home = internet.add_home("home", configuration=https(), cgnat=True)
    internet.start()
    command = shlex.split(block("https.md", '"*.example.org"]'))[2:]
    refused = home.nodes[0].run(*command)
    assert refused.returncode != 0 and "needs a provider under [dns]" in " ".join(refused.stderr.split())

    for key, value in (rfc2136(internet)["dns"] | {"secret": "d3Jvbmc="}).items():
        home.bramble("config", "set", f"dns.{key}", value)
    home.bramble(*command)
    wait_warned(home, "Check the settings under [dns]")
    home.bramble("config", "set", "dns.secret", internet.dns.secret)
    assert wait_valid(home, "anything.example.org") == wait_valid(home, "example.org")
    assert not serial(home.nodes[0], "a.b.example.org")
    internet.wait_until(
        lambda: internet.dns.records("_acme-challenge.example.org", "TXT") == ["somebody else's"], "it cleans up"
    )
    assert "certificate" not in warnings(home.nodes[0]) and internet.dns.secret not in home.nodes[0].log()
    newest, *_, oldest = home.json("events", "--kind", "certificate")["events"]
    assert newest["text"].startswith("There is a new certificate for") and "*.example.org" in newest["text"]
    assert (oldest["text"], oldest["level"]) == ("The order of a certificate has failed.", "warning")


def test_another_node_continues_the_order_and_cleans_up(internet):
    pebble = internet.start_pebble()
    # One name is in the provider's zone, one has an alias that leads there, and one needs port 80.
    names = (NAME, "alias.example.net", "plain.example.net")
    internet.dns.set("_acme-challenge.alias.example.net", "CNAME", "delegated.example.org.")
    with FakeProvider.on(internet, "cloudflare") as fake:
        home = internet.add_home("home", nodes=3, configuration=https(*names) | using(fake))
        internet.dns.set(names[2], "A", home.public_address)
        # The node can't see its records at the name server, so it waits in the middle of the order.
        internet.cut_between(home, internet.dns)
        internet.start()

        def values() -> list[str]:
            return internet.dns.records(RECORD, "TXT") + internet.dns.records("delegated.example.org", "TXT")

        internet.wait_until(lambda: len(values()) == 2, "the records are written", timeout=120)
        in_charge(*home.nodes).kill()
        internet.restore()
        assert len({wait_valid(home, name) for name in names}) == 1 and pebble.orders() == 1
        internet.wait_until(lambda: not values(), "the records are removed")


def test_two_clusters_validate_the_same_name_at_once(internet):
    pebble = internet.start_pebble(PEBBLE_VA_NOSLEEP="0", PEBBLE_VA_SLEEPTIME="5")
    homes = [internet.add_home(name, configuration=https(NAME) | rfc2136(internet), forward=()) for name in "ab"]
    internet.start()
    assert len({wait_valid(home) for home in homes}) == 2 and pebble.orders() == 2
    internet.wait_until(lambda: not internet.dns.records(RECORD, "TXT"), "the record is removed")


def test_homes_take_turns_with_the_one_value_at_duckdns(internet):
    pebble = internet.start_pebble()
    name = "mine.duckdns.org"
    with FakeProvider.on(internet, "duckdns") as fake:
        home = internet.add_home("home", configuration=https() | using(fake))
        parents = internet.add_home("parents", cgnat=True)
        internet.start()
        internet.link(home, parents)
        home.bramble("config", "set", "https.names", f'["{name}", "*.{name}"]')
        assert len({wait_valid(place, f"www.{name}", timeout=400) for place in (home, parents)}) == 2
        assert pebble.orders() == 2
        internet.wait_until(lambda: not any(internet.dns.records(f"_acme-challenge.{name}", "TXT")), "it is cleared")


def test_the_standby_renews_while_the_first_home_is_off(internet):
    internet.start_pebble(lifetime=90)
    home = internet.add_home("home", configuration=https(NAME) | rfc2136(internet))
    parents = internet.add_home("parents", nodes=2, cgnat=True)
    internet.dns.set(NAME, "A", home.public_address)
    internet.start()
    internet.link(home, parents)
    first = wait_valid(parents)
    assert first != wait_valid(home)
    home.nodes[0].kill()
    second = wait_valid(parents, other_than=first)
    in_charge(*parents.nodes).kill()
    wait_valid(parents, other_than=second)


def test_a_follower_gets_its_certificate_through_the_home_that_the_name_leads_to(internet):
    pebble = internet.start_pebble(lifetime=90)
    home = internet.add_home("home", nodes=3, configuration=https(NAME))
    parents = internet.add_home("parents", cgnat=True)
    internet.dns.set(NAME, "A", home.public_address)
    internet.start()
    internet.link(home, parents, "--follow-only")
    first = wait_valid(parents)
    challenge = pebble.host.log().rsplit("/.well-known/acme-challenge/", 1)[1].split()[0]
    for node in home.nodes:
        page = f"/.well-known/acme-challenge/{challenge}"
        assert home.http(page, node.address, headers={"Host": NAME}).body.startswith(challenge.encode())
        assert home.http(page, node.address, headers={"Host": "other.example.org"}).status == 404

    # Nobody answers for the name, so the standby tries once. Then it waits, and says why.
    internet.cut(home)
    wait_warned(parents, "can't reach this cluster by name", timeout=240)
    internet.restore()
    wait_warned(home, '"parents" says: The certificate for www.example.org')
    parents.bramble("certificate", "renew")
    wait_valid(parents, other_than=first)
    internet.wait_until(lambda: '"parents" says' not in warnings(home.nodes[0]), "the warning ends")


def test_nothing_is_ordered_while_the_name_leads_to_a_home_without_a_link(internet):
    pebble = internet.start_pebble()
    home, parents = internet.add_home("home", configuration=https()), internet.add_home("parents", cgnat=True)
    internet.dns.set(NAME, "A", home.public_address)
    internet.start()
    internet.link(home, parents)
    internet.wait_until(lambda: Pebble.directory in parents.bramble("config", "get", "https.issuer"), "it crosses")
    # Port 80 stays open, and the link ends.
    home.bramble("config", "set", "https.port", "8443")
    home.nodes[0].stop()
    parents.bramble("config", "set", "https.names", f'["{NAME}"]')
    home.nodes[0].start(write=False)
    wait_warned(parents, f'{NAME} leads to "home"')
    assert pebble.orders() == 0
    home.bramble("config", "set", "https.port", "443")
    assert wait_valid(parents, timeout=300) != wait_valid(home) and pebble.orders() == 2


def test_a_follower_without_credentials_gets_all_names_but_the_wildcard(internet):
    internet.start_pebble()
    home = internet.add_home("home", configuration=https(NAME, "*.example.org") | rfc2136(internet))
    parents = internet.add_home("parents", cgnat=True)
    internet.dns.set(NAME, "A", home.public_address)
    internet.start()
    internet.link(home, parents, "--follow-only")
    assert wait_valid(home) == wait_valid(home, "other.example.org") != wait_valid(parents)
    wait_warned(home, '"parents" says: There is no certificate for *.example.org')
    wait_warned(home, "this home has no credentials")


def test_a_third_home_passes_challenges_on_between_two_that_have_no_link(internet):
    internet.start_pebble()
    hub = internet.add_vps("hub", configuration=https())
    # Only port 80 leads to the first of these, so they can't reach each other.
    home, parents = internet.add_home("home", forward=(80,)), internet.add_home("parents", cgnat=True)
    internet.dns.set(NAME, "A", home.public_address)
    internet.start()
    for joiner in (home, parents):
        internet.link(hub, joiner)
    hub.bramble("config", "set", "https.names", f'["{NAME}"]')
    assert len({wait_valid(place) for place in (hub, home, parents)}) == 3


def test_homes_behind_a_shared_tunnel_answer_each_others_challenges(internet):
    pebble = internet.start_pebble()
    Cloudflare(internet)
    home, parents = internet.add_home("home", configuration=https()), internet.add_home("parents", cgnat=True)
    internet.start()
    with systemd(home, parents):
        home.bramble("tunnel", "add", "cloudflare", typed=token())
        internet.link(home, parents)
        for place in (home, parents):
            wait_connected(place)
        home.bramble("config", "set", "https.names", f'["{NAME}"]')
        assert wait_valid(home) != wait_valid(parents) and pebble.orders() == 2
