"""Dynamic DNS for one home: the names follow its address, and other people's records stay as they are."""

import json
import sys
import tomllib

import pytest
from harness.dns_failover import NAME, NAMES, at_knot, points_to, report, set_all, settings, wait_points_to, warns
from harness.dns_providers import FakeProvider
from harness.internet_servers import READ_ONLY_ZONE
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block  # noqa: E402

OTHER_BRAMBLE = "bramble=1 owner=00000000000000ff term=4 ttl=60 at=192.0.2.3 why=first"


@pytest.mark.short
def test_the_names_follow_the_public_address(internet):
    internet.start_stun()
    home = internet.add_home("home", configuration=settings(at_knot(internet)), ipv6=True)
    internet.start()
    wait_points_to(internet, home)
    assert internet.dns.records(NAME, "AAAA") == [home.public_address6]
    assert internet.visitor.get(f"http://{NAME}/").status == 200
    internet.change_address(home)
    wait_points_to(internet, home)
    addresses = [home.public_address, home.public_address6]
    internet.wait_until(lambda: [name["addresses"] for name in report(home)["names"]] == [addresses] * 2, "it shows")
    assert home.json("dns") == report(home)
    assert "it follows this home's public address" in home.bramble("dns")
    assert f"{NAME} and www.{NAME} point to" in home.running[0].run("status").stdout


def test_nothing_is_written_without_a_change_and_nothing_is_removed_without_a_lookup(internet):
    stun = internet.start_stun()
    home = internet.add_home("home", 3, settings(at_knot(internet)), ipv6=True)
    internet.start()
    wait_points_to(internet, home)
    serial = internet.dns.records(NAME, "SOA")
    internet.cut(stun)
    home.kill_worker()
    internet.stays_true(lambda: internet.dns.records(NAME, "SOA") == serial, "the zone stays as it is", 20)
    internet.restore()
    internet.change_address(home)
    wait_points_to(internet, home)

    home.bramble("config", "set", "dns.records", "A")
    internet.wait_until(lambda: not any(internet.dns.records(name, "AAAA") for name in NAMES), "AAAA is deleted")
    for node in home.running:
        assert internet.dns.secret not in node.log() + json.dumps(node.status().report)
    assert internet.dns.secret not in home.bramble("config", "show") + home.bramble("config", "history")


def test_records_that_are_not_brambles_stay_and_status_says_what_to_do(internet):
    dns = internet.dns
    foreign = {
        ("alias.example.org", "CNAME"): ["elsewhere.example.net."],
        ("balanced.example.org", "A"): ["192.0.2.1", "192.0.2.2"],
        ("another.example.org", "A"): ["192.0.2.3"],
        ("_bramble.another.example.org", "TXT"): [OTHER_BRAMBLE],
        (NAME, "AAAA"): ["2001:db8::4"],
        (NAME, "TXT"): ["v=spf1 -all"],
    }
    for (name, kind), values in foreign.items():
        dns.set(name, kind, *values)
    dns.set(NAME, "A", "192.0.2.5")
    dns.set(f"_bramble.{NAME}", "TXT", "somebody else's")
    internet.start_stun()
    names = ["alias.example.org", "balanced.example.org", "another.example.org", NAME, "*.apps.example.org"]
    home = internet.add_home("home", configuration=settings(at_knot(internet, names=names)))
    internet.start()
    wait_points_to(internet, home, [NAME, "any.apps.example.org"])
    for words in ("is a CNAME", "several addresses", "delete the TXT record _bramble.another", "Delete that AAAA"):
        internet.wait_until(lambda words=words: warns(home, words), words)
    assert {key: dns.records(*key) for key in foreign} == foreign
    assert "somebody else's" in dns.records(f"_bramble.{NAME}", "TXT")
    assert home.running[0].run("dns").returncode == 1

    dns.set("_bramble.another.example.org", "TXT")
    wait_points_to(internet, home, ["another.example.org"])


def test_a_name_that_the_key_may_not_change_does_not_hold_up_the_others(internet):
    internet.start_stun()
    home = internet.add_home("home", configuration=settings(at_knot(internet, names=[READ_ONLY_ZONE, *NAMES])))
    internet.start()
    wait_points_to(internet, home)
    internet.wait_until(lambda: warns(home, f"can't update {READ_ONLY_ZONE}"), "status names it")
    internet.change_address(home)
    wait_points_to(internet, home)
    assert not warns(home, "can't update DNS") and not internet.dns.records(READ_ONLY_ZONE)


def test_the_manuals_settings_work_when_they_are_set_one_by_one(internet):
    internet.start_stun()
    home = internet.add_home("home", configuration=settings())
    internet.start()
    assert "no DNS provider" in home.running[0].run("dns").stderr
    with FakeProvider.on(internet, "cloudflare") as fake:
        printed = tomllib.loads(block("use-your-domain.md", "YOUR-API-TOKEN"))["dns"]
        names = printed.pop("names")
        set_all(home, {"provider": printed.pop("provider")})
        internet.wait_until(lambda: warns(home, "it lacks secret"), "the incomplete section is a warning")
        set_all(home, {"server": fake.url} | printed)
        internet.stays_true(lambda: not fake.requests(), "a provider without names isn't contacted", 3)
        set_all(home, {"names": names})
        internet.wait_until(lambda: warns(home, "can't update DNS"), "the wrong token is a warning")
        assert not points_to(internet, home)
        set_all(home, {"secret": fake.credentials["token"]})
        wait_points_to(internet, home)
        internet.wait_until(lambda: not warns(home, "DNS"), "the warning ends")
        assert "Route" not in home.bramble("dns") and "route53" in home.running[0].run("dns", "route53", "setup").stderr
