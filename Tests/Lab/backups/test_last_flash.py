"""The manual's commands for a card's last flash. `System/test_card_last_flash.py` has all steps, with real images."""

import os
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from backups.restoring import fill_state, page, publish, state
from backups.tars import CARD, STATE, make_tar, start_blank
from harness.releases import write
from harness.storage_helper import StorageHelper
from node import PROJECT

sys.path.insert(0, os.path.join(PROJECT, "Tests", "Manual"))
from blocks import block  # noqa: E402

SETTINGS = '[http]\nidle_timeout = "31s"\n'


@pytest.mark.short
def test_the_old_settings_reach_the_image_and_the_apps_state_a_running_cluster(single):
    node, folder = single.nodes[0], Path(single.directory)
    root = folder / "old"

    def paste(commands: str) -> str:
        return subprocess.check_output(["bash", "-ec", commands], cwd=folder, text=True)

    node.start()
    single.wait_formed()
    publish(node, {"index.html": "current"})
    node.stop()
    shutil.copytree(node.data_path, root / "var/lib/bramble")
    write(f"{root}/{CARD}", SETTINGS)
    fill_state(f"{root}/{STATE}", "entries")
    make_tar(root, block("earlier-versions.md", "tar --create"))

    image = ".build/arm64/bramble-1-arm64.img"
    paste(f"mkdir -p .build/arm64; truncate -s 8M {image}; touch {image}.xz; mformat -T 8192 -i {image}@@4M ::")
    paste(block("earlier-versions.md", "mcopy"))
    assert paste(f"mtype -i {image}@@4M ::bramble.toml") == SETTINGS

    with StorageHelper(node) as helper:
        start_blank(node, helper.environment)
        publish(node, {"index.html": "current"})
        ssh = f'ssh() {{ shift 2; {shlex.join(node.command())} "$@" --config {node.config_path}; }}\n'
        paste(ssh + block("earlier-versions.md", "--assign").replace("bramble-4f1c2d", node.name))
        assert state(helper.state_of("guestbook")) == state(f"{root}/{STATE}")
    assert page(node) == b"current"
