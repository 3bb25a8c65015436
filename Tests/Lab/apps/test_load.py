"""Apps while many ask for them: nobody notices that something is taken away, and nothing gets more than it can do."""

import contextlib
import json
import threading
import time
from socket import AF_INET, SOCK_STREAM

import pytest
from harness.crowd import crowd
from harness.programs import SETTINGS, TURNS, Program, ask, running, well
from harness.raw_http import until
from harness.sharing import wait_shared
from lab import FLOATING, Lab
from namespace import socket_in


def test_a_node_that_is_cut_off_is_not_missed(lab):
    """Its cable is fine, and nothing comes through: only silence tells."""
    with running(lab, TURNS) as (leader, _):
        gone = lab.backups(leader)[0]
        with crowd(lab, address=leader.address) as seen:
            lab.wait_until(lambda: seen.apps.count(gone.name) > 10, "its copy answers")
            lab.blackhole(gone)
            time.sleep(3)
        assert not seen.failures
        # The answer of the app may take a minute: nobody has waited for that.
        assert max(seen.times) < 20
        lab.unblackhole(gone)


def test_a_copy_that_dies_between_head_and_body_is_not_missed(lab):
    with running(lab) as (leader, programs):
        assert ask(lab, f"/guestbook/?dies={leader.name}", address=leader.address, timeout=30)["app"] != leader.name
        assert programs[leader.name].process.wait(30) == 1


def test_a_head_does_not_wait_for_its_body_for_ever(single):
    with running(single), socket_in(single.client, AF_INET, SOCK_STREAM) as wire:
        wire.settimeout(30)
        wire.connect((FLOATING, 80))
        wire.sendall(b"GET /guestbook/?stalls=n1 HTTP/1.1\r\nHost: a\r\n\r\n")
        assert wire.recv(4096).startswith(b"HTTP/1.1 200 ")


@pytest.mark.short
def test_an_app_is_updated_on_one_node_after_the_other(lab):
    with running(lab, TURNS) as (leader, programs), crowd(lab) as seen:
        for node in lab.nodes:
            done = leader.run_command("drain", "--app", "guestbook", node.name, "--socket", leader.socket_path)
            assert done.returncode == 0, done.stderr
            time.sleep(0.2)
            count = len(seen.apps)
            time.sleep(0.3)
            assert node.name not in seen.apps[count:]
            programs[node.name].kill()
            programs[node.name] = Program(node)
            done = leader.run_command("resume", "--app", "guestbook", node.name, "--socket", leader.socket_path)
            assert done.returncode == 0, done.stderr
            lab.wait_until(lambda: well(leader) == 3, "it is back")
        assert not seen.failures


def test_nobody_is_told_to_stop_the_last_copy(lab):
    with running(lab) as (leader, _):
        for node in lab.nodes:
            done = leader.run_command("drain", "--app", "guestbook", node.name, "--socket", leader.socket_path)
            assert done.returncode == 0, done.stderr
            assert ("You can stop" in done.stdout) == (node is not lab.nodes[-1]), done.stdout
        assert "Don't stop the program" in done.stdout and "again on n1 and n2" in done.stdout, done.stdout
        assert ask(lab)["app"] in {node.name for node in lab.nodes}


def test_a_drained_app_stays_so(single):
    with running(single) as (node, _):
        arguments = ("--app", "guestbook", "--json", "--socket", node.socket_path)
        done = node.run_command("drain", *arguments)
        assert json.loads(done.stdout)["state"] == "draining"
        assert ask(single)["app"] == "n1", "nobody else can answer"
        unknown = node.run_command("drain", "--app", "shop", "--socket", node.socket_path)
        assert unknown.returncode == 1 and "guestbook" in unknown.stderr
        node.stop()
        node.start(write=False)
        single.wait_until(
            lambda: (
                [copy["state"] for app in node.status().report.get("apps", []) for copy in app["copies"]]
                == ["draining"]
            ),
            "it is still out of service",
        )
        assert node.run_command("resume", *arguments).returncode == 0


def test_requests_wait_for_a_busy_app(single):
    with running(single, SETTINGS + 'limit = 2\nqueue_timeout = "5s"\n') as (node, _):
        answers: list[dict | int] = []

        def visit(seconds: float) -> None:
            answer = single.http(f"/guestbook/?wait={seconds}", timeout=30)
            answers.append(json.loads(answer.body) if answer.status == 200 else answer.status)

        def together(count: int, seconds: float) -> list[dict | int]:
            answers.clear()
            threads = [threading.Thread(target=visit, args=(seconds,)) for _ in range(count)]
            for thread in threads:
                thread.start()
            if seconds > 1:
                single.wait_until(lambda: node.status().report["apps"][0]["waiting"], "its status shows who waits")
            for thread in threads:
                thread.join()
            return answers

        assert {answer["busy"] for answer in together(12, 0.1)} == {1, 2}
        assert sorted(a if a == 503 else 200 for a in together(5, 14)) == [200, 200, 503, 503, 503]
        single.wait_until(lambda: node.status().report["apps"][0]["hour"]["turned_away"] == 3, "they are counted")
        hour = node.status().report["apps"][0]["hour"]
        assert hour["most_under_way"] == 2 and hour["most_waiting"] >= 3 and hour["queue_ms"] > 0


@pytest.mark.parametrize("share", [False, True])
def test_websockets_stay_open_while_the_address_moves(share):
    """With Node.js behind them. The leader goes out of service, and new visitors get to another node."""
    settings = {"floating": {"share": share, "share_by": "connection"}, "http": {"drain_timeout": "60s"}}
    with (
        Lab(3, settings) as lab,
        running(lab, make=Program.of_node_js) as (leader, _),
        contextlib.ExitStack() as stack,
    ):
        if share:
            wait_shared(lab)
        wires = [stack.enter_context(socket_in(lab.client, AF_INET, SOCK_STREAM)) for _ in range(12)]
        for wire in wires:
            wire.settimeout(20)
            wire.connect((FLOATING, 80))
            wire.sendall(
                b"GET /guestbook/ HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"
            )
            head = until(wire, b"\r\n\r\n")
            assert head.startswith(b"HTTP/1.1 101 ") and b"s3pPLMBiTxaQ9kYGzzhZRbK+xOo=" in head

        def echo() -> bool:
            frame = b"\x82\x05hello"
            for wire in wires:
                wire.sendall(frame)
            return all(until(wire, frame) == frame for wire in wires)

        assert leader.run_command("drain", "--no-wait", "--socket", leader.socket_path).returncode == 0
        lab.wait_until(lambda: echo() and lab.holders() not in ([], [leader]), "another node has the address")
        lab.stays_true(echo, "they stay open", 2)
        assert lab.http("/").served_by != leader.name
