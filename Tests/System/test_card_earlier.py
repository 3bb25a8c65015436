"""Unchanged cards of an earlier release take this release's bundle. EARLIER_IMAGE names their image."""

import json
import os
import re
import subprocess
from pathlib import Path

import pytest
from card_cluster import PAGE, ROLLOUT, Cluster, belongings, new_token, set_long_timeouts, succeed, tokens
from card_updates import Bundle, serving, slots
from cards import BOOT, failed_units, floating_address, image, page, switch_on
from dhcp import Dnsmasq
from guest import Bench
from guestbook import SETTINGS

pytestmark = pytest.mark.card


def released_bundle() -> Bundle:
    path = Path(image()).with_suffix(".raucb")
    described = subprocess.check_output(["rauc", "info", "--no-verify", "--output-format=json", path])
    return Bundle(path, json.loads(described)["version"])


def identity(guest) -> list[str]:
    return [*belongings(guest), guest.run("hostname; cat /etc/machine-id")]


def releases(guest) -> set[str]:
    return set(re.findall(r"^\W*(\d+) ", succeed(guest, "bramble releases"), re.MULTILINE))


def wait_for_changes(guest) -> None:
    """Waits until a card has what was changed with the new version."""
    guest.lab.wait_until(lambda: "written later" in page(guest, "/later.html"), "it serves the new release", BOOT)
    guest.lab.wait_until(lambda: "tablet" in tokens(guest), "it has the new token", BOOT)
    guest.lab.wait_until(lambda: succeed(guest, "bramble config get site.listings") == "true", "and the setting", BOOT)


@pytest.fixture
def bench():
    """Two cards with the earlier image. As a fixture, it adds their journals to a failure."""
    if not os.environ.get("EARLIER_IMAGE"):
        pytest.skip("EARLIER_IMAGE names no image of an earlier version: run `make card-test-earlier`")
    with Bench(2, os.environ["EARLIER_IMAGE"]) as cards:
        yield cards


@pytest.mark.longest(2 * ROLLOUT)
def test_earlier_cards_update_and_roll_back_with_nothing_lost(bench):
    bundle = released_bundle()
    with Dnsmasq(bench), serving(bundle.path.parent, bench) as asked:
        first, _ = guests = bench.guests
        for guest in guests:
            set_long_timeouts(guest, SETTINGS.replace("15s", "120s"))
        cluster = Cluster(switch_on(bench), asked)
        earlier, before, published = slots(first)["version"], list(map(identity, guests)), releases(first)
        assert earlier != bundle.version and published

        with cluster.client() as client:
            cluster.start(first, bundle.url)
            status = cluster.wait_for_end(bundle)
            assert status["state"] == "done", status
            cluster.wait_for_version(bundle.version)
            assert list(map(identity, guests)) == before and floating_address(bench) == cluster.address
            for guest in guests:
                assert failed_units(guest) == "" and bundle.version.rpartition(".")[2] in guest.run("bramble --version")

            for command in (
                f"mkdir -p /tmp/new && cd /tmp/new && echo -n '{PAGE}' >index.html && echo written later >later.html",
                "bramble publish /tmp/new",
                "bramble config set site.listings true",
                new_token("tablet"),
            ):
                succeed(first, command)
            for guest in guests:
                wait_for_changes(guest)
            assert releases(first) > published
            published = releases(first)

            cluster.start(first, "rollback")
            cluster.wait_for_version(earlier)
        assert client.failures == 0 and {each.body for each in client.fetched} == {PAGE.encode()}
        assert list(map(identity, guests)) == before and floating_address(bench) == cluster.address
        for guest in guests:
            wait_for_changes(guest)
            assert failed_units(guest) == "" and releases(guest) == published
