"""The manual's steps for cards without slots, with an image of commit 9aff1511. OLD_IMAGE names it."""

import base64
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from card_cluster import set_long_timeouts, succeed
from card_updates import slots
from cards import BOOT, floating_address, image, page, switch_on
from computer import Owner
from dhcp import Dnsmasq
from guest import Bench, Guest
from guestbook import PROGRAM, SETTINGS
from harness.cluster_settings import protection
from node import BRAMBLE, PROJECT

sys.path.append(os.path.join(PROJECT, "Tests", "Manual"))
from blocks import block  # noqa: E402

pytestmark = pytest.mark.card
ANN = {"Authorization": "Basic " + base64.b64encode(b"ann:plum").decode()}


def entry(guest: Guest) -> str:
    return guest.run("cat /data/apps/guestbook/entry")


@pytest.mark.longest(7200)
def test_old_cards_get_their_last_flash(tmp_path: Path) -> None:
    if not os.environ.get("OLD_IMAGE"):
        pytest.skip("OLD_IMAGE names no image of an earlier version: run `make card-test-old`")
    owner = Owner(tmp_path)
    owner.patience = BOOT
    new = tmp_path / ".build/arm64/bramble-new-arm64.img"
    for path in (new, tmp_path / ".build/debug/bramble"):
        path.parent.mkdir(parents=True)
    (tmp_path / ".build/debug/bramble").symlink_to(os.path.abspath(BRAMBLE))
    shutil.copyfile(image(), new)

    with Bench(2, os.environ["OLD_IMAGE"]) as bench, Dnsmasq(bench):
        first, _ = bench.guests
        for guest in bench.guests:
            guest.write_boot("authorized_keys", (tmp_path / "key.pub").read_text())
            set_long_timeouts(guest, protection() + SETTINGS.replace("15s", "120s"))
        floating = floating_address(switch_on(bench))

        def reach(guest: Guest) -> None:
            def lets_in() -> bool:
                own = [address for address in guest.addresses() if address != floating]
                owner.connect(bench.client, own[0] if own else floating)
                return bool(own) and owner.try_to("ssh root@oak.local true").returncode == 0

            bench.wait_until(lets_in, "SSH lets its owner in", BOOT)

        def serves(guest: Guest) -> bool:
            assert "for ann" not in page(guest, "/private/")
            # Another card's copy of the app could answer.
            has_program = guest.run("test -x /var/lib/bramble/apps/guestbook/current/run; echo $?") == "0"
            return "Our own page" in page(guest) and has_program and '"starts"' in page(guest, "/guestbook/")

        succeed(
            first,
            "mkdir -p /tmp/site/private /tmp/book && echo Our own page >/tmp/site/index.html"
            " && echo for ann >/tmp/site/private/index.html && bramble publish /tmp/site"
            f" && echo {base64.b64encode(PROGRAM.encode()).decode()} | base64 -d >/tmp/book/run"
            " && chmod +x /tmp/book/run && bramble app publish guestbook /tmp/book",
        )
        for guest in bench.guests:
            bench.wait_until(lambda guest=guest: serves(guest), "the old card serves", BOOT)
            succeed(guest, f"echo {guest.port} >/data/apps/guestbook/entry")
            reach(guest)
            owner.paste(block("earlier-versions.md", "tar --create") + f"mv old-pi.tar {guest.port}.tar")

        owner.paste(f".build/debug/bramble image customize {new} --ssh-key key.pub")
        owner.paste(f"cp {first.port}.tar old-pi.tar\n" + block("earlier-versions.md", "mcopy"))
        owner.paste(block("earlier-versions.md", "--key-file -"))
        for guest in bench.guests:
            guest.kill()
            # Over the old contents, as a flash does.
            subprocess.run(["dd", f"if={new}", f"of={guest.card}", "bs=4M", "conv=notrunc", "status=none"], check=True)
            guest.start()
            guest.boot(BOOT)
            bench.wait_until(lambda guest=guest: serves(guest), "the new card serves", BOOT)
            assert floating_address(bench) == floating

        for guest in bench.guests:
            reach(guest)
            restore = block("earlier-versions.md", "--assign").replace("bramble-4f1c2d", guest.run("hostname"))
            owner.paste(f"cp {guest.port}.tar old-pi.tar\n{restore}")
            bench.wait_until(lambda guest=guest: entry(guest) == guest.port, "its app's state is back", BOOT)
        for guest in bench.guests:
            assert entry(guest) == guest.port and slots(guest)["slot"] == "a"
        bench.wait_until(
            lambda: bench.http("/private/", floating, headers=ANN, timeout=60).body == b"for ann\n", "ann gets in", BOOT
        )
