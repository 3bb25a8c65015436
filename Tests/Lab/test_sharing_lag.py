"""Connections survive while the nodes' packet filter rules disagree, because a busy node installs them late."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

from lab import Lab
from node import Node
from sabotage import StandingStill
from spinning import thread_called
from test_handover import Download, active
from test_maintenance import large_file
from test_sharing import SHARED, takers, wait_shared

RULES = "bramble-share"


@contextlib.contextmanager
def rules_frozen(node: Node) -> Iterator[None]:
    """Stops the thread that installs the rules. It is stopped while idle, when it holds no lock."""

    def is_idle() -> bool:
        with contextlib.suppress(LookupError, FileNotFoundError):
            return "poll" in Path(f"/proc/{node.pid}/task/{thread_called(node.pid, RULES)}/wchan").read_text("ascii")
        return False

    node.lab.wait_until(is_idle, "the thread for the rules is idle")
    with StandingStill(node, RULES):
        yield


def test_a_holder_keeps_its_connections_before_the_others_have_it_in_their_rules():
    """In a rolling restart, a node can get the address right after its start."""
    with Lab(2, SHARED) as lab:
        first, second = lab.nodes
        third = lab.add_node({"floating": SHARED["floating"] | {"priority": 200, "preempt": True}})
        content = large_file(lab.nodes)
        lab.start(first, second)
        wait_shared(lab, first, second)
        with rules_frozen(first), rules_frozen(second):
            lab.blackhole(third)
            third.start()
            with rules_frozen(third):
                lab.unblackhole(third)
                lab.wait_until(lambda: active(lab) is third, "it takes the address over")
                downloads = [Download(lab) for _ in range(24)]
            lab.wait_until(lambda: takers(third) == ["n1", "n2", "n3"], "it passes connections on")
            assert all(download.finish() == content for download in downloads), lab.describe()
