"""A card makes its nightly backup to a USB stick, which QEMU plays."""

import json
import subprocess

import pytest
from cards import BOOT, failed_units, image
from guest import Bench

pytestmark = pytest.mark.card


def test_sticks_with_fat32_and_exfat_get_a_backup(tmp_path) -> None:
    with Bench(1, image()) as bench:
        (guest,) = bench.guests
        guest.write_boot("bramble.toml", f'[cluster]\nkey = "{bench.key}"\n')
        for kind in ("vfat", "exfat"):
            stick = f"{tmp_path}/{kind}"
            subprocess.run(["truncate", "--size=64M", stick], check=True)
            subprocess.run([f"mkfs.{kind}", *(["-F", "32"] if kind == "vfat" else []), stick], check=True)
            drive = ["-drive", f"if=none,id=stick,format=raw,file={stick}"]
            guest.start(*drive, "-device", "qemu-xhci", "-device", "usb-storage,drive=stick")
            guest.boot(BOOT)
            bench.wait_until(guest.status, "the daemon runs", BOOT)
            guest.run("bramble config set backup.to stick && bramble backup key && bramble backup key --saved", BOOT)
            said = guest.run("bramble backup now --json", BOOT)
            assert said.startswith("{"), f"{kind}: {said}\n{guest.describe()}"
            made = json.loads(said)
            assert made["name"] in guest.run("bramble backup list --json", BOOT)
            assert "/dev/sda" not in guest.run("cat /proc/mounts") and not failed_units(guest)
            guest.kill()
            if kind == "vfat":
                listed = subprocess.run(["mdir", "-b", "-i", stick], capture_output=True, text=True, check=True)
                assert made["name"] in listed.stdout
