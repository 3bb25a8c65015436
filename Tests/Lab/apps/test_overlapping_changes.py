"""Whatever the owner does during a rollout, only one copy of the app is out of service."""

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.cluster_settings import config
from harness.commands import command
from harness.crowd import crowd
from harness.programs import ask, well
from harness.published_programs import RUN, cluster, publish
from namespace import firewall
from node import Node


def test_changes_during_a_rollout_restart_one_copy_at_a_time(lab, program):
    def wait_for(version: str) -> None:
        def is_done() -> bool:
            fewest.append(well(leader))
            return fewest[-1] == 3 and {ask(lab, address=node.address)["app"] for node in lab.nodes} == {version}

        lab.wait_until(is_done, f"all run {version}", timeout=150)

    def wait_for_handover() -> None:
        """Returns when the first node has finished, which is when the second one begins."""
        before = proven.readlink()
        lab.wait_until(lambda: fewest.append(well(leader)) or proven.readlink() != before, "one copy is done", 90)

    fewest: list[int] = []
    with cluster(lab) as leader, ThreadPoolExecutor() as pool:
        first = min(lab.nodes, key=lambda node: node.status().report["node"]["id"])
        proven = Path(first.data_path, "apps/guestbook/proven")
        assert publish(leader, program("one")).returncode == 0
        lab.wait_until(lambda: well(leader) == 3, "all copies answer")
        with crowd(lab, "/guestbook/?wait=0.1", visitors=2, method="POST") as seen:
            pool.submit(publish, first, program("two"))
            wait_for_handover()
            pool.submit(publish, first, program("three"))
            wait_for_handover()
            pool.submit(command, first, "app", "rollback", "guestbook", timeout=200)
            wait_for_handover()
            pool.submit(config, first, "set", "app.guestbook.env.WHO", "ann")
            pool.submit(publish, first, program("four"))
            wait_for("four")
        assert min(fewest) == 2 and not seen.failures, seen.failures[:3]


def test_a_second_release_waits_for_a_restart_whose_reports_are_lost(lab, program, tmp_path):
    gate = tmp_path / "closed"
    run = RUN.replace("exec", f"while [ -e {gate} ]; do sleep 0.2; done\nexec")

    def release(node: Node, link: str) -> Path:
        return Path(node.data_path, "apps/guestbook", link).readlink()

    with cluster(lab), ThreadPoolExecutor() as pool:
        first, second, third = sorted(lab.nodes, key=lambda node: node.status().report["node"]["id"])
        config(third, "set", "app.guestbook.start_timeout", "100s")
        assert publish(third, program("one", run)).returncode == 0
        one = release(first, "current")
        pool.submit(publish, third, program("two", run))
        lab.wait_until(lambda: release(first, "proven") != one, "the first copy is done")
        gate.touch()
        two = release(first, "current")
        lab.wait_until(lambda: release(second, "current") == two, "the second copy is starting")
        last = pool.submit(publish, third, program("three", run))
        lab.wait_until(lambda: release(second, "current") == one, "the second copy is returning")
        firewall(first, f"ip saddr {second.address} meta l4proto udp drop")
        try:
            lab.stays_true(lambda: release(first, "current") == two, "the first copy waits", seconds=10)
        finally:
            firewall(first)
            gate.unlink()
        assert last.result().returncode == 0
