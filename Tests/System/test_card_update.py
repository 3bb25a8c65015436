"""Cards update themselves with `bramble update`, while a client asks for the page all the time."""

import json
import os
import random
import shutil
import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import pytest
from card_cluster import NO_SCREEN, PAGE, ROLLOUT, Cluster, belongings, running
from card_updates import UNITS, Bundle, Workshop, deadline, slots, without
from cards import BOOT, failed_units, floating_address, image, page
from dhcp import Dnsmasq
from guest import Bench
from node import PROJECT
from prober import Prober
from write_log import RecordedGuest

pytestmark = pytest.mark.card
CUTS = int(os.environ.get("CUTS") or 50)
# A copy of the program that sends HTML as plain text. Both types have the same length, so no offset changes.
PATCH = """#!/bin/sh
LC_ALL=C sed 's|text/html; charset=utf-8|text/plain;charset=utf-8|g' /usr/bin/bramble >/data/patched
chmod 755 /data/patched
"""
RUN_PATCHED = """[Service]
TimeoutStartSec=600
ExecStartPre=+/usr/bin/patch-program
ExecStart=
ExecStart=/data/patched run
"""
DROP_IN = f"{UNITS}/bramble.service.d/fault.conf"
FAULTS = {
    "daemon crashes": {DROP_IN: "[Service]\nExecStart=\nExecStart=/bin/sh -c 'kill -SEGV $$$$'\n"} | deadline(180),
    "root doesn't mount": {},
    "network is dead": without("systemd-networkd.service") | deadline(300),
    "wrong pages": {"usr/bin/patch-program": PATCH, DROP_IN: RUN_PATCHED},
}


@pytest.fixture(scope="module")
def workshop(tmp_path_factory) -> Iterator[Workshop]:
    workshop = Workshop(tmp_path_factory.mktemp("bundles"))
    yield workshop
    shutil.rmtree(workshop.folder)


@pytest.fixture(scope="module")
def three(workshop) -> Iterator[Cluster]:
    """Each test goes on with the version that the previous one has left."""
    with running(3, workshop) as cluster:
        yield cluster


def assert_no_failure(client: Prober) -> None:
    assert client.failures == 0
    assert {(each.content_type, each.body) for each in client.fetched} == {("text/html; charset=utf-8", PAGE.encode())}


def report(bundle: Bundle, seconds: float, client: Prober, written: list[int]) -> None:
    figures = {"bundle_bytes": bundle.path.stat().st_size, "rollout_s": round(seconds), "requests": len(client.fetched)}
    figures |= {"failures": client.failures, "written_bytes": written}
    path = Path(PROJECT, ".build", "bench", "update.json")
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(json.dumps(figures), encoding="utf-8")
    print(figures)


@dataclass(frozen=True)
class Update:
    """A finished update of three cards. `writes` has the numbers of each card's writes in that time."""

    bundle: Bundle
    status: dict
    client: Prober
    before: dict[RecordedGuest, list[str]]
    writes: dict[RecordedGuest, range]


@pytest.fixture(scope="module")
def update(three, workshop) -> Update:
    bundle = workshop.bundle("+1")
    before = {guest: belongings(guest) for guest in three.guests}
    first = {guest: len(guest.recording.writes()) for guest in three.guests}
    with three.client() as client:
        began = time.monotonic()
        three.start(three.guests[0], bundle.url)
        status = three.wait_for_end(bundle)
        written = [sum(write.size for write in guest.recording.writes()[first[guest] :]) for guest in three.guests]
        report(bundle, time.monotonic() - began, client, written)
    writes = {guest: range(first[guest], len(guest.recording.writes())) for guest in three.guests}
    print(list(writes.values()))
    return Update(bundle, status, client, before, writes)


@pytest.mark.longest(ROLLOUT + 2 * BOOT)
def test_a_good_update_fails_no_request_and_changes_nothing_else(three, update):
    assert update.status["state"] == "done", update.status
    assert_no_failure(update.client)
    assert len(three.downloads) == 1
    for guest in three.guests:
        status = slots(guest)
        assert (status["slot"], status["version"], status["trial"]) == ("b", update.bundle.version, "no")
        assert guest.starts == 2 and failed_units(guest) == ""
        assert belongings(guest) == update.before[guest]


@pytest.mark.parametrize("fault", FAULTS)
def test_a_bad_update_undoes_itself_on_the_first_card_and_never_reaches_the_second(three, workshop, fault):
    root = workshop.junk if fault == "root doesn't mount" else None
    bundle = workshop.bundle(f"+2.{list(FAULTS).index(fault)}", FAULTS[fault], root)
    before = {guest: (guest.starts, slots(guest)["version"], belongings(guest)) for guest in three.guests}
    with three.client() as client:
        three.start(three.guests[0], bundle.url)
        status = three.wait_for_end(bundle)
        assert status["state"] == "failed", status
        three.wait_for_version(before[three.guests[0]][1])
        floating_address(three.bench)
    assert bundle.version in [each["version"] for each in status["blocked"]], status
    assert ("wrong content type" in status["message"]) == (fault == "wrong pages"), status
    assert_no_failure(client)
    assert sorted(guest.starts - before[guest][0] for guest in three.guests) == [0, 0, 2]
    assert [slots(guest)["other"] for guest in three.guests].count(bundle.version) == 1
    assert all(belongings(guest) == before[guest][2] for guest in three.guests)


@pytest.mark.longest(2 * ROLLOUT)
def test_a_card_that_was_off_catches_up_in_spite_of_a_power_cut(three, workshop):
    bundle = workshop.bundle("+3")
    *others, off = three.guests
    off_id = three.bench.wait_until(lambda: three.report(off), "it answers", BOOT)["node"]["id"]
    off.kill()
    floating_address(three.bench, others)
    with three.client() as client:
        three.start(others[0], bundle.url)
        assert three.wait_for_end(bundle, others)["state"] == "done"
        off.start()
        three.wait_for_update(
            lambda status: (off_id, "installing") in [(node["id"], node["phase"]) for node in status["nodes"]],
            "it installs",
            others,
        )
        off.kill()
        off.start()
        three.wait_for_version(bundle.version)
    assert_no_failure(client)
    assert three.downloads.count(f"/{bundle.path.name}") == 1


def start_after_power_cut(update: Update, workshop: Workshop, seed: int) -> None:
    """Rebuilds a card from the writes of the good update, and starts it without its neighbours."""
    chance = random.Random(seed)
    original = list(update.writes)[seed % 3]
    moment = original.recording.random_moment(update.writes[original], chance)
    with Bench(1, image(), processors=1) as bench, Dnsmasq(bench):
        (guest,) = bench.guests
        guest.mac, guest.watchdog_seconds, guest.kernel_arguments = original.mac, original.watchdog_seconds, NO_SCREEN
        original.recording.rebuild(guest.card, moment, chance)
        guest.start()
        guest.boot(BOOT)
        status = slots(guest)
        print(seed, original.recording.writes()[moment - 1], status)
        assert (status["slot"], status["version"]) in [("a", workshop.version), ("b", update.bundle.version)]
        if status["trial"] == "yes":
            bench.wait_until(lambda: guest.starts == 2, "it goes back, because no neighbour confirms it", BOOT)
            guest.boot(BOOT)
            assert slots(guest)["slot"] == "a"
        assert belongings(guest) == update.before[original] and failed_units(guest) == ""
        assert guest.run("findmnt -n -o FSTYPE /data; fsck.vfat -n /dev/vda1 >/dev/null; echo $?") == "ext4\n0"


@pytest.fixture(scope="module")
def cuts(update, workshop, request) -> Iterator[dict[int, Future[None]]]:
    """The result for each selected seed. One card runs on each processor, so the three cards are switched off."""
    for guest in update.writes:
        guest.kill()
    seeds = [item.callspec.params["seed"] for item in request.session.items if "cuts" in item.fixturenames]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        yield {seed: pool.submit(start_after_power_cut, update, workshop, seed) for seed in seeds}
        pool.shutdown(cancel_futures=True)


@pytest.mark.parametrize("seed", range(CUTS))
def test_a_card_starts_after_a_power_cut_at_a_random_moment(cuts, seed):
    cuts[seed].result()


@pytest.mark.longest(ROLLOUT + 2 * BOOT)
def test_a_single_pi_updates_and_its_data_opens_after_a_rollback(workshop):
    bundle = workshop.bundle("+1")
    with running(1, workshop) as single:
        (guest,) = single.guests
        before = belongings(guest)
        single.start(guest, f"{bundle.url} --yes")
        assert single.wait_for_end(bundle)["state"] == "done"
        single.wait_for_version(bundle.version)
        assert belongings(guest) == before
        guest.run("mkdir /tmp/new; cp /data/apps/guestbook/entry /tmp/new/new.html")
        guest.run(f"echo -n '{PAGE}' >/tmp/new/index.html; bramble publish /tmp/new", BOOT)
        single.start(guest, "rollback --yes")
        single.wait_for_version(workshop.version)
        assert belongings(guest) == before and "kept" in page(guest, "/new.html")
        assert bundle.version in [each["version"] for each in single.update()["blocked"]]
