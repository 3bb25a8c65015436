"""All nodes answer at the floating address, which one of them holds."""

import collections
import json
import re
import subprocess
import time

import pytest
from bench.asker import Asker
from lab import FLOATING, Lab
from namespace import ip
from test_handover import COUNT, FLOATING6, RATE, Download, moved, rules
from test_maintenance import command, large_file

# The lab has one client, whose connections would all get to one node.
SHARED = {"floating": {"share": None, "share_by": "connection"}, "http": {"drain_timeout": "60s"}}


def answering(lab, address: str = FLOATING, count: int = 60) -> collections.Counter:
    """How many of so many connections each node answers."""
    return collections.Counter(lab.http("/", address=address).served_by for _ in range(count))


def takers(node) -> list[str]:
    """The names of the nodes that new connections go to, by a node's own account."""
    sharing = node.status().report.get("sharing") or {"nodes": []}
    return sorted(entry["name"] for entry in sharing["nodes"] if entry["share"] > 0)


def wait_shared(lab, *nodes):
    """Waits until these nodes, or all, answer together, and each knows it. Answers the one that holds the address."""
    nodes = nodes or tuple(lab.nodes)
    names = sorted(node.name for node in nodes)
    lab.wait_until(lambda: all(takers(node) == names for node in nodes), f"{', '.join(names)} answer together")
    return lab.wait_until(lambda: next(iter(lab.holders()), None), "one holds the address")


def downloads_from_all(lab, address: str = FLOATING) -> dict[str, Download]:
    """A download that each node has begun to send, by the names of the nodes."""
    found: dict[str, Download] = {}
    while len(found) < len(lab.nodes):
        download = Download(lab, address)
        if download.served_by in found:
            download.wire.close()
        else:
            found[download.served_by] = download
    return found


@pytest.fixture
def shared():
    """Three nodes that answer together; the one that holds the address; and what is in their large file."""
    with Lab(3, SHARED) as lab:
        content = large_file(lab.nodes)
        lab.start()
        yield lab, wait_shared(lab), content


def test_all_nodes_answer_and_one_has_the_address(shared):
    lab, leader, _ = shared
    assert lab.holders() == [leader]
    found = answering(lab, count=90)
    assert set(found) == {node.name for node in lab.nodes} and min(found.values()) > 10, found
    # Whoever asks who has the address is answered by its holder alone.
    for _ in range(10):
        ip("neigh", "flush", "dev", "eth0", inside=lab.client)
        lab.http("/")
        holder = ip("neigh", "show", FLOATING, inside=lab.client).split()[4]
        assert holder in ip("link", "show", "eth0", inside=leader.namespace)
    # Load balancers ask there who leads.
    assert {lab.http("/.bramble/leader").status for _ in range(12)} == {200}
    assert {lab.http("/.bramble/backup").status for _ in range(12)} == {503}
    text = command(lab.nodes[0], "status").stdout
    assert re.search(r"answering +n1 33 %, n2 33 %, n3 33 %\n", text), text


def test_it_works_for_ipv6():
    with Lab(3, {**SHARED, "floating": {**SHARED["floating"], "addresses": [FLOATING6]}}) as lab:
        content = large_file(lab.nodes)
        lab.start()
        names = sorted(node.name for node in lab.nodes)
        lab.wait_until(lambda: all(takers(node) == names for node in lab.nodes), "they answer together")
        leader = lab.holders(FLOATING6)[0]
        assert set(answering(lab, FLOATING6)) == set(names)
        downloads = downloads_from_all(lab, FLOATING6)
        assert command(leader, "resign").returncode == 0
        moved(lab, leader, FLOATING6)
        assert all(download.finish() == content for download in downloads.values()), lab.describe()


@pytest.mark.parametrize("how", ["kill", "cut off"])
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
    rest = {node.name for node in lab.nodes if node is not leader}
    assert set(answering(lab)) == rest


def test_what_others_send_goes_on_when_the_holder_stops(shared):
    """If its successor sent them through it, they would stall for all of drain_timeout."""
    lab, leader, content = shared
    downloads = downloads_from_all(lab)
    assert downloads.pop(leader.name).finish() == content
    assert leader.stop() == 0
    assert all(download.finish() == content for download in downloads.values()), lab.describe()


def test_a_killed_node_refuses_no_new_connection(shared):
    lab, leader, _ = shared
    victim = lab.backups(leader)[0]
    with Asker(lab.client, FLOATING, 80, 1000 / RATE, 10, COUNT) as asker:
        lab.wait_until(lambda: asker.last()[1] == victim.name, "the load is there")
        victim.kill()
        gone = time.monotonic_ns()
        answers = asker.finish()
    # What it was answering ends with it. Nothing that begins later does.
    late = [outcome for start, outcome in zip(answers.started, answers.outcomes, strict=True) if start > gone]
    assert set(late) == {"good"} and "refused" not in answers.failures, answers.failures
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
        answers = asker.finish()
    assert answers.failures == {}, lab.describe()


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
        downloads += [Download(lab) for _ in range(24)]
        assert {download.served_by for download in downloads} == {"n1", "n2", "n3"}
        assert command(first, "drain", "--no-wait").returncode == 0
        lab.wait_until(lambda: set(answering(lab)) == {"n2", "n3"}, "it gets no new connections")
        assert all(download.finish() == content for download in downloads), lab.describe()


def test_word_that_a_packet_is_too_big_reaches_the_node_that_sent_it(shared):
    lab, leader, content = shared
    # The last part of the way takes smaller packets, as a tunnel does: the switch is a router here that says so.
    downloads = downloads_from_all(lab)
    for node in lab.nodes:
        ip("route", "replace", "10.9.9.0/24", "via", "10.77.0.200", inside=node.namespace)
    tunnelled(lab)
    for download in downloads.values():
        assert download.finish() == content
    for _ in range(12):
        done = subprocess.run(
            [
                "nsenter",
                f"--net=/run/netns/{lab.client}-t",
                "--",
                "curl",
                "-sS",
                "-m",
                "10",
                "-o",
                "/dev/null",
                "-w",
                "%{size_download}",
                f"http://{FLOATING}/large",
            ],
            capture_output=True,
            text=True,
            check=False,
        )
        assert done.stdout == str(len(content)), done.stderr + lab.describe()
    assert leader in lab.holders()


def tunnelled(lab) -> None:
    """Puts a machine behind the client, which becomes a router whose other side takes packets of 1,300 bytes."""
    inner = f"{lab.client}-t"
    ip("netns", "add", inner)
    ip(
        "link",
        "add",
        "tunnel",
        "mtu",
        "1300",
        "type",
        "veth",
        "peer",
        "name",
        "eth0",
        "netns",
        inner,
        inside=lab.client,
    )
    ip("address", "add", "10.9.9.1/24", "dev", "tunnel", inside=lab.client)
    ip("link", "set", "tunnel", "up", inside=lab.client)
    ip("address", "add", "10.9.9.2/24", "dev", "eth0", inside=inner)
    ip("link", "set", "eth0", "up", inside=inner)
    ip("route", "add", "default", "via", "10.9.9.1", inside=inner)
    subprocess.run(
        ["nsenter", f"--net=/run/netns/{lab.client}", "--", "sysctl", "-qw", "net.ipv4.ip_forward=1"], check=True
    )


def test_a_node_that_the_network_does_not_let_answer_says_so():
    with Lab(3, SHARED) as lab:
        first, second, third = lab.nodes
        lab.start(first)
        lab.wait_formed(first)
        # As a managed switch does that lets each port send from its own address alone.
        guard = (
            f"table bridge guard {{\nchain c {{\ntype filter hook prerouting priority 0;\n"
            f'iifname "n3" ip saddr {FLOATING} drop\n}}\n}}\n'
        )
        subprocess.run(
            ["nsenter", f"--net=/run/netns/{lab.switch}", "--", "nft", "-f", "-"], input=guard, text=True, check=True
        )
        lab.start(second, third)
        lab.wait_until(lambda: takers(first) == ["n1", "n2"], "two answer together")
        lab.wait_until(lambda: "drops what this node sends" in str(third.status().report["sharing"]), "it says so")
        assert set(answering(lab)) == {"n1", "n2"}
        checked = third.run_command("check", "--config", third.config_path)
        assert "answers them only while it leads: the network drops" in " ".join(checked.stdout.split())
        assert "only the leader" not in command(second, "status").stdout


def test_a_visitor_always_gets_to_the_same_node():
    with Lab(3, {"floating": {"share": None}}) as lab:
        lab.start()
        wait_shared(lab)
        answered = set()
        for number in range(100, 130):
            address = f"10.77.0.{number}"
            ip("address", "add", f"{address}/24", "dev", "eth0", inside=lab.client)
            command = ["nsenter", f"--net=/run/netns/{lab.client}", "--", "curl", "-sSI", "--interface", address]
            heads = [
                subprocess.run([*command, f"http://{FLOATING}/"], capture_output=True, text=True, check=True).stdout
                for _ in range(3)
            ]
            names = {re.search(r"X-Served-By: (\S+)", head, re.IGNORECASE).group(1) for head in heads}
            assert len(names) == 1, names
            answered |= names
        assert answered == {"n1", "n2", "n3"}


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
        lab.nodes[1].configuration["floating"]["weight"] = 3
        lab.nodes[2].configuration["floating"]["share"] = False
        lab.start()
        wait_shared(lab, lab.nodes[0], lab.nodes[1], lab.nodes[3])
        if lab.holders() == [lab.nodes[2]]:
            # It answers everybody while it leads.
            assert set(answering(lab)) == {"n3"}
            assert command(lab.nodes[2], "resign").returncode == 0
            moved(lab, lab.nodes[2])
        found = answering(lab, count=150)
        assert set(found) == {"n1", "n2", "n4"} and found["n2"] > found["n1"] + found["n4"], found
        assert "[floating] share is off" in command(lab.nodes[2], "status").stdout
