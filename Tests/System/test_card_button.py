"""The button on a card: the real overlay, driver, udev rule and sandbox.

Line 3 of `virt`'s GPIO chip is low, and `system_powerdown` raises it for 100 ms. The overlay's button is active low.
So it is stuck from the start, and the time between two pulses is a press.
"""

import os
import subprocess
import time
from contextlib import suppress

import pytest
from card_cluster import NO_SCREEN
from cards import BOOT, image
from dhcp import Dnsmasq
from guest import Bench, Guest

pytestmark = pytest.mark.card

HELPER = "/run/bramble-helper.sock"
OVERLAY = "dtoverlay=bramble-button"


def overlays(guest: Guest) -> list[str]:
    """The button's overlay, if the firmware would load it."""
    return [path for path in guest.load(tryboot=False).overlays if path.endswith("bramble-button.dtbo")]


def with_button(tree: str, overlay: str) -> None:
    """Replaces `virt`'s power key with the overlay, which needs two labels of a Pi's tree."""
    def put(*arguments: str) -> None:
        subprocess.run(["fdtput", *arguments], check=True)

    put("-r", tree, "/gpio-keys")
    put("-c", tree, "/__symbols__", "/i2c1")
    put("-t", "u", tree, "/i2c1", "phandle", "4242")
    put("-t", "s", tree, "/__symbols__", "i2c1", "/i2c1")
    put("-t", "s", tree, "/__symbols__", "gpio", "/pl061@9030000")
    subprocess.run(["fdtoverlay", "-i", tree, "-o", tree + ".new", overlay], check=True)
    os.replace(tree + ".new", tree)


def test_a_stuck_button_is_ignored_a_press_is_seen_and_a_hold_switches_off():
    with Bench(1, image()) as bench, Dnsmasq(bench):
        guest = bench.guests[0]
        assert not overlays(guest), "it is off by default"
        guest.write_boot("config.txt", guest.read_boot("config.txt").replace(f"\n#{OVERLAY}\n", f"\n{OVERLAY}\n"))
        (overlay,) = overlays(guest)
        # It fits a Pi's own tree, together with the lights.
        boot = guest.load(tryboot=False)
        subprocess.run(["fdtoverlay", "-i", boot.tree, "-o", boot.tree + ".new", *boot.overlays], check=True)
        with_button(bench.tree, overlay)
        guest.watchdog_seconds, guest.kernel_arguments = 180, NO_SCREEN
        guest.start()
        guest.boot(BOOT)

        def is_logged(text: str) -> bool:
            return text in guest.run("journalctl -u bramble --no-pager -o cat | grep -i button")

        bench.wait_until(lambda: is_logged("seems to be stuck"), "it notices the stuck button", BOOT)
        assert not is_logged("was held") and guest.starts == 1
        assert guest.run("stat -L -c '%G %a' /dev/input/bramble-button") == "bramble 640"

        def press() -> bool:
            for _ in range(4):
                guest.monitor("system_powerdown")
                time.sleep(0.7)
            return is_logged("was pressed")

        # A guest that stands still sees a longer press. Without its helper, that can't switch it off.
        mode = guest.run(f"stat -c %a {HELPER}")
        guest.run(f"chmod 0 {HELPER}")
        bench.wait_until(press, "it sees a press", BOOT)
        guest.run(f"chmod {mode} {HELPER}")

        def hold() -> bool:
            with suppress(OSError, ValueError):
                guest.monitor("system_powerdown")
            time.sleep(4)
            return guest.process.poll() is not None

        bench.wait_until(hold, "it switches off", BOOT)
        with open(guest.serial, encoding="utf-8", errors="replace") as console:
            assert "reboot: Power down" in console.read()
