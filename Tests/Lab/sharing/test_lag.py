"""Connections survive while the nodes' packet filter rules disagree, because a busy node installs them late."""

import contextlib
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness.commands import command
from harness.downloads import Download, downloads_from_all, large_file
from harness.floating import active, rules
from harness.sharing import SHARED, takers, wait_answering, wait_shared
from lab import Lab
from node import Node
from sabotage import StandingStill
from spinning import thread_called

RULES = "bramble-share"
TABLE = "ip bramble-share-7373"


@contextlib.contextmanager
def rules_frozen(node: Node) -> Iterator[None]:
    """Stops the thread that installs the rules. It is stopped while idle, when it holds no lock."""

    def freeze_if_idle() -> contextlib.ExitStack | None:
        with contextlib.suppress(LookupError, FileNotFoundError), contextlib.ExitStack() as frozen:
            task = Path(f"/proc/{node.pid}/task/{thread_called(node.pid, RULES)}")
            call = (task / "syscall").read_text("ascii")
            if "poll" in (task / "wchan").read_text("ascii"):
                frozen.enter_context(StandingStill(node, RULES))
                if (task / "syscall").read_text("ascii") == call:
                    return frozen.pop_all()
        return None

    with node.lab.wait_until(freeze_if_idle, "the thread for the rules is stopped while idle"):
        yield


def hand_over(holder: Node, successor: Node) -> None:
    """The holder is asked again, because it may not know yet that the successor is ready."""

    def has_moved() -> bool:
        command(holder, "resign")
        return active(holder.lab) is successor

    holder.lab.wait_until(has_moved, f"{successor.name} has the address")


@pytest.mark.short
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


@pytest.mark.short
def test_a_new_holder_passes_on_the_connections_of_a_node_that_its_rules_lack():
    with Lab(2, SHARED) as lab:
        first, second = lab.nodes
        content = large_file(lab.nodes)
        lab.start()
        wait_shared(lab)
        assert second.stop() == 0
        lab.wait_until(lambda: second.address not in rules(first, TABLE), "the first has only itself in its rules")
        with rules_frozen(first):
            second.start()
            lab.wait_until(lambda: "sharing" in first.status().report, "its plan has both")
            hand_over(first, second)
            downloads = [Download(lab) for _ in range(24)]
            assert second.name in {download.served_by for download in downloads}
            hand_over(second, first)
            assert all(download.finish() == content for download in downloads), lab.describe()


@pytest.mark.short
def test_a_new_holder_stops_using_the_former_one_when_its_rules_are_complete():
    """The former holder has exited by then. The download times out before the handover would end by itself."""
    with Lab(1, SHARED) as lab:
        (successor,) = lab.nodes
        holder = lab.add_node({"floating": SHARED["floating"] | {"priority": 200, "preempt": True}})
        other, late = (lab.add_node({"floating": SHARED["floating"] | {"priority": 50}}) for _ in range(2))
        content = large_file(lab.nodes)
        lab.start(successor, holder, other)
        wait_shared(lab, successor, holder, other)
        lab.wait_until(lambda: active(lab) is holder, "the highest priority has the address")
        lab.wait_until(lambda: all(node.address in rules(successor, TABLE) for node in (holder, other)), "it has both")
        with rules_frozen(successor):
            late.start()
            wait_shared(lab)
            downloads = downloads_from_all(lab)
            assert downloads[holder.name].finish() == content
            assert holder.stop() == 0
        assert downloads[other.name].finish() == content, lab.describe()


def test_a_node_that_stops_passes_on_new_connections_that_the_holder_still_sends():
    """It ends when it has none. One that it accepted after its last count would be reset.

    The next node in the ring is out of service, so it must not get them either.
    """
    with Lab(3, SHARED) as lab:
        content = large_file(lab.nodes)
        lab.start()
        leader = wait_shared(lab)
        ring = sorted(lab.nodes, key=lambda node: node.status().node_id)
        stopping, drained = (ring[(ring.index(leader) + hops) % 3] for hops in (1, 2))
        assert command(drained, "drain").returncode == 0
        wait_shared(lab, leader, stopping)
        wait_answering(lab, [leader, stopping])
        downloads = [Download(lab) for _ in range(24)]
        assert stopping.name in {download.served_by for download in downloads}
        with rules_frozen(leader):
            stopping.signal(signal.SIGTERM)
            wait_answering(lab, [leader])
        assert all(download.finish() == content for download in downloads), lab.describe()
