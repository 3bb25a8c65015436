"""A node has few threads, and leads and stops even if those of its workers hang."""

import contextlib
import os
import signal
from pathlib import Path

from sabotage import StandingStill

# Each core has an event loop for the web server, and may have a thread of Swift's pool.
MAX_THREADS = 12 + 2 * len(os.sched_getaffinity(0))


def threads(node):
    """The names by thread ID."""
    names = {}
    for file in Path(f"/proc/{node.pid}/task").glob("*/comm"):
        with contextlib.suppress(OSError):
            names[int(file.parent.name)] = file.read_text().strip()
    return names


@contextlib.contextmanager
def frozen_pool(lab, node):
    """Stops both idle threads of the pool, so that no worker runs."""

    def idle():
        found = [thread for thread, name in threads(node).items() if name == "bramble-pool"]
        return len(found) == 2 and found

    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(StandingStill(node, thread)) for thread in lab.wait_until(idle, "the pool is idle")]


def test_the_threads_of_a_publication_end_with_it(formed, tmp_path):
    lab, leader = formed
    (tmp_path / "index.html").write_text("<title>New</title>")
    assert leader.run_command("publish", str(tmp_path), "--socket", leader.socket_path).returncode == 0
    lab.wait_until(lambda: all(len(threads(node)) <= MAX_THREADS for node in lab.nodes), "few threads are left")


def test_a_stop_does_not_wait_for_stuck_threads_without_end(formed):
    lab, leader = formed
    with StandingStill(leader, "bramble-network") as network, frozen_pool(lab, leader) as pool:
        leader.signal(signal.SIGTERM)
        # Each stopped thread must be reaped, so no call may be skipped.
        lab.wait_until(lambda: {stuck.has_ended() for stuck in (network, *pool)} == {True}, "it has ended", timeout=60)
        assert leader.process.returncode == 0
        lab.wait_until(lambda: len(lab.holders()) == 1, "another has the address")


def test_a_leader_whose_workers_pause_leads_as_before(formed):
    lab, leader = formed
    with frozen_pool(lab, leader):
        # After three seconds, its card would count as failed.
        lab.stays_true(lambda: lab.holders() == [leader], "it leads as before", seconds=1.5)
    assert lab.wait_settled() is leader
