"""Bramble accepts every toml block of the manual: as a file of its own, and at the end of the file that it ships."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest
from node import BRAMBLE, PROJECT, Node

sys.path.append(os.path.join(PROJECT, "Tests", "Manual"))

from blocks import BLOCKS  # noqa: E402

SHIPPED = Path(PROJECT, "overlays/bootfs/bramble.toml").read_text(encoding="utf-8")


def complaints(text: str, folder: Path) -> list[str]:
    """The errors and warnings of `bramble check` about the file itself. It gets no network and no daemon to ask."""
    path = folder / "bramble.toml"
    path.write_text(text, encoding="utf-8")
    isolated = ["unshare", "--net", "--mount", "sh", "-ec", 'mount -t tmpfs none /run; exec "$@"', "isolated"]
    command = [*isolated, BRAMBLE, "check", "--json", "--config", str(path)]
    done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False, env=Node.environment())
    assert done.stdout, done.stderr
    findings = [each for each in json.loads(done.stdout)["findings"] if each["subject"] == "configuration"]
    assert findings, done.stdout
    return [each["found"] for each in findings if each["mark"] != "good"]


@pytest.mark.parametrize("before", ["", SHIPPED], ids=["alone", "appended"])
@pytest.mark.parametrize("snippet", [each for each in BLOCKS if each.language == "toml"], ids=str)
@pytest.mark.short
def test_a_toml_block_is_accepted(snippet, before, tmp_path):
    found = complaints(before + snippet.text, tmp_path)
    assert not found, "\n".join(found)


@pytest.mark.parametrize("mistake", ['[lights]\nquite = "22:00-07:00"\n', '[floating]\ninterval = "soon"\n', "[http\n"])
def test_a_mistake_in_a_block_would_be_found(mistake, tmp_path):
    assert complaints(mistake, tmp_path)
