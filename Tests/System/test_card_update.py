"""Cards update themselves with `bramble update`, while a client asks for the page all the time."""

import base64
import contextlib
import json
import os
import random
import shutil
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from card_updates import UNITS, Bundle, Workshop, deadline, slots, without
from cards import BOOT, customized, failed_units, floating_address, page, switch_on
from dhcp import Dnsmasq
from guest import INTERVAL, Bench, Guest
from node import PROJECT, NoAnswer
from prober import Prober
from test_apps import PROGRAM, SETTINGS

pytestmark = pytest.mark.card
PAGE = "Our own page"
ROLLOUT = 3600
CUTS = int(os.environ.get("CUTS") or 50)
GARBLE = f"""#!/bin/sh
for file in $(grep -rl '{PAGE}' /var/lib/bramble/store/objects); do
    tr a-z A-Z <$file >/run/garbled && chmod 644 /run/garbled && mount --bind /run/garbled $file
done
"""
DROP_IN = f"{UNITS}/bramble.service.d/fault.conf"
FAULTS = {
    "daemon crashes": {DROP_IN: "[Service]\nExecStart=\nExecStart=/bin/sh -c 'kill -SEGV $$$$'\n"} | deadline(180),
    "root doesn't mount": {},
    "network is dead": without("systemd-networkd.service") | deadline(300),
    "wrong pages": {"usr/bin/garble": GARBLE, DROP_IN: "[Service]\nExecStartPre=+/usr/bin/garble\n"},
}


@pytest.fixture(scope="module")
def workshop(tmp_path_factory) -> Iterator[Workshop]:
    workshop = Workshop(tmp_path_factory.mktemp("bundles"))
    yield workshop
    shutil.rmtree(workshop.folder)


class Cluster:
    """Running cards with a site, a setting, an app and a token."""

    def __init__(self, bench: Bench, downloads: list[str]) -> None:
        self.bench, self.guests, self.downloads = bench, bench.guests, downloads
        self.address = floating_address(bench)
        program = base64.b64encode(PROGRAM.encode()).decode()
        said = self.guests[0].run(
            f"mkdir /tmp/site /tmp/book && echo -n '{PAGE}' >/tmp/site/index.html && bramble publish /tmp/site"
            f" && echo {program} | base64 -d >/tmp/book/run && chmod +x /tmp/book/run"
            " && bramble app publish guestbook /tmp/book && bramble config set http.idle_timeout 31s"
            " && bramble token new --name laptop && echo All done",
            BOOT,
        )
        assert said.endswith("All done"), said
        for guest in self.guests:
            bench.wait_until(lambda guest=guest: '"starts"' in page(guest, "/guestbook/"), "the app answers", BOOT)
            bench.wait_until(lambda guest=guest: "laptop" in guest.run("bramble token list"), "it has the token", BOOT)
            guest.run("echo kept >/data/apps/guestbook/entry; sync")

    def client(self) -> Prober:
        """Emulated machines stand still for seconds, so only an error or no answer at all is a failure."""
        return Prober(self.bench, address=self.address, patience=120, pause=0.5)

    def start(self, guest: Guest, arguments: str) -> None:
        said = guest.run(f"bramble update {arguments} --no-wait; echo status $?", BOOT)
        assert said.endswith("status 0"), said

    def update(self, guests: list[Guest] | None = None) -> dict:
        """The update's status, from the first card that answers."""
        for guest in guests or self.guests:
            with contextlib.suppress(NoAnswer, json.JSONDecodeError):
                if guest.shell.is_there(20):
                    return json.loads(guest.run("bramble update status --json", BOOT))
        raise NoAnswer("no card tells the update's status")

    def wait_for_end(self, guests: list[Guest] | None = None) -> dict:
        def ended() -> dict | None:
            # Each question is a process under emulation, and takes the processor from the update.
            time.sleep(10)
            status = self.update(guests)
            print(time.strftime("%X"), status["state"], [node["phase"] for node in status["nodes"]])
            return status if status["state"] not in ("idle", "downloading", "running") else None

        return self.bench.wait_until(ended, "the update has ended", ROLLOUT)

    def wait_for_version(self, version: str) -> None:
        for guest in self.guests:

            def has_it(guest: Guest = guest) -> bool:
                time.sleep(5)
                status = slots(guest) if guest.shell.is_there() else {}
                return (status.get("version"), status.get("trial")) == (version, "no")

            self.bench.wait_until(has_it, f"{guest.port} has confirmed {version}", ROLLOUT)


def belongings(guest: Guest) -> list[str]:
    """What no update may change."""
    guest.lab.wait_until(lambda: '"starts"' in page(guest, "/guestbook/"), "the app answers", BOOT)
    commands = ["bramble key fingerprint", "bramble config get http.idle_timeout", "cat /data/apps/guestbook/entry"]
    found = [guest.run(command, BOOT) for command in commands]
    assert found[1:] == ["31s", "kept"] and "laptop" in guest.run("bramble token list") and PAGE in page(guest)
    return [*found, guest.status().node_id, page(guest, "/.bramble/authority").partition("\n\n")[2]]


@contextlib.contextmanager
def running(count: int, workshop: Workshop) -> Iterator[Cluster]:
    card = customized(str(workshop.folder / "card.img"), "--key", "new")
    with Bench(count, card) as bench, Dnsmasq(bench), workshop.serving(bench) as downloads:
        for guest in bench.guests:
            workshop.prepare(guest)
            # A card that starts or installs takes the processors from the others.
            guest.watchdog_seconds = 180
            settings = guest.read_boot("bramble.toml").replace(INTERVAL, 'interval = "2s"')
            guest.write_boot("bramble.toml", settings + SETTINGS.replace("15s", "120s"))
        yield Cluster(switch_on(bench), downloads)


@pytest.fixture(scope="module")
def three(workshop) -> Iterator[Cluster]:
    """Each test goes on with the version that the previous one has left."""
    with running(3, workshop) as cluster:
        yield cluster


def assert_no_failure(client: Prober) -> None:
    assert client.failures == 0 and {each.body for each in client.fetched} == {PAGE.encode()}


def report(bundle: Bundle, seconds: float, client: Prober) -> None:
    figures = {"bundle_bytes": bundle.path.stat().st_size, "rollout_s": round(seconds), "requests": len(client.fetched)}
    path = Path(PROJECT, ".build", "bench", "update.json")
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(figures), encoding="utf-8")
    print(figures)


def test_a_good_update_fails_no_request_and_changes_nothing_else(three, workshop):
    bundle = workshop.bundle("+1")
    before = [belongings(guest) for guest in three.guests]
    with three.client() as client:
        began = time.monotonic()
        three.start(three.guests[0], bundle.url)
        status = three.wait_for_end()
        report(bundle, time.monotonic() - began, client)
    assert status["state"] == "done", status
    assert_no_failure(client)
    assert len(three.downloads) == 1
    for guest in three.guests:
        status = slots(guest)
        assert (status["slot"], status["version"], status["trial"], guest.starts) == ("b", bundle.version, "no", 2)
        assert failed_units(guest) == ""
    assert [belongings(guest) for guest in three.guests] == before


@pytest.mark.parametrize("fault", FAULTS)
def test_a_bad_update_undoes_itself_on_the_first_card_and_never_reaches_the_second(three, workshop, fault):
    root = workshop.junk if fault == "root doesn't mount" else None
    bundle = workshop.bundle(f"+2.{list(FAULTS).index(fault)}", FAULTS[fault], root)
    before = {guest: (guest.starts, slots(guest)["version"], belongings(guest)) for guest in three.guests}
    with three.client() as client:
        three.start(three.guests[0], bundle.url)
        three.bench.wait_until(lambda: three.update().get("version") == bundle.version, "it has begun", ROLLOUT)
        status = three.wait_for_end()
        three.wait_for_version(before[three.guests[0]][1])
        floating_address(three.bench)
    assert status["state"] == "failed" and bundle.version in [each["version"] for each in status["blocked"]], status
    assert_no_failure(client)
    assert sorted(guest.starts - before[guest][0] for guest in three.guests) == [0, 0, 2]
    assert [slots(guest)["other"] for guest in three.guests].count(bundle.version) == 1
    assert all(belongings(guest) == before[guest][2] for guest in three.guests)


def test_a_card_that_was_off_catches_up(three, workshop):
    bundle = workshop.bundle("+3")
    *others, off = three.guests
    off.kill()
    floating_address(three.bench, others)
    with three.client() as client:
        three.start(others[0], bundle.url)
        three.bench.wait_until(lambda: three.update(others).get("version") == bundle.version, "it has begun", ROLLOUT)
        assert three.wait_for_end(others)["state"] == "done"
        off.start()
        three.wait_for_version(bundle.version)
    assert_no_failure(client)
    assert three.downloads.count(f"/{bundle.path.name}") == 1


def test_a_single_pi_updates_and_its_data_opens_after_a_rollback(workshop):
    bundle = workshop.bundle("+1")
    with running(1, workshop) as single:
        (guest,) = single.guests
        before = belongings(guest)
        single.start(guest, f"{bundle.url} --yes")
        single.wait_for_version(bundle.version)
        assert single.wait_for_end()["state"] == "done" and belongings(guest) == before
        guest.run("mkdir /tmp/new; cp /data/apps/guestbook/entry /tmp/new/new.html")
        guest.run(f"echo -n '{PAGE}' >/tmp/new/index.html; bramble publish /tmp/new", BOOT)
        single.start(guest, "rollback --yes")
        single.wait_for_version(workshop.version)
        assert belongings(guest) == before and "kept" in page(guest, "/new.html")
        assert bundle.version in [each["version"] for each in single.update()["blocked"]]


@pytest.fixture(scope="module")
def versions() -> Iterator[int]:
    """The numbers of the versions that the rounds with power cuts install."""
    return iter(range(10, 10_000))


@pytest.mark.parametrize("seed", range(CUTS))
def test_every_card_starts_after_a_power_cut_at_a_random_moment(three, workshop, versions, seed):
    """An update runs all the time. The cut hits the card whose turn it is, and every fifth one all cards."""
    chance = random.Random(seed)
    phase = chance.choice(["fetching", "installing", "installing", "restarting", "checking", "trial"])

    def card_in_phase() -> Guest | None:
        status = three.update()
        if status["state"] not in ("downloading", "running"):
            for old in workshop.folder.glob("*.raucb"):
                os.truncate(old, 0)
            three.start(three.guests[0], f"{workshop.bundle(f'+{next(versions)}').url} --yes")
        return next((by_id[node["id"]] for node in status["nodes"] if node["phase"] == phase), None)

    by_id = {three.bench.wait_until(guest.status, "it runs", BOOT).node_id: guest for guest in three.guests}
    chosen = three.bench.wait_until(card_in_phase, f"a card is in the phase {phase}", ROLLOUT)
    time.sleep(chance.uniform(0, 60))
    cut = three.guests if seed % 5 == 4 else [chosen]
    for guest in cut:
        guest.kill()
    for guest in cut:
        guest.start()
    for guest in cut:
        three.bench.wait_until(lambda guest=guest: guest.shell.is_there() and PAGE in page(guest), "it serves", BOOT)
        assert by_id[three.bench.wait_until(guest.status, "it runs", BOOT).node_id] is guest
