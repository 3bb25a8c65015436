"""A stand-in for the firmware of a Pi 3B, which QEMU lacks. It reads a card's first partition at every start.

It follows Raspberry Pi's documentation of config.txt and autoboot.txt, and is no proof of what a board does.
"""

import os
import re
import subprocess
from dataclasses import dataclass

# The first partition begins at 4 MiB: image/card/genimage.cfg.
BOOT_OFFSET = "4M"
LINE_LIMIT = 98
AUTOBOOT_LIMIT = 512
# The firmware settles the prefix before it prefers the upstream name.
TREE, UPSTREAM_TREE = "bcm2710-rpi-3-b.dtb", "bcm2837-rpi-3-b.dtb"
MODELS = re.compile(r"pi\d.*|cm\d.*")


class NoBoot(AssertionError):
    """The firmware finds nothing to start."""


@dataclass(frozen=True)
class Boot:
    """What the firmware has loaded. The paths are those of copies."""

    kernel: str
    initramfs: str
    command_line: str
    tree: str = ""
    overlays: tuple[str, ...] = ()


def settings(text: str, tryboot: bool) -> list[tuple[str, str]]:
    """The lines that pass the conditional filters. Filters of one type replace each other, and other types add up."""
    found: list[tuple[str, str]] = []
    filters: dict[str, bool] = {}
    for line in (each[:LINE_LIMIT].strip() for each in text.splitlines()):
        if line == "[all]":
            filters = {}
        elif line.startswith("["):
            name = line.strip("[]")
            filters["model" if MODELS.fullmatch(name) else name] = name == "pi3" or (name == "tryboot" and tryboot)
        elif line and not line.startswith("#") and all(filters.values()):
            key, _, value = line.partition(" " if line.startswith("initramfs ") else "=")
            found.append((key, value))
    return found


class Firmware:
    """Reads `card`, and puts copies of what it loads into `directory`."""

    def __init__(self, card: str, directory: str) -> None:
        self.partition = f"{card}@@{BOOT_OFFSET}"
        self.directory = directory

    def take(self, name: str) -> str | None:
        """A copy of a file, if it can be read."""
        target = os.path.join(self.directory, "boot-" + name.replace("/", "-"))
        command = ["mcopy", "-n", "-o", "-i", self.partition, f"::/{name}", target]
        return target if subprocess.run(command, capture_output=True, check=False).returncode == 0 else None

    def need(self, name: str) -> str:
        if path := self.take(name):
            return path
        raise NoBoot(f"the firmware can't read {name}")

    def text(self, name: str) -> str:
        if not (path := self.take(name)):
            return ""
        with open(path, encoding="latin-1") as file:
            return file.read()

    def load(self, tryboot: bool = False) -> Boot:
        """One start. `tryboot` is the flag that the previous restart has set."""
        is_a_b = dict(settings(self.text("autoboot.txt")[:AUTOBOOT_LIMIT], tryboot)).get("tryboot_a_b") == "1"
        lines = settings(self.text("tryboot.txt" if tryboot and not is_a_b else "config.txt"), tryboot)
        config = dict(lines)
        self.need("bootcode.bin")
        for name in ("start%s.elf", "fixup%s.dat"):
            self.need(name % ("_cd" if config.get("gpu_mem") == "16" else ""))
        if config.get("arm_64bit") != "1":
            raise NoBoot("config.txt doesn't ask for a 64-bit start")

        is_upstream = config.get("upstream_kernel") == "1"
        kernel = config.get("kernel", "kernel8.img")
        tree = config.get("device_tree", UPSTREAM_TREE if is_upstream else TREE)
        prefix = config.get("os_prefix", "upstream/" if is_upstream else "")
        if not (self.take(prefix + kernel) and self.take(prefix + config.get("device_tree", TREE))):
            prefix = ""
        folder = (prefix if self.take(prefix + "overlays/README") else "") + "overlays/"
        names = [value.split(",")[0] for key, value in lines if key == "dtoverlay"]
        return Boot(
            kernel=self.need(prefix + kernel),
            initramfs=self.need(prefix + config.get("initramfs", "(no initramfs)").split()[0]),
            command_line=self.text(prefix + config.get("cmdline", "cmdline.txt")).partition("\n")[0],
            tree=self.need(prefix + tree),
            # The firmware skips an overlay that is missing.
            overlays=tuple(filter(None, (self.take(f"{folder}{name}.dtbo") for name in names))),
        )
