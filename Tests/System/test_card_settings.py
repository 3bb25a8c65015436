"""The cluster's settings outlast the cards that they were written on."""

import base64
from pathlib import Path

import pytest
from card_cluster import set_long_timeouts, succeed
from cards import BOOT, customized, floating_address, switch_on
from dhcp import Dnsmasq
from guest import Bench
from harness.cluster_settings import PLUM, protection
from node import NoAnswer

pytestmark = pytest.mark.card

ANN = {"Authorization": "Basic " + base64.b64encode(b"ann:plum").decode()}


def test_private_pages_stay_private_when_each_card_is_flashed_in_turn(tmp_path: Path) -> None:
    card = customized(str(tmp_path / "card.img"), "--key", "new")
    with Bench(2, card) as bench, Dnsmasq(bench):
        for guest in bench.guests:
            set_long_timeouts(guest, protection())
        switch_on(bench)
        floating = floating_address(bench)
        succeed(
            bench.guests[0],
            "mkdir -p /tmp/site/private && cd /tmp/site && echo public >index.html && echo for ann >private/index.html"
            " && bramble publish /tmp/site",
        )

        def is_private(address: str) -> bool:
            """Whether only ann gets the page. Fails if everyone does."""
            status = bench.http("/private/", address=address, timeout=30).status
            assert status != 200, bench.describe()
            return status == 401 and bench.http("/private/", address, headers=ANN, timeout=60).body == b"for ann\n"

        def all_are_private() -> bool:
            own = [[address for address in guest.addresses() if address != floating] for guest in bench.guests]
            if not all(own):
                raise NoAnswer("a card has no address yet")
            return all(is_private(addresses[0]) for addresses in own) and is_private(floating)

        bench.wait_until(all_are_private, "both have the private page", BOOT)
        for guest in bench.guests:
            guest.kill()
            guest.insert(card)
            set_long_timeouts(guest, "")
            guest.start("-device", "i6300esb", "-action", "watchdog=reset")
            guest.boot(BOOT)
            bench.wait_until(all_are_private, "the new card has the private page", BOOT)
            assert floating_address(bench) == floating
        for guest in bench.guests:
            assert PLUM not in guest.read_boot("bramble.toml")
            bench.wait_until(lambda guest=guest: guest.run("bramble status >/dev/null; echo $?") == "0", "well", BOOT)
