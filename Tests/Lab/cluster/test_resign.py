"""`bramble resign` when no other node accepts the first offer."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from harness.cables import add_link, cut, mend
from harness.commands import command
from lab import FLOATING, Lab


@pytest.mark.short
def test_the_address_moves_when_the_other_node_becomes_ready():
    with Lab(2, {"floating": {"track_interfaces": ["eth1"]}}) as lab, ThreadPoolExecutor() as pool:
        for node in lab.nodes:
            add_link(node)
        lab.start()
        leader = lab.wait_settled()
        (other,) = lab.backups(leader)
        cut(other)
        lab.wait_until(lambda: other.status().states[FLOATING] == "initialize", "it serves, but can't lead")
        resign = pool.submit(command, leader, "resign", "--timeout", "20")
        lab.wait_until(lambda: "no other node takes it over" in leader.log(), "the first handover has failed")
        mend(other)
        done = resign.result()
        assert done.returncode == 0 and f"{other.name} has it now" in done.stdout, done
        assert other.status().states[FLOATING] == "active"
