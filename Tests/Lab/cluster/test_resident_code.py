"""A node keeps the code of a takeover in memory, and little else. `make hot-text` updates the list of that code."""

import os
import re
import shutil
import tempfile
from pathlib import Path

import pytest
from bench.starvation import drop_cache, drop_code
from node import BRAMBLE, PROJECT
from spinning import thread_called

pytestmark = pytest.mark.skipif("/debug/" in BRAMBLE, reason="only the release build orders its functions")


def resident_code(node):
    """The megabytes of the program's code that are mapped."""
    smaps = Path(f"/proc/{node.pid}/smaps").read_text()
    sizes = re.findall(rf"r-xp .* {re.escape(node.program)}\n(?:.*\n)*?Rss: +(\d+)", smaps)
    return sum(map(int, sizes)) / 1024


def major_faults(task):
    return int(Path(f"/proc/{task}/stat").read_text().rpartition(")")[2].split()[9])


def disk_reads(node):
    """The major page faults of the threads that take over an address and its visitors, and of the whole daemon."""
    names = ("bramble-node", "bramble-network", "bramble-share", "bramble-nft")
    threads = (thread_called(node.pid, name) for name in names)
    return sum(major_faults(f"{node.pid}/task/{thread}") for thread in threads), major_faults(node.pid)


@pytest.fixture
def program_on_disk():
    """A copy that no other test has mapped, on a file system that can drop its pages."""
    with tempfile.TemporaryDirectory(dir=Path(PROJECT, ".build")) as folder:
        yield os.path.realpath(shutil.copy(BRAMBLE, folder))


@pytest.mark.parametrize("fault", ["kill", "blackhole"])
def test_a_takeover_reads_no_code_from_the_card(program_on_disk, lab, fault):
    drop_cache(program_on_disk)
    for node in lab.nodes:
        node.program = program_on_disk
    lab.start()
    leader = lab.wait_settled()
    backups = lab.backups(leader)
    lab.wait_until(lambda: all(0 < resident_code(node) < 16 for node in lab.nodes), "little code is in memory", 120)
    drop_code(leader)
    before = {node: disk_reads(node) for node in backups}

    leader.kill() if fault == "kill" else lab.blackhole(leader)
    successor = lab.wait_until(lambda: next((it for it in lab.holders() if it is not leader), None), "a takeover")
    assert disk_reads(successor)[0] == before[successor][0]
    # Other code was really gone.
    successor.status()
    assert disk_reads(successor)[1] > before[successor][1]
