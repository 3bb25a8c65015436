"""What the daemon tells the service manager: when it serves, what it does, that it lives, that it ends.

That the watchdog is fed no more while the web server hangs cannot be brought about from outside; here the whole daemon
hangs.
"""

import socket
import subprocess

import pytest
from lab import FLOATING, Lab
from namespace import socket_in
from node import NoAnswer
from notify import ServiceManager
from sabotage import signal_what_it_waits_for


def serves(lab: Lab, node) -> bool:
    try:
        return lab.http("/", address=node.address).status == 200
    except NoAnswer:
        return False


@pytest.mark.short
def test_it_is_ready_when_it_serves_and_says_what_it_does(single):
    node = single.nodes[0]
    with ServiceManager(node) as manager:
        node.start(environment=manager.environment)
        single.wait_until(lambda: manager.count("READY"), "it is ready")
        assert serves(single, node), "it was called ready before it served"
        single.wait_until(lambda: any(FLOATING in line for line in manager.values("STATUS")), "its status names the address")
        assert manager.values("READY") == ["1"]
        assert manager.count("WATCHDOG") == 0, "no one asked for it"


def test_a_large_site_is_read_before_it_is_ready(single):
    node = single.nodes[0]
    for number in range(300):
        with open(f"{node.site_path}/{number}.txt", "w", encoding="utf-8") as file:
            file.write(str(number) * 1000)
    with ServiceManager(node) as manager:
        node.start(environment=manager.environment)
        single.wait_until(lambda: manager.count("READY"), "it is ready")
        assert single.http("/299.txt", address=node.address).status == 200


def test_the_watchdog_is_fed_at_the_pace_that_it_asks_for():
    with Lab(2) as lab:
        quick, slow = lab.nodes
        with ServiceManager(quick, watchdog=1) as quickly, ServiceManager(slow, watchdog=4) as slowly:
            quick.start(environment=quickly.environment)
            slow.start(environment=slowly.environment)
            lab.wait_formed()
            seen = slowly.count("WATCHDOG")
            lab.wait_until(lambda: slowly.count("WATCHDOG") > seen, "the slow one is fed")
            before, began = quickly.count("WATCHDOG"), slowly.count("WATCHDOG")
            lab.wait_until(lambda: slowly.count("WATCHDOG") >= began + 2, "the slow one is fed twice more")
            # Four times as often, if the machine is not busy.
            assert quickly.count("WATCHDOG") - before >= 4


def test_a_hung_daemon_does_not_feed_the_watchdog(single):
    node = single.nodes[0]
    with ServiceManager(node, watchdog=1) as manager:
        node.start(environment=manager.environment)
        single.wait_until(lambda: manager.count("WATCHDOG") >= 2, "the watchdog is fed")
        node.hang()
        single.stays_true(lambda: True, "a moment, for what is under way", seconds=0.3)
        fed = manager.count("WATCHDOG")
        single.stays_true(lambda: manager.count("WATCHDOG") == fed, "the watchdog is fed no more", seconds=3)
        node.resume()
        single.wait_until(lambda: manager.count("WATCHDOG") > fed, "the watchdog is fed again")


def test_the_watchdog_is_fed_while_a_control_request_blocks(single, tmp_path):
    node = single.nodes[0]
    with ServiceManager(node, watchdog=1) as manager, socket_in(node.namespace, socket.AF_INET, socket.SOCK_STREAM) as other:
        # Without its port the web server gets no self-check, which would block in accept4 too.
        other.bind(("", 80))
        other.listen()
        node.start(environment=manager.environment)
        single.wait_until(lambda: manager.count("WATCHDOG"), "the watchdog is fed")
        trace, block = tmp_path / "trace", ["--trace=accept4", "--inject=accept4:delay_enter=600s"]
        with subprocess.Popen(["strace", "-f", f"--output={trace}", f"--attach={node.pid}", *block], stderr=subprocess.PIPE) as strace:
            try:
                assert b"attached" in strace.stderr.readline()
                with pytest.raises(NoAnswer):
                    node.status(timeout=3)
                assert "accept4" in trace.read_text()
                fed = manager.count("WATCHDOG")
                single.wait_until(lambda: manager.count("WATCHDOG") >= fed + 3, "it is still fed", 30)
            finally:
                strace.kill()


def test_a_reload_begins_and_ends(single):
    node = single.nodes[0]
    with ServiceManager(node) as manager:
        node.start(environment=manager.environment)
        single.wait_until(lambda: manager.count("READY") == 1, "it is ready")
        for number, text in enumerate([None, "[nonsense", None], start=1):
            node.write_configuration(text)
            node.reload()
            single.wait_until(lambda: manager.count("READY") == number + 1, "the reload has ended")
            assert manager.count("RELOADING") == number
            assert len(manager.values("MONOTONIC_USEC")) == number
        names = [name for name in manager.names() if name in ("READY", "RELOADING")]
        assert names == ["READY"] + ["RELOADING", "READY"] * 3


def test_it_says_that_it_stops(single):
    node = single.nodes[0]
    with ServiceManager(node) as manager:
        node.start(environment=manager.environment)
        single.wait_until(lambda: single.holders() == [node], "it has the address")
        single.wait_until(lambda: manager.count("READY"), "it is ready")
        assert node.stop() == 0
        single.wait_until(lambda: manager.count("STOPPING") == 1, "it has said so")
        assert single.holders() == []


def test_a_daemon_that_cannot_start_is_ready_says_why_and_is_left_alone(single):
    node = single.nodes[0]
    node.configuration["cluster"] = {"pairing": False}
    with ServiceManager(node, watchdog=5) as manager:
        node.start(environment=manager.environment)
        single.wait_until(lambda: manager.count("READY"), "it is ready: a restart would mend nothing")
        single.wait_until(lambda: any("bramble key new" in line for line in manager.values("STATUS")), "it says what to do")
        single.wait_until(lambda: manager.count("WATCHDOG") >= 2, "the watchdog is fed")
        assert node.stop() == 0


def fail(lab: Lab, node) -> None:
    """Has the thread of the self-check end, which nobody has asked it to."""
    lab.wait_until(lambda: signal_what_it_waits_for(node, "bramble-check"), "the self-check waits, and is ended")


def test_a_daemon_of_which_a_part_fails_begins_anew_and_does_not_say_that_it_stops(single):
    node = single.nodes[0]
    with ServiceManager(node, watchdog=10) as manager:
        node.start(environment=manager.environment)
        single.wait_until(lambda: single.holders() == [node] and manager.count("WATCHDOG"), "it leads, and the watchdog is fed")
        before = len(manager.told)
        fail(single, node)
        single.wait_until(lambda: "READY" in manager.names()[before:], "it waits, and is as ready as before")
        single.wait_until(lambda: manager.count("WATCHDOG_USEC") >= 2, "the watchdog has its usual interval again")
        # While everything ends nobody makes full turns: the watchdog is asked to be patient, and then no more.
        patience = [int(value) / 1_000_000 for value in manager.values("WATCHDOG_USEC")]
        assert patience[0] > 30 and patience[1:] == [10]
        assert all("all of it restarts" in line for line in manager.values("STATUS")[-2:])
        assert single.holders() == []
        single.wait_until(lambda: single.holders() == [node] and serves(single, node), "it leads and serves again")
        fed = manager.count("WATCHDOG")
        single.wait_until(lambda: manager.count("WATCHDOG") >= fed + 2, "the watchdog is fed as before")
        assert max(manager.gaps("WATCHDOG")) < 10, "the watchdog would have ended it"
        assert manager.count("STOPPING") == manager.count("EXTEND_TIMEOUT_USEC") == 0
        assert node.stop() == 0
        single.wait_until(lambda: manager.count("STOPPING") == 1, "it says that it stops")


def test_a_stop_that_comes_while_it_begins_anew_is_obeyed(single):
    node = single.nodes[0]
    with ServiceManager(node) as manager:
        node.start(environment=manager.environment)
        single.wait_until(lambda: single.holders() == [node], "it leads")
        # The signal should arrive between two service groups.
        single.poll_interval = 0.002
        fail(single, node)
        single.wait_until(lambda: any("all of it restarts" in line for line in manager.values("STATUS")), "it begins anew")
        assert node.stop() == 0
        assert single.holders() == []
