"""What the tests of the image share: where it is, and waiting for computers that are played."""

import glob
import os
import shutil
import subprocess
import time
from typing import TYPE_CHECKING

import pytest

from node import BRAMBLE, PROJECT

if TYPE_CHECKING:
    from guest import Bench, Guest

# `make image` has made it; IMAGE names another.
IMAGE = os.environ.get("IMAGE") or (glob.glob(os.path.join(PROJECT, ".build", "arm64", "bramble-*-arm64.img")) or [""])[0]
# Seconds: an emulated start takes one minute alone, and five at once on two busy processors take fifteen.
BOOT = 1200


def image() -> str:
    """The image's path."""
    if not IMAGE:
        pytest.fail("there is no image: run `make image`")
    return IMAGE


def customized(path: str, *options: str) -> str:
    """A copy of the image with what these options say, as `bramble image customize` makes one."""
    shutil.copyfile(image(), path)
    subprocess.run([BRAMBLE, "image", "customize", path, *options], check=True, capture_output=True)
    return path


def switch_on(bench: "Bench", *options: str) -> "Bench":
    """Starts the guests, all with the hardware watchdog of a PC, and waits until they have booted."""
    for guest in bench.guests:
        guest.start("-device", "i6300esb", "-action", "watchdog=reset", *options)
    for guest in bench.guests:
        guest.boot(BOOT)
    return bench


def floating_address(bench: "Bench", guests: "list[Guest] | None" = None) -> str:
    """The floating address that guests agree on, once the page comes through it."""
    guests = guests or bench.guests

    def found() -> str:
        states = [guest.status().states for guest in guests]
        addresses = {address for each in states for address in each}
        held = sorted(state for each in states for state in each.values())
        address = next(iter(addresses), "")
        is_whole = len(addresses) == 1 and held == ["active"] + ["backup"] * (len(guests) - 1)
        return address if is_whole and bench.http("/", address=address, timeout=10).status == 200 else ""

    return bench.wait_until(found, "one of them has the floating address, and the others would take it", BOOT)


def leader(bench: "Bench") -> "tuple[str, Guest, list[Guest]]":
    """The floating address, the guest that holds it now, and the others."""
    def found() -> "tuple[str, Guest, list[Guest]] | None":
        address = floating_address(bench)
        others = [guest for guest in bench.guests if guest.status().states.get(address) != "active"]
        holder = next((guest for guest in bench.guests if guest not in others), None)
        return (address, holder, others) if len(others) == len(bench.guests) - 1 else None

    return bench.wait_until(found, "one of them leads", BOOT)


def watched(guest: "Guest", seconds: float) -> list[dict[str, bool]]:
    """What the lights show, as seen from outside, over some time."""
    end = time.monotonic() + seconds
    seen = []
    while time.monotonic() < end:
        seen.append(guest.lights())
        time.sleep(0.05)
    return seen


def lights_agree(bench: "Bench", guests: "list[Guest] | None" = None) -> None:
    """Waits until the lights of these guests, as seen from outside, say which of them leads, that the others are well, and whether
    one is missing. On a busy machine another may take over meanwhile, and then they are looked at again."""
    guests = guests or bench.guests
    fewer = "_of_fewer" if len(guests) < len(bench.guests) else ""
    guests[0].run("bramble pair close")

    def agree() -> bool:
        signals = {guest: guest.status().signal for guest in guests}
        return set(signals.values()) == {"leader" + fewer, "member" + fewer} and \
            all(shows(watched(guest, 3 * bench.dilation), signal) for guest, signal in signals.items())

    bench.wait_until(agree, "their lights say so", BOOT)


def shows(seen: list[dict[str, bool]], signal: str) -> bool:
    """Whether the lights tell of a leader (green beats) or of a member (it is lit), and of a dead node (yellow blinks) or of no other
    (it is dark); or that somebody is needed (all are lit)."""
    levels = {colour: {each[colour] for each in seen} for colour in ("green", "yellow", "red")}
    dark, lit, both = {False}, {True}, {True, False}
    if signal == "attention":
        return levels == {"green": lit, "yellow": lit, "red": lit}
    return levels == {"green": lit if signal.startswith("member") else both,
                      "yellow": dark if signal == "alone" else both if signal.endswith("_of_fewer") else lit, "red": dark}


def page(guest: "Guest", path: str = "/") -> str:
    """What a browser on the node itself would get, even if it is that something is wrong."""
    return guest.run(f"exec 3<>/dev/tcp/127.0.0.1/80 && printf 'GET {path} HTTP/1.0\\r\\n\\r\\n' >&3 && timeout 10 cat <&3", 30)


def serves(guest: "Guest") -> bool:
    """Whether the node serves the page of the image."""
    return "This page stays." in page(guest)


def failed_units(guest: "Guest") -> str:
    """What systemd could not start."""
    return guest.run("systemctl --failed --no-legend --plain")
