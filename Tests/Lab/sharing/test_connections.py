"""All nodes answer at the floating address, which one of them holds."""

import json
import re
import signal
import socket
import subprocess
import time

import pytest
from bench.asker import Asker
from harness.commands import command
from harness.downloads import Download, downloads_from_all, large_file
from harness.floating import FLOATING6, RATE, active, moved, rules
from harness.sharing import SHARED, answering, takers, wait_answering, wait_shared
from lab import FLOATING, Lab
from namespace import ip, socket_in


@pytest.fixture
def shared():
    """Three nodes that answer together; the one that holds the address; and what is in their large file."""
    with Lab(3, SHARED) as lab:
        content = large_file(lab.nodes)
        lab.start()
        yield lab, wait_shared(lab), content


@pytest.mark.short
def test_all_nodes_answer_and_one_has_the_address(shared):
    lab, leader, _ = shared
    assert lab.holders() == [leader]
    lab.wait_until(lambda: sum(count > 20 for count in answering(lab, count=90).values()) == 3, "each gets its part")
    # Whoever asks who has the address is answered by its holder alone.
    for _ in range(10):
        ip("neigh", "flush", "dev", "eth0", inside=lab.client)
        lab.http("/")
        holder = ip("neigh", "show", FLOATING, inside=lab.client).split()[4]
        assert holder in ip("link", "show", "eth0", inside=leader.namespace)
    # Load balancers ask there who leads.
    assert {lab.http("/.bramble/leader").status for _ in range(12)} == {200}
    assert {lab.http("/.bramble/backup").status for _ in range(12)} == {503}
    line = r"answering +n1 33 %, n2 33 %, n3 33 %\n"
    lab.wait_until(lambda: re.search(line, command(lab.nodes[0], "status").stdout), "the status shows the parts")


def test_it_works_for_ipv6():
    with Lab(3, {**SHARED, "floating": {**SHARED["floating"], "addresses": [FLOATING6]}}) as lab:
        content = large_file(lab.nodes)
        lab.start()
        names = sorted(node.name for node in lab.nodes)
        lab.wait_until(lambda: all(takers(node) == names for node in lab.nodes), "they answer together")
        leader = lab.wait_until(lambda: active(lab, FLOATING6), "one holds the address")
        wait_answering(lab, lab.nodes, FLOATING6)
        downloads = downloads_from_all(lab, FLOATING6)
        assert command(leader, "resign").returncode == 0
        moved(lab, leader, FLOATING6)
        assert all(download.finish() == content for download in downloads.values()), lab.describe()


@pytest.mark.parametrize("how", ["kill", "cut off"])
@pytest.mark.promise(6)
def test_what_others_send_goes_on_when_the_holder_dies(shared, how):
    lab, leader, content = shared
    downloads = downloads_from_all(lab)
    if how == "kill":
        leader.kill()
    else:
        lab.blackhole(leader)
    lost = downloads.pop(leader.name)
    assert all(download.finish() == content for download in downloads.values()), lab.describe()
    lost.wire.close()
    wait_answering(lab, lab.backups(leader))


def test_what_others_send_goes_on_when_the_holder_stops(shared):
    """If its successor sent them through it, they would stall for all of drain_timeout."""
    lab, leader, content = shared
    downloads = downloads_from_all(lab)
    assert downloads.pop(leader.name).finish() == content
    assert leader.stop() == 0
    assert all(download.finish() == content for download in downloads.values()), lab.describe()


def test_a_stop_does_not_wait_for_the_successors_own_connection():
    """A visitor check may be under way. It can't end once its node has the address."""
    with Lab(2, SHARED) as lab:
        lab.start()
        leader = wait_shared(lab)
        with socket_in(lab.backups(leader)[0].namespace, socket.AF_INET, socket.SOCK_STREAM) as wire:
            wire.connect((FLOATING, 80))
            wire.sendall(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
            assert wire.recv(12) == b"HTTP/1.1 200"
            assert leader.stop(timeout=45) == 0


def test_a_node_that_stops_soon_after_its_start_finishes_its_downloads(shared):
    """One of its services returns 15 seconds after the start. That must not cancel the others."""
    lab, leader, content = shared
    downloads = downloads_from_all(lab)
    node = lab.backups(leader)[0]
    node.signal(signal.SIGTERM)
    # The client reads slowly, so the stop takes longer than that.
    download, end = downloads.pop(node.name), time.monotonic() + 16
    while time.monotonic() < end:
        download.received += download.wire.recv(1000)
        time.sleep(0.1)
    assert download.finish() == content, lab.describe()
    assert node.process.wait(60) == 0 and "didn't stop properly" not in lab.describe()
    for other in downloads.values():
        other.wire.close()


def test_a_killed_node_refuses_no_new_connection(shared):
    lab, leader, _ = shared
    victim = lab.backups(leader)[0]
    with Asker(lab.client, FLOATING, 80, 1000 / RATE, 10, 0) as asker:
        lab.wait_until(lambda: asker.last()[1] == victim.name, "the load is there")
        victim.kill()
        gone = time.monotonic_ns()
        time.sleep(3)
        answers = asker.finish()
    # What it was answering ends with it. Nothing that begins later does.
    late = [outcome for start, outcome in zip(answers.started, answers.outcomes, strict=True) if start > gone]
    assert set(late) - {"pending"} == {"good"} and "refused" not in answers.failures, answers.failures
    assert victim.name in answers.names


def test_what_nobody_knows_is_refused_and_goes_round_no_longer(shared):
    lab, leader, _ = shared

    def packets() -> int:
        """What has gone over the wire to all nodes."""
        return sum(
            json.loads(ip("-j", "-s", "link", "show", "eth0", inside=node.namespace))[0]["stats64"]["rx"]["packets"]
            for node in lab.nodes
        )

    downloads = downloads_from_all(lab)
    lost = downloads[lab.backups(leader)[0].name]
    lab.backups(leader)[0].kill()
    # For a while, the new holder also sends what it doesn't know to the one before.
    assert command(leader, "resign").returncode == 0
    moved(lab, leader)
    before = packets()
    with pytest.raises(ConnectionResetError):
        for _ in range(50):
            lost.wire.send(b"GET / HTTP/1.1\r\n")
            time.sleep(0.1)
    assert packets() - before < 5000


def test_one_after_the_other_is_restarted_under_load_and_no_request_fails(shared):
    lab, _, _ = shared
    with Asker(lab.client, FLOATING, 80, 1000 / RATE, 10, 0) as asker:
        for node in lab.nodes:
            lab.wait_until(lambda node=node: asker.last()[1] == node.name, "it answers")
            assert node.stop() == 0
            node.start()
            wait_shared(lab)
            for other in lab.backups(node):
                lab.wait_until(
                    lambda node=node, other=other: node.address in rules(other, "ip bramble-share-7373"),
                    "the others have it in their rules",
                )
        answers = asker.finish()
    assert answers.failures == {}, f"{answers.failures}\n{lab.describe()}"


@pytest.mark.promise(6)
def test_a_node_that_joins_or_is_drained_breaks_no_connection():
    with Lab(3, SHARED) as lab:
        content = large_file(lab.nodes)
        first, second, third = lab.nodes
        lab.start(first, second)
        wait_shared(lab, first, second)
        # Some of them will belong to the third node's part.
        downloads = [Download(lab) for _ in range(24)]
        lab.start(third)
        wait_shared(lab)
        downloads += [*downloads_from_all(lab).values(), *(Download(lab) for _ in range(21))]
        assert command(first, "drain", "--no-wait").returncode == 0
        lab.wait_until(lambda: set(answering(lab)) == {"n2", "n3"}, "it gets no new connections")
        assert all(download.finish() == content for download in downloads), lab.describe()


def test_a_visitor_always_gets_to_the_same_node():
    with Lab(3) as lab:
        lab.start()
        wait_shared(lab)
        addresses = [f"10.77.0.{number}" for number in range(100, 130)]
        for address in addresses:
            ip("address", "add", f"{address}/24", "dev", "eth0", inside=lab.client)

        def nodes_of(address: str) -> str:
            curl = ["curl", "-sSI", "-H", "Connection: close", "--interface", address, f"http://{FLOATING}/?[1-3]"]
            return " ".join(set(re.findall(r"X-Served-By: (\S+)", ip("netns", "exec", lab.client, *curl))))

        lab.wait_until(lambda: set(map(nodes_of, addresses)) == {"n1", "n2", "n3"}, "each visitor has one node")


def test_programs_on_the_nodes_get_to_the_holder_as_before(shared):
    lab, leader, _ = shared
    server = [*within(leader), "python3", "-m", "http.server", "8123", "--directory", leader.site_path]
    with subprocess.Popen(server, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as process:
        try:
            for node in lab.nodes:
                # Something else that runs on the leader alone, and the site, which may be answered by the node itself.
                for port in (8123, 80):
                    ask = [*within(node), "curl", "-sS", "-m", "5", f"http://{FLOATING}:{port}/index.html"]
                    lab.wait_until(
                        lambda ask=ask: subprocess.run(ask, capture_output=True, check=False).returncode == 0,
                        f"{node.name} gets to port {port}",
                    )
        finally:
            process.kill()


def within(node) -> list[str]:
    """What is put before a command to run it on a node."""
    return ["nsenter", f"--net=/run/netns/{node.namespace}", "--"]


@pytest.mark.alone
def test_nothing_is_left_of_it(shared):
    lab, leader, _ = shared

    def leftovers(node) -> tuple:
        listed = [ip(*family, "rule", inside=node.namespace) for family in ([], ["-6"])]
        return "chain" in rules(node, "ip bramble-share-7373"), "7373" in "".join(listed)

    stopped, killed = lab.backups(leader)
    assert leftovers(stopped) == (True, True)
    assert stopped.stop() == 0
    assert leftovers(stopped) == (False, False), lab.describe()
    killed.kill()
    tidied = killed.run_command("tidy", "--config", killed.config_path)
    assert tidied.returncode == 0 and "answered together" in tidied.stdout, tidied.stderr
    assert leftovers(killed) == (False, False)


def test_shares_follow_the_weights_and_one_may_keep_out_of_it():
    with Lab(4, SHARED) as lab:
        lab.nodes[1].configuration["floating"]["weight"] = 4
        loner = lab.nodes[2]
        loner.configuration["floating"]["share"] = False
        loner.configuration["node"]["own"] = ["floating.share"]
        lab.start(loner)
        lab.wait_formed(loner)
        lab.start(*lab.backups(loner))
        assert lab.wait_settled() is loner
        assert set(answering(lab)) == {"n3"}, "it answers everybody while it leads"
        assert "only the leader" in command(lab.nodes[0], "status").stdout
        assert "[floating] share is off" in command(loner, "status").stdout
        assert command(loner, "resign").returncode == 0
        wait_shared(lab, *lab.backups(loner))

        def is_weighted() -> bool:
            found = answering(lab, count=200)
            return set(found) == {"n1", "n2", "n4"} and min(found.values()) > 20 and found["n2"] > 115

        lab.wait_until(is_weighted, "n2 gets two thirds")


def test_a_node_that_hangs_gets_no_visitors_until_it_goes_on(shared):
    lab, leader, _ = shared
    hung = lab.backups(leader)[0]
    hung.hang()
    wait_answering(lab, lab.backups(hung))
    hung.resume()
    wait_answering(lab, lab.nodes)
