"""A node keeps the code of a takeover in memory, and little else. `make hot-text` updates the list of that code."""

import os
import re
import shutil
import tempfile
from pathlib import Path

import pytest
from node import BRAMBLE, PROJECT

pytestmark = pytest.mark.skipif("/debug/" in BRAMBLE, reason="only the release build orders its functions")


def resident_code(node):
    """The megabytes of the program's code that are mapped."""
    smaps = Path(f"/proc/{node.pid}/smaps").read_text()
    sizes = re.findall(rf"r-xp .* {re.escape(node.program)}\n(?:.*\n)*?Rss: +(\d+)", smaps)
    return sum(map(int, sizes)) / 1024


def disk_reads(node):
    """The major page faults of the threads that take over an address."""
    faults = {}
    for name, rest in (
        re.fullmatch(r"\d+ \((.*)\) (.*)\n", file.read_text()).groups()
        for file in Path(f"/proc/{node.pid}/task").glob("*/stat")
    ):
        faults[name] = int(rest.split()[9])
    return faults["bramble-node"] + faults["bramble-network"], faults["bramble-desk"]


@pytest.fixture
def program_on_disk():
    """A copy that no other test has mapped, on a file system that can drop its pages."""
    with tempfile.TemporaryDirectory(dir=Path(PROJECT, ".build")) as folder:
        yield os.path.realpath(shutil.copy(BRAMBLE, folder))


def drop_cache(path):
    """Drops all pages that aren't mapped, as the kernel does when memory is short."""
    with open(path, "rb") as file:
        os.fsync(file.fileno())
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


@pytest.mark.parametrize("fault", ["kill", "blackhole"])
def test_a_takeover_reads_no_code_from_the_card(program_on_disk, lab, fault):
    drop_cache(program_on_disk)
    for node in lab.nodes:
        node.program = program_on_disk
    lab.start()
    leader = lab.wait_settled()
    backups = lab.backups(leader)
    lab.wait_until(lambda: all(0 < resident_code(node) < 16 for node in lab.nodes), "little code is in memory", 120)
    drop_cache(program_on_disk)
    before = {node: disk_reads(node) for node in backups}

    leader.kill() if fault == "kill" else lab.blackhole(leader)
    successor = lab.wait_until(lambda: next((it for it in lab.holders() if it is not leader), None), "a takeover")
    assert disk_reads(successor)[0] == before[successor][0]
    # Other code was really gone.
    successor.status()
    assert disk_reads(successor)[1] > before[successor][1]
