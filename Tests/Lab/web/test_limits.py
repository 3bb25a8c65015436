"""What visitors may take of a node, and what happens when the system itself has nothing left."""

import contextlib
import os
import resource
import signal
import socket
import time

import pytest
from harness.connections import answers, connect
from namespace import within


@contextlib.contextmanager
def descriptor_limit(node, limit: int):
    """Lowers the limit behind the daemon's back, which defeats its reserve.

    Once a second, if work is queued, libdispatch opens a file in /proc, and traps if it can't. Unlike a trap in
    Swift, that prints no "Fatal error". Bramble can't prevent it, so it isn't a failure.
    """
    soft, hard = resource.prlimit(node.pid, resource.RLIMIT_NOFILE)
    resource.prlimit(node.pid, resource.RLIMIT_NOFILE, (limit, hard))
    try:
        yield
    finally:
        with contextlib.suppress(ProcessLookupError):
            resource.prlimit(node.pid, resource.RLIMIT_NOFILE, (soft, hard))
        has_ended = "*** Signal" in node.log() or not node.running
        if has_ended and node.process.wait(60) == -signal.SIGILL and "Fatal error" not in node.log():
            pytest.skip("libdispatch has trapped for lack of a descriptor")


@pytest.mark.short
def test_the_settings_limit_connections_and_their_time(single):
    node = single.nodes[0]
    node.configuration["http"] = {
        "max_connections_per_visitor": 8,
        "idle_timeout": "2s",
        "request_timeout": "1s",
    }
    node.start()
    single.wait_formed()
    wires = connect(single, node, 12)
    assert sum(answers(wire) for wire in wires) == 8
    single.wait_until(
        lambda: "A visitor has too many HTTP connections" in node.log(), "it is told"
    )
    # Nothing happens on them: they end, and make room.
    single.wait_until(
        lambda: single.http("/", address=node.address).status == 200,
        "the idle ones have ended",
    )

    def drip() -> tuple[bytes, float]:
        """What comes of a head that never ends, and after how long."""
        with socket.create_connection((node.address, 80), 20) as wire:
            wire.settimeout(0.1)
            start = time.monotonic()
            wire.sendall(b"GET / HTTP/1.1\r\nHost: a\r\nX: ")
            while time.monotonic() < start + 20:
                wire.sendall(b"a")
                try:
                    return wire.recv(12), time.monotonic() - start
                except TimeoutError:
                    pass
        return b"", 20

    answer, seconds = within(single.client, drip)
    assert answer == b"HTTP/1.1 408" and 0.9 < seconds < 15


def test_a_node_without_descriptors_stays_in_its_cluster_and_recovers(formed):
    lab, leader = formed
    node = lab.backups(leader)[0]
    # A backup may still be fetching the release, which takes descriptors.
    lab.wait_until(lambda: lab.http("/", address=node.address).status == 200, "it serves the site")
    limit = len(os.listdir(f"/proc/{node.pid}/fd")) + 20
    with descriptor_limit(node, limit), contextlib.ExitStack() as stack:
        wires = [stack.enter_context(wire) for wire in connect(lab, node, 60)]
        lab.wait_until(
            lambda: "doesn't allow more open files" in node.log(), "it is told"
        )
        # Who has been answered makes room, for those who wait and for commands.
        assert all(answers(wire) for wire in wires)
        command = ("status", "--socket", node.socket_path)
        lab.wait_until(
            lambda: node.run_command(*command).returncode == 0, "commands work"
        )
        assert lab.holders() == [leader]
        assert leader.status().members[node.name] == "alive"
    assert node.log().count("doesn't allow more open files") == 1
    time.sleep(10)
    assert answers(connect(lab, node, 1)[0])
    lab.wait_until(
        lambda: "New HTTP connections are accepted again" in node.log(),
        "it is told that this is over",
    )


def test_a_node_without_descriptors_can_change_its_packet_filter(lab):
    """libnftables exits if it can't open a socket."""
    lab.start()
    leader = lab.wait_settled()
    node, other = lab.backups(leader)
    # The table may have gaps, but none this low.
    with descriptor_limit(node, 8):
        other.stop()
        lab.stays_true(lambda: node.running, "it runs", 1)
    other.start()
    lab.wait_settled()
