"""The two slots of one card, through the root helper alone. The daemon is off, because it would confirm or revert."""

import os
import random
import re
import shutil
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from card_updates import Bundle, Workshop, ask, deadline, deliver, helper_command, restart, serving, slots, without
from cards import BOOT, failed_units, image
from dhcp import Dnsmasq
from firmware import BOOT_OFFSET
from guest import Bench, Guest

pytestmark = pytest.mark.card
IDLE = without("bramble.service") | without("bramble-screen.service")
# The smallest card that is sold as 8 GB.
SMALL_CARD = 7_400_000_000


@pytest.fixture(scope="module")
def workshop(tmp_path_factory) -> Iterator[Workshop]:
    workshop = Workshop(tmp_path_factory.mktemp("bundles"))
    yield workshop
    shutil.rmtree(workshop.folder)


@pytest.fixture(scope="module")
def card(workshop) -> Iterator[Guest]:
    """A card of 8 GB in a Pi whose clock isn't set. Each test goes on with the slot that the previous one has left."""
    with Bench(1, image()) as bench, Dnsmasq(bench), serving(workshop.folder, bench):
        (guest,) = bench.guests
        os.truncate(guest.card, SMALL_CARD)
        workshop.prepare(guest, IDLE)
        power_on(guest)
        yield guest


def power_on(guest: Guest) -> None:
    guest.start("-rtc", "base=1970-01-02T00:00:00")
    guest.boot(BOOT)


def install(guest: Guest, bundle: Bundle) -> None:
    before = slots(guest)
    *progress, last = ask(guest, f"install {deliver(guest, bundle)}").splitlines()
    assert last == "ok" and progress[-1] == "progress 100", (progress, last)
    before.pop("failed", None)
    assert slots(guest) == before | {"other": bundle.version}
    guest.run("rm /var/lib/bramble/updates/*")


def assert_runs(guest: Guest, slot: str, **expected: str | None) -> None:
    status = slots(guest)
    assert {key: status.get(key) for key in ["slot", *expected]} == {"slot": slot, **expected}
    assert guest.run("findmnt -n -o SOURCE /run/bramble-root/card") == {"a": "/dev/vda2", "b": "/dev/vda3"}[slot]
    assert guest.run("findmnt -n -o OPTIONS /boot/firmware").startswith("ro")


def places(guest: Guest) -> tuple[str, str, str]:
    """The running slot, the other one, and the running version."""
    status = slots(guest)
    return status["slot"], "b" if status["slot"] == "a" else "a", status["version"]


@pytest.mark.short
def test_a_new_card_has_one_system_and_room_for_another(card, workshop):
    assert_runs(card, "a", version=workshop.version, trial="no", other="none", failed=None)
    assert failed_units(card) == ""
    assert re.findall(r"size= *(\d+)", card.run("sfdisk --dump /dev/vda"))[:3] == ["1048576", "2097152", "2097152"]
    assert int(card.run("df --output=avail -BM /data | tail -n 1").strip().rstrip("M")) > 4000
    assert card.run("stat -c %u:%g /data/bramble") == "900:900"
    for line, reason in [("try", "holds no system"), ("revert", "isn't on trial"), ("check ../x", "SHA-256")]:
        assert re.fullmatch(f"error .*{reason}.*", ask(card, line))
    assert ask(card, "confirm") == "ok"


@pytest.mark.short
def test_only_the_daemon_reaches_the_helper_and_only_root_reaches_rauc(card):
    assert card.run(helper_command("status", user="nobody")) == "Permission denied"
    call = "busctl call de.pengutronix.rauc / de.pengutronix.rauc.Installer GetPrimary"
    assert "rootfs.0" in card.run(call)
    assert "denied" in card.run(f"setpriv --reuid=bramble --regid=bramble --clear-groups {call}").lower()


@pytest.mark.short
def test_bad_bundles_are_refused_and_leave_the_other_slot_alone(card, workshop):
    def small(version: str, **options: object) -> Bundle:
        return workshop.bundle(version, root=workshop.junk, **options)

    good, flipped, cut = small("+1"), small("+2"), small("+3")
    with flipped.path.open("r+b") as file:
        file.seek(flipped.path.stat().st_size - (1 << 19))
        file.write(b"damaged")
    os.truncate(cut.path, cut.path.stat().st_size // 2)
    # systemd moves an unset clock to the day of its own release, which is before the key was made.
    assert int(card.run("date +%s")) < workshop.key.stat().st_mtime - 86400
    said = ask(card, f"check {deliver(card, good)}")
    assert said == f"version {good.version}\ncompatible {slots(card)['compatible']}\nok"
    install(card, good)
    for bundle, reason in [
        (small("+4", key=workshop.new_key("foreign")), "isn't signed with a key that this card trusts"),
        (small("+5", compatible="bramble-other-arm64"), "for other hardware"),
        (small("0.0.1"), "older than this card's"),
        (small("+6", data_since=good.version), "can't open"),
        (flipped, "is damaged"),
        (cut, "is damaged"),
    ]:
        digest = deliver(card, bundle)
        for command in ("check", "install"):
            last = ask(card, f"{command} {digest}").splitlines()[-1]
            assert last.startswith("error ") and reason in last, (command, last)
    assert_runs(card, "a", other=good.version)


@pytest.mark.short
def test_a_root_that_does_not_mount_undoes_itself(card, workshop):
    slot, _, version = places(card)
    bundle = workshop.bundle("+7", root=workshop.junk)
    install(card, bundle)
    restart(card, helper_command("try"), starts=2)
    assert_runs(card, slot, version=version, trial="no", failed=bundle.version)


@pytest.mark.short
def test_a_trial_ends_with_the_power_and_lasts_once_it_is_confirmed(card, workshop):
    old, new, version = places(card)
    bundle = workshop.bundle("+8", IDLE)
    install(card, bundle)
    restart(card, helper_command("try"))
    assert_runs(card, new, version=bundle.version, trial="yes", other=version, failed=None)
    assert 0 < int(slots(card)["deadline"]) < 1200
    refused = deliver(card, workshop.bundle("+9", root=workshop.junk))
    for line in ("try", f"install {refused}"):
        assert "on trial" in ask(card, line)
    card.kill()
    power_on(card)
    assert_runs(card, old, trial="no", failed=bundle.version)

    restart(card, helper_command("try"))
    assert ask(card, "confirm") == "ok"
    card.kill()
    power_on(card)
    assert_runs(card, new, version=bundle.version, trial="no", other=version, failed=None, deadline=None)
    assert failed_units(card) == ""


def test_with_tryboot_the_default_slot_changes_only_at_the_confirmation(card, workshop):
    """As with Raspberry Pi's kernel. Debian's prints the restart's argument, which the stand-in reads."""
    old, new, _ = places(card)
    bundle = workshop.bundle("+10", IDLE, tryboot="yes")
    install(card, bundle)
    restart(card, helper_command("try"))
    assert ask(card, "confirm") == "ok"

    # A firmware that ignores the flag starts the same slot again.
    restart(card, helper_command("try"))
    assert_runs(card, new, trial="no")
    card.passes_tryboot = True
    restart(card, helper_command("try"))
    assert_runs(card, old, trial="yes")
    restart(card, helper_command("revert"))
    assert_runs(card, new, trial="no", failed=slots(card)["other"])
    restart(card, helper_command("try"))
    assert ask(card, "confirm") == "ok"
    restart(card, "systemctl reboot")
    assert_runs(card, old, trial="no", other=bundle.version, failed=None)


def test_a_trial_that_nobody_confirms_ends_at_its_deadline(card, workshop):
    """Even if the new system's start hangs before it has mounted the boot partition."""
    slot, _, version = places(card)
    hangs = {"etc/systemd/system/bramble-card.service.d/test.conf": "[Service]\nExecStartPre=/bin/sleep infinity\n"}
    bundle = workshop.bundle("+11", IDLE | hangs | deadline(60))
    install(card, bundle)
    restart(card, helper_command("try"), starts=2)
    assert_runs(card, slot, version=version, trial="no", failed=bundle.version)


def test_an_update_replaces_the_keys(card, workshop):
    second = workshop.new_key("second")
    for bundle in (
        workshop.bundle("+12", IDLE | workshop.trusting(workshop.key, also=second)),
        workshop.bundle("+13", IDLE | workshop.trusting(second), key=second),
    ):
        install(card, bundle)
        restart(card, helper_command("try"))
        assert ask(card, "confirm") == "ok"
    assert "isn't signed" in ask(card, f"check {deliver(card, workshop.bundle('+14', root=workshop.junk))}")


def test_the_bundle_of_make_image_fits_its_image(workshop):
    built = Bundle(workshop.folder / "built", workshop.version)
    built.path.symlink_to(Path(image()).with_suffix(".raucb").resolve())
    with Bench(1, image()) as bench, Dnsmasq(bench), serving(workshop.folder, bench):
        (guest,) = bench.guests
        power_on(guest)
        guest.run("systemctl stop bramble")
        install(guest, built)
        restart(guest, helper_command("try"))
        assert slots(guest)["slot"] == "b" and failed_units(guest) == ""


# What becomes true on the boot partition, one after the other, until a step has begun.
STEPS = {
    "the boot files are erased": ["! -e b/system"],
    "the boot files are written": ["! -e b/kernel8.img", "-e b/kernel8.img"],
    "the slot is complete": ["! -e b/system", "-e b/system"],
    "the trial is armed": ["-e /run/bramble-update/leaving"],
}


def test_power_cuts_at_each_write_to_the_boot_partition(workshop):
    """A random moment seldom hits these. The root is small, so that each round is short. It doesn't mount."""
    chance = random.Random(1)
    with Bench(1, image()) as bench, Dnsmasq(bench), serving(workshop.folder, bench):
        (guest,) = bench.guests
        workshop.prepare(guest, IDLE)
        # The first cut comes while the card adds its partitions.
        guest.start()
        bench.wait_until(guest.shell.is_there, "it has a shell", BOOT)
        guest.run("until [ -e /dev/loop0 ]; do sleep 0.05; done", BOOT)
        guest.kill()
        power_on(guest)
        bundle = workshop.bundle("+1", root=workshop.junk)
        digest = deliver(guest, bundle)
        for step, conditions in STEPS.items():
            assert ask(guest, f"install {digest}").endswith("ok"), step
            guest.run(f"({helper_command(f'install {digest}')}; {helper_command('try')}) >/dev/null 2>&1 &")
            waits = "; ".join(f"until [ {condition} ]; do sleep 0.02; done" for condition in conditions)
            guest.run(f"(cd /boot/firmware; {waits})", BOOT)
            time.sleep(chance.uniform(0, 0.2))
            guest.kill()
            power_on(guest)
            assert_runs(guest, "a", version=workshop.version, trial="no")
            assert guest.run("findmnt -n -o FSTYPE /data") == "ext4" and failed_units(guest) == "", step
            assert guest.run("fsck.vfat -n /dev/vda1 >/dev/null; echo $?") == "0", step
        guest.kill()
        listed = subprocess.check_output(["mdir", "-b", "-i", f"{guest.card}@@{BOOT_OFFSET}"], text=True)
        assert "FSCK" not in listed
