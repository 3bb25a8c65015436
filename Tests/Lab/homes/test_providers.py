"""Each DNS provider through the real daemon: paging, throttling, errors, and what must stay as it is."""

import base64
import json
import urllib.parse

import pytest
from harness.dns_failover import NAME, PATIENCE, at_fake, at_knot, points_to, settings, wait_points_to, warns
from harness.dns_providers import FakeProvider
from homes.public_names import https, wait_valid

KINDS = ["cloudflare", "route53", "duckdns", "dyndns2"]


def name_at(fake):
    return "mine.duckdns.org" if fake.kind == "duckdns" else NAME


def start_home(internet, dns, ipv6=False):
    internet.start_stun()
    home = internet.add_home("home", configuration=settings(dns) | {"log": {"level": "debug"}}, ipv6=ipv6)
    internet.start()
    return home


def assert_nothing_leaks(home, dns):
    """The stand-ins echo credentials and an escape sequence in their garbage."""
    shown = home.running[0].log() + json.dumps(home.running[0].status().report) + home.running[0].run("dns").stdout
    login = base64.b64encode(f"{dns['key_id']}:{dns['secret']}".encode()).decode()
    for text in (dns["secret"], urllib.parse.quote(dns["secret"], safe=""), login, "[2J"):
        assert text not in shown


@pytest.mark.parametrize("kind", ["cloudflare", "route53"])
def test_records_are_found_on_later_pages_and_in_the_innermost_zone(internet, kind):
    names = [NAME, "*.example.org", "www.lab.example.org"]
    host = internet.add_host(kind)
    with FakeProvider(kind, host.namespace, host.address, [NAME, "lab.example.org"]) as fake:
        fake.configure(page_size=1)
        fake.put(NAME, "MX", "10 mail.example.org.")
        fake.put(NAME, "TXT", "v=spf1 -all")
        fake.put(NAME, "A", "192.0.2.1")
        fake.put(f"_bramble.{NAME}", "TXT", "a", 'a "quoted" text')
        fake.put("mail.example.org", "A", "192.0.2.2")
        home = start_home(internet, at_fake(fake, names=names), ipv6=True)
        for _ in range(2):
            wanted = [[home.public_address], [home.public_address6]] * len(names)
            internet.wait_until(
                lambda wanted=wanted: [fake.records(name, each) for name in names for each in ("A", "AAAA")] == wanted,
                "all names have the home's addresses",
                PATIENCE,
            )
            internet.change_address(home)
        assert fake.records(NAME, "MX") == ["10 mail.example.org."]
        assert fake.records(NAME, "TXT") == ["v=spf1 -all"]
        assert fake.records("mail.example.org") == ["192.0.2.2"]
        assert fake.records(f"_bramble.{NAME}", "TXT")[:2] == ["a", 'a "quoted" text']
        requests = fake.requests()
        assert any("page=2" in each["target"] or "&type=" in each["target"] for each in requests)
        assert {each["status"] for each in requests} == {200}


def test_cloudflare_keeps_what_the_owner_has_set_on_a_record(internet):
    with FakeProvider.on(internet, "cloudflare") as fake:
        fake.put(NAME, "A", "192.0.2.1", proxied=True, comment="the Pi", tags=["place:home"])
        home = start_home(internet, at_fake(fake, names=[NAME]), ipv6=True)
        wait_points_to(internet, home, [NAME])
        internet.wait_until(lambda: fake.records(NAME, "AAAA"), "there is an AAAA record")
        records = {record["type"]: record for record in fake.details(NAME)}
        assert (records["A"]["comment"], records["A"]["tags"]) == ("the Pi", ["place:home"])
        assert records["A"]["proxied"] and records["AAAA"]["proxied"]


@pytest.mark.parametrize("kind", KINDS)
def test_a_provider_that_fails_is_tried_again_and_no_secret_is_shown(internet, kind):
    with FakeProvider.on(internet, kind) as fake:
        dns = at_fake(fake, names=[name_at(fake)])
        # These two are updated at most once a minute, and have no requests but updates.
        faults = ["garbage", "redirect"] if kind in ("duckdns", "dyndns2") else ["garbage", "redirect", "hang", "error"]
        for fault in faults:
            fake.fail(fault)
        fake.fail("drop", method="POST")
        home = start_home(internet, dns)
        internet.wait_until(lambda: points_to(internet, home, dns["names"]), "the name is set", 2 * PATIENCE)
        internet.wait_until(lambda: not warns(home, "DNS"), "no warning is left", PATIENCE)
        requests = fake.requests()
        assert [each["fault"] for each in requests[: len(faults)]] == faults
        assert not any("redirected" in each["target"] for each in requests)
        assert_nothing_leaks(home, dns)


@pytest.mark.parametrize("kind", ["cloudflare", "duckdns", "dyndns2"])
def test_nothing_is_sent_until_retry_after_has_passed(internet, kind):
    with FakeProvider.on(internet, kind) as fake:
        fake.configure(retry_after=10)
        fake.fail("throttle")
        home = start_home(internet, at_fake(fake, names=[name_at(fake)]))
        wait_points_to(internet, home, [name_at(fake)])
        throttled, following = fake.requests()[:2]
        assert throttled["status"] == 429 and following["time"] - throttled["time"] >= 10


def test_route_53_works_although_it_is_busy_and_the_clock_is_a_day_off(internet):
    with FakeProvider.on(internet, "route53") as fake:
        fake.configure(clock_offset=86400)
        fake.fail("throttle", 5)
        fake.fail("busy", 2, method="POST")
        home = start_home(internet, at_fake(fake))
        wait_points_to(internet, home)
        requests = fake.requests()
        assert requests[4]["time"] - requests[3]["time"] >= 5, "a pause after four attempts"
        assert [each["status"] for each in requests if not each["fault"] and each["status"] != 200] == [403]
        assert sum(each["fault"] == "busy" for each in requests) == 2


def test_a_wildcard_certificate_waits_until_route_53_is_in_sync(internet):
    internet.start_pebble()
    with FakeProvider.on(internet, "route53") as fake:
        fake.configure(pending_polls=2, page_size=1)
        home = internet.add_home("home", configuration=https(NAME, f"*.{NAME}") | {"dns": at_fake(fake, names=[])})
        internet.start()
        wait_valid(home, f"www.{NAME}")
        assert sum("/change/" in each["target"] for each in fake.requests()) >= 3
        internet.wait_until(lambda: not fake.records(f"_acme-challenge.{NAME}", "TXT"), "the record is removed")


def test_route_53s_routing_policies_are_left_alone(internet):
    with FakeProvider.on(internet, "route53") as fake:
        fake.put(NAME, "A", "192.0.2.1", SetIdentifier="mine", Weight=10)
        before = fake.details(NAME)
        home = start_home(internet, at_fake(fake))
        wait_points_to(internet, home, [f"www.{NAME}"])
        internet.wait_until(lambda: warns(home, "routing policy"), "status says why")
        assert fake.details(NAME) == before


@pytest.mark.parametrize("kind", [*KINDS, "rfc2136"])
def test_a_wrong_secret_is_a_warning_until_it_is_corrected(internet, kind):
    with FakeProvider.on(internet, "dyndns2" if kind == "rfc2136" else kind) as fake:
        names = [name_at(fake)]
        dns = (at_knot(internet, server=internet.dns.name) if kind == "rfc2136" else at_fake(fake)) | {"names": names}
        wrong = dns | {"secret": base64.b64encode(b"not the right secret").decode()}
        home = start_home(internet, wrong)
        internet.wait_until(lambda: warns(home, "refuses"), "status says that the provider refuses", PATIENCE)
        assert not points_to(internet, home, names)
        home.bramble("config", "set", "dns.secret", json.dumps(dns["secret"]))
        wait_points_to(internet, home, names)
        assert_nothing_leaks(home, wrong)
        assert_nothing_leaks(home, dns)


def test_dyndns2_gets_no_more_updates_after_abuse(internet):
    with FakeProvider.on(internet, "dyndns2") as fake:
        fake.fail("abuse")
        home = start_home(internet, at_fake(fake))
        internet.wait_until(lambda: warns(home, "blocked updates"), "status says so", PATIENCE)
        internet.change_address(home)
        # Longer than the minute between two updates of a name.
        internet.stays_true(lambda: len(fake.requests()) == 1, "no request follows", 70)


@pytest.mark.parametrize("kind", ["duckdns", "dyndns2"])
def test_both_addresses_are_set_at_a_provider_that_can_only_write(internet, kind):
    with FakeProvider.on(internet, kind) as fake:
        name = name_at(fake)
        home = start_home(internet, at_fake(fake, names=[name]), ipv6=True)
        wait_points_to(internet, home, [name])
        internet.change_address(home)
        wait_points_to(internet, home, [name])
        assert fake.records(name, "AAAA") == [home.public_address6]
        assert len(fake.requests()) <= 3


def test_a_name_server_is_not_misread_where_a_wildcard_answers(internet):
    internet.dns.set("*.example.org", "CNAME", "elsewhere.example.net.")
    internet.dns.set("*.lan.example.org", "A", "192.0.2.1")
    names = ["www.example.org", "www.lan.example.org"]
    home = start_home(internet, at_knot(internet, names=names))
    wait_points_to(internet, home, names)
    assert internet.dns.records("other.lan.example.org") == ["192.0.2.1"]


def test_desec_adds_no_aaaa_record_and_its_limit_delays_no_name(internet):
    names = [NAME, f"www.{NAME}", f"blog.{NAME}", f"shop.{NAME}"]
    with FakeProvider.on(internet, "desec") as fake:
        home = start_home(internet, at_fake(fake, provider="dyndns2", names=names, records="A"), ipv6=True)
        internet.wait_until(fake.requests, "an update arrives", PATIENCE)
        assert not any(fake.records(name, "AAAA") for name in names)
        assert all(fake.records(name) == [home.public_address] for name in names)
        internet.stays_true(lambda: len(fake.requests()) == 1, "no request follows", 10)


def test_ovh_gets_each_address_by_itself(internet):
    with FakeProvider.on(internet, "ovh") as fake:
        fake.put(NAME, "A", "192.0.2.1")
        fake.put(NAME, "AAAA", "2001:db8::1")
        home = start_home(internet, at_fake(fake, provider="dyndns2", names=[NAME]), ipv6=True)
        wanted = [home.public_address, home.public_address6]
        internet.wait_until(lambda: fake.records(NAME) + fake.records(NAME, "AAAA") == wanted, "both are set", PATIENCE)


@pytest.mark.parametrize("kind", ["cloudflare", "route53"])
def test_a_zone_with_an_umlaut_is_found(internet, kind):
    names, host = ["xn--mller-kva.org", "*.xn--mller-kva.org"], internet.add_host(kind)
    with FakeProvider(kind, host.namespace, host.address, [NAME, names[0]]) as fake:
        home = start_home(internet, at_fake(fake, names=names))
        wanted = [home.public_address]
        internet.wait_until(lambda: all(fake.records(name) == wanted for name in names), "both are set", PATIENCE)
