"""Files that a node can write again by itself, from their copies or from memory."""

from pathlib import Path

import pytest
from backups.restoring import command
from harness.damage import Contents
from harness.pairing import KEYLESS, pairing
from lab import Lab


def test_a_dismissed_repair_does_not_hide_the_next(single):
    single.start()
    node = single.wait_formed()

    def is_shown() -> bool:
        conditions = node.status().report["conditions"]
        return any(each["code"] == "state_repaired" and not each["dismissed"] for each in conditions)

    for _ in range(2):
        node.stop()
        Path(node.data_path, "identity").unlink()
        node.start()
        single.wait_formed()
        single.wait_until(is_shown, "the repair is shown")
        command(node, "dismiss", "state_repaired")
        single.wait_until(lambda: not is_shown(), "it is dismissed")


@pytest.mark.short
def test_a_running_node_writes_lost_files_again(single):
    single.start()
    node = single.wait_formed()
    contents = Contents.create(node)
    for name in ("settings", "settings.copy", "shared", "shared.copy"):
        Path(node.data_path, name).unlink()
    assert node.stop() == 0
    node.start()
    contents.wait_at(node)


@pytest.mark.short
def test_the_owner_starts_over_by_removing_the_pairing_file_which_a_reboot_would_repair():
    with Lab(1, KEYLESS) as lab:
        (node,) = lab.nodes
        fingerprints = []
        for boot in ("first", "second", "second"):
            node.start(environment={"BRAMBLE_BOOT_ID": boot})
            fingerprints.append(lab.wait_until(lambda: pairing(node), "it has started")["fingerprint"])
            node.stop()
            Path(node.data_path, "pairing").unlink()
        assert fingerprints[0] == fingerprints[1] != fingerprints[2]
