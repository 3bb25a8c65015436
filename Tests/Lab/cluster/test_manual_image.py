"""The manual's commands that customize and flash the image, run in the folder of a clone."""

import os
import shutil
import sys
import tomllib

import pytest
from lab import Lab
from node import PROJECT

sys.path.append(os.path.join(PROJECT, "Tests", "Manual"))

from blocks import block  # noqa: E402
from built_project import IMAGE, add_build, on_image  # noqa: E402
from pc import Pc  # noqa: E402

WIFI = {"Passphrase for Home: ": "correct horse", "Again: ": "correct horse"}


@pytest.fixture
def pc(tmp_path):
    with Lab(0) as lab:
        made = Pc(lab, tmp_path)
        add_build(made)
        made.paste("mkdir .ssh; ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519")
        yield made


def has_ssh_key(pc: Pc) -> bool:
    return (pc.folder / ".ssh/id_ed25519.pub").read_text().split()[1] in on_image(pc, "authorized_keys")


def test_the_image_gets_an_ssh_key_and_is_flashed(pc):
    pc.paste(block("pis.md", "bramble-*.img --ssh-key"))
    assert has_ssh_key(pc)
    # The card is a file, in a /dev that has no disks.
    card = pc.write("dev/sdX", "")
    pc.mounts["/dev"] = card.parent
    pc.paste(block("pis.md", "bmaptool"))
    assert card.read_bytes() == (pc.folder / IMAGE).read_bytes()


def test_the_image_gets_all_settings_at_once(pc):
    pc.paste(block("pis.md", "--key new"), WIFI)
    settings = tomllib.loads(on_image(pc, "bramble.toml"))
    assert settings["cluster"]["key"].startswith("bramble-key-")
    assert settings["floating"]["addresses"] == ["192.168.1.250"]
    assert has_ssh_key(pc) and "country=DE" in on_image(pc, "wpa_supplicant.conf")


def test_a_card_that_is_flashed_gets_wifi(pc):
    drive = pc.folder / "media/ann/BRAMBLE"
    shutil.copytree(f"{PROJECT}/overlays/bootfs", drive)
    pc.mounts["/media"] = pc.folder / "media"
    pc.paste(block("pis.md", "/media/"), WIFI)
    network = (drive / "wpa_supplicant.conf").read_text()
    assert "country=DE" in network and ('"Home"' in network or b"Home".hex() in network)
