"""A clone as `make build image` leaves it: the real program, and a small image with only the boot partition."""

import os
import subprocess

from node import BRAMBLE, PROJECT
from pc import Pc

IMAGE = ".build/arm64/bramble-1-arm64.img"
RECIPE = """
image boot.vfat { vfat { label = "BRAMBLE" files = {"bramble.toml"} } size = 2M }
image bramble-1-arm64.img {
  hdimage { partition-table-type = "mbr" disk-signature = 0x42524d42 align = 1M }
  partition boot { partition-type = 0xC image = "boot.vfat" }
}
"""


def add_build(pc: Pc) -> None:
    """Puts both into the PC's folder, with the compressed copy that the manual's patterns must not match."""
    pc.write("recipe", RECIPE)
    pc.write(IMAGE + ".xz", "")
    for folder in ("empty", ".build/debug"):
        (pc.folder / folder).mkdir()
    (pc.folder / ".build/debug/bramble").symlink_to(os.path.abspath(BRAMBLE))
    paths = ["--inputpath", f"{PROJECT}/overlays/bootfs", "--outputpath", ".build/arm64", "--rootpath", "empty"]
    command = ["genimage", "--config", "recipe", "--tmppath", "tmp", *paths]
    subprocess.run(command, cwd=pc.folder, check=True, capture_output=True)


def on_image(pc: Pc, name: str) -> str:
    """A file of the image's boot partition."""
    command = ["mtype", "-i", f"{IMAGE}@@1M", f"::{name}"]
    return subprocess.run(command, cwd=pc.folder, check=True, capture_output=True, text=True).stdout
