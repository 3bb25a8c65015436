"""DNS failover between two homes, with Knot as the witness, and with the providers' stand-ins."""

import sys
import tomllib

import pytest
from harness.dns_failover import (
    NAME,
    NAMES,
    PATIENCE,
    at_fake,
    at_knot,
    owner_record,
    points_to,
    report,
    set_all,
    settings,
    two_homes,
    wait_points_to,
    wait_standby,
    warns,
)
from harness.dns_providers import FakeProvider
from homes.manual_reader import site
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block  # noqa: E402


def wait_challenged(internet):
    internet.wait_until(lambda: "challenge" in owner_record(internet), "there is a challenge", PATIENCE)


def wait_served_from(internet, home):
    def answers():
        return internet.visitor.get(f"http://{NAME}/", timeout=3).headers.get("x-served-from") == home.name

    internet.wait_until(answers, f"a visitor gets to {home.name}")


def test_the_names_leave_a_home_that_is_cut_off_and_return_later(internet):
    home, parents = two_homes(internet, at_knot(internet))
    wait_served_from(internet, home)
    for place in (home, parents):
        place.line.shape(delay=0.025, loss=0.01)
    term = int(owner_record(internet)["term"])
    internet.cut(home)
    wait_points_to(internet, parents)
    wait_served_from(internet, parents)
    internet.wait_until(lambda: "home stopped answering" in parents.running[0].run("dns").stdout, "it says why")
    internet.wait_until(lambda: "out of date" in report(home)["names"][0]["why"], "the other one doubts", PATIENCE)
    internet.restore()
    wait_points_to(internet, home)
    wait_served_from(internet, home)
    assert (int(owner_record(internet)["term"]), owner_record(internet)["why"]) == (term + 2, "failback")


def test_homes_that_cannot_see_each_other_change_nothing_until_one_is_really_gone(internet):
    home, parents = two_homes(internet, at_knot(internet))
    term = owner_record(internet)["term"]
    internet.cut_between(home, parents)
    internet.wait_until(lambda: warns(parents, "has the DNS names and is online"), "the standby warns", PATIENCE)
    internet.stays_true(lambda: owner_record(internet)["term"] == term, "the names stay", 40)
    assert points_to(internet, home)
    internet.cut(home)
    wait_points_to(internet, parents)


def test_new_addresses_are_followed_and_the_order_can_be_changed(internet):
    home, parents = two_homes(internet, at_knot(internet))
    own = tomllib.loads(block("dns.md", "home_names"))["dns"]
    set_all(home, {"home_names": own["home_names"]})
    wait_points_to(internet, parents, [own["home_names"]["parents"]])
    owner = owner_record(internet)["owner"]
    internet.change_address(home)
    internet.change_address(parents)
    wait_points_to(internet, home)
    wait_points_to(internet, parents, [own["home_names"]["parents"]])
    assert (owner_record(internet)["owner"], owner_record(internet)["why"]) == (owner, "first")

    set_all(home, tomllib.loads(block("dns.md", "fail_back"))["dns"])
    internet.wait_until(lambda: [each["name"] for each in report(parents)["homes"]] == ["parents", "home"], "the order")
    internet.stays_true(lambda: points_to(internet, home), "the names wait for the delay", 15)
    set_all(home, {"fail_back": "1s"})
    wait_points_to(internet, parents)


def test_a_home_that_is_online_gives_way_if_its_port_is_closed_or_it_is_drained(internet):
    home, parents = two_homes(internet, at_knot(internet))
    home.router.forward()
    wait_points_to(internet, parents)
    internet.stays_true(lambda: points_to(internet, parents), "the names don't return to a closed port", 25)
    home.router.forward(80, 443)
    wait_points_to(internet, home)
    wait_standby(home, parents)
    home.bramble("drain", "--yes")
    wait_points_to(internet, parents)


def test_a_home_behind_cgnat_never_takes_the_names(internet):
    home, parents = two_homes(internet, at_knot(internet, homes=["parents", "home"], fail_back="1s"), cgnat=True)
    internet.wait_until(lambda: [name.get("home") for name in report(parents)["names"]] == ["home"] * 2, "it knows")
    internet.wait_until(lambda: all(warns(each, "No standby can") for each in (home, parents)), "both warn", 240)
    assert parents.running[0].run("dns").returncode == 1
    internet.cut(home)
    internet.wait_until(lambda: warns(parents, "doesn't take them over"), "it says so", PATIENCE)
    internet.stays_true(lambda: points_to(internet, home), "the names stay", 20)


def test_a_joining_home_takes_no_names_until_it_has_copied_the_site(internet):
    internet.start_stun()
    home = internet.add_home("home", 1, settings(at_knot(internet, homes=["parents", "home"], fail_back="1s")))
    parents = internet.add_home("parents", 1, settings())
    internet.start()
    home.publish(site("shared", megabytes=30))
    parents.publish(site("old"))
    wait_points_to(internet, home)
    parents.line.shape(mbits=0.5)
    internet.link(home, parents)
    internet.wait_until(lambda: [name.get("home") for name in report(parents)["names"]] == ["home"] * 2, "[dns] is in")
    internet.stays_true(lambda: points_to(internet, home), "the names stay", 30)
    internet.cut(home)
    parents.running[0].kill()
    parents.nodes[0].start(write=False)
    internet.wait_until(lambda: b"copying" in parents.http("/.bramble/health").body, "a restart changes nothing")
    internet.stays_true(lambda: points_to(internet, home), "the names stay although their home is off", 35)
    assert (parents.http().body, parents.http("/.bramble/health").status) == (b"old", 503)

    parents.line.shape()
    internet.restore()
    wait_points_to(internet, parents)
    assert (parents.http().body, parents.http("/.bramble/health").status) == (b"shared", 200)


def test_the_worker_may_die_in_the_middle_of_each_step(internet):
    # So many names that the last ones are changed seconds after the first.
    names = [NAME] + [f"n{number}.{NAME}" for number in range(11)]
    home, parents = two_homes(internet, at_knot(internet, names=names), nodes=2)

    def replace_worker(place):
        worker = place.kill_worker()
        worker.start(write=False)
        internet.wait_until(lambda: len(place.running) == 2, "the node is back")

    def wait_first_name(place):
        wait_points_to(internet, place, [NAME])

    term = int(owner_record(internet)["term"])
    internet.cut_between(home, parents)
    wait_challenged(internet)
    dead = home.kill_worker()
    internet.wait_until(lambda: "challenge" not in owner_record(internet), "the next worker answers")
    dead.start(write=False)
    assert points_to(internet, home, names)

    internet.cut(home)
    replace_worker(parents)
    wait_challenged(internet)
    replace_worker(parents)
    wait_first_name(parents)
    replace_worker(parents)
    wait_points_to(internet, parents, names)

    internet.restore()
    replace_worker(parents)
    wait_first_name(home)
    replace_worker(home)
    wait_points_to(internet, home, names)
    assert {int(owner_record(internet, name)["term"]) for name in names} == {term + 2}


@pytest.mark.parametrize("kind", ["cloudflare", "route53", "duckdns"])
def test_failover_works_at_a_provider_that_throttles_and_loses_responses(internet, kind):
    names = ["garden.duckdns.org"] if kind == "duckdns" else NAMES
    with FakeProvider.on(internet, kind) as fake:
        home, parents = two_homes(internet, at_fake(fake, names=names))
        internet.cut(home)
        fake.configure(retry_after=2)
        fake.fail("throttle")
        fake.fail("drop", method="GET" if kind == "duckdns" else "POST")
        wait_points_to(internet, parents, names)
        internet.restore()
        wait_points_to(internet, home, names)


def test_route_53s_own_failover_is_set_up_follows_the_addresses_and_is_removed(internet):
    with FakeProvider.on(internet, "route53") as fake:
        home, parents = two_homes(internet, at_fake(fake))

        def is_set_up():
            checks = {check["id"]: check["ip_address"] for check in fake.health_checks()}
            wanted = [("PRIMARY", *[home.public_address] * 2), ("SECONDARY", *[parents.public_address] * 2)]
            found = [
                sorted(
                    (each.get("Failover"), each["ResourceRecords"][0]["Value"], checks.get(each.get("HealthCheckId")))
                    for each in fake.details(name)
                    if each["Type"] == "A"
                )
                for name in NAMES
            ]
            return found == [wanted] * 2 and len(checks) == 4

        setup = block("dns.md", "route53 setup").split()[1:]
        assert "Created the primary A record" in parents.bramble(*setup)
        assert is_set_up()
        assert "Nothing had to be changed" in home.bramble(*setup)
        for place in (home, parents):
            internet.wait_until(
                lambda at=place: [name.get("route53") for name in report(at)["names"]] == [["home", "parents"]] * 2,
                f"{place.name} knows it",
                PATIENCE,
            )
        internet.change_address(home)
        internet.wait_until(is_set_up, "the primary's records and checks follow", PATIENCE)
        internet.cut(home)
        internet.change_address(parents)
        internet.wait_until(is_set_up, "the secondary's records and checks follow", PATIENCE)
        internet.stays_true(lambda: "challenge" not in owner_record(internet), "Bramble's failover keeps out", 20)

        parents.bramble(*block("dns.md", "route53 remove").split()[1:])
        assert not fake.health_checks()
        assert not any("Failover" in each for name in NAMES for each in fake.details(name))
        wait_points_to(internet, parents)
