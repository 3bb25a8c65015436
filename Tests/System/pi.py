"""A guest that is a Raspberry Pi: QEMU's `raspi3b`, started with the kernel and the device tree on the card.

QEMU has no firmware of a Pi. firmware.py selects the files; here the overlays of config.txt are laid over the tree, and the
board's serial number is written into it.
"""

import os
import subprocess

import shell
from firmware import Boot
from guest import FAST_EMULATION, PATIENCE, Bench, Guest, emulator, without_consoles

SERIAL_NUMBER = "00000000a1b2c3d4"


class Pi(Guest):
    """A Pi 3B, with its network on USB as the real one has it."""

    lines = {"green": 17, "yellow": 27, "red": 22}
    # GPLEV0 of the BCM2837.
    levels = 0x3F20_0034

    def command(self, boot: Boot, memory: int) -> list[str]:
        # The watchdog that QEMU plays resets as soon as it is opened.
        words = f"{without_consoles(boot)} console=ttyS1,115200 systemd.watchdog_sec=0 loglevel=1 {PATIENCE} {FAST_EMULATION} " \
            + shell.command_line("/dev/ttyS1", "stty -F /dev/ttyS1 raw -echo;") + " systemd.mask=serial-getty@ttyS1.service"
        return [emulator(), "-M", "raspi3b", "-m", "1G", "-dtb", self.tree(boot), "-kernel", boot.kernel,
                "-initrd", boot.initramfs, "-append", words, "-drive", f"if=sd,file={self.card},format=raw",
                *self.wire(), "-device", f"usb-net,netdev=wire,mac={self.mac}",
                *self.socket(), "-serial", "null", "-serial", "chardev:shell"]

    def tree(self, boot: Boot) -> str:
        """The device tree as the firmware would hand it over."""
        whole = os.path.join(self.directory, "tree.dtb")
        subprocess.run(["fdtoverlay", "-i", boot.tree, "-o", whole, *boot.overlays], check=True)
        subprocess.run(["fdtput", "-t", "s", whole, "/", "serial-number", SERIAL_NUMBER], check=True)
        return whole


class Desk(Bench):
    """A lab whose nodes are Pis."""

    guest_type = Pi
