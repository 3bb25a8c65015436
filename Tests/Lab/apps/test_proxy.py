"""Programs behind the floating address: each node has a copy, and visitors notice nothing when one dies."""

import hashlib
import json
import os
import signal
import socket
import subprocess
import time

import pytest
from harness.crowd import crowd
from harness.private_pages import hash_of
from harness.programs import LONG_CONNECT_TIMEOUT, SETTINGS, Program, ask, running, well
from harness.raw_http import exchange, replies, until
from lab import FLOATING, Lab
from namespace import socket_in


@pytest.mark.promise(9)
def test_each_node_uses_its_own_copy_and_another_one_if_that_dies(lab):
    with running(lab) as (leader, programs):
        assert {node.name: ask(lab, address=node.address)["app"] for node in lab.nodes} == {
            node.name: node.name for node in lab.nodes
        }
        assert lab.http("/").body != b"" and lab.http("/guestbookshop").status == 404

        with crowd(lab, address=leader.address) as seen:
            lab.wait_until(lambda: seen.apps, "visitors ask")
            programs[leader.name].kill()
            lab.wait_until(lambda: set(seen.apps) - {leader.name}, "another copy answers")
        assert not seen.failures
        lab.wait_until(lambda: well(leader) == 2, "its status shows it")
        assert lab.holders() == [leader], "an app's trouble doesn't move the address"

        for program in programs.values():
            program.kill()
        lab.wait_until(lambda: lab.http("/guestbook/").status == 503, "no copy is left")
        assert lab.http("/").status == 200
        lab.wait_until(lambda: "guestbook" in " ".join(leader.status().report["warnings"]), "its status says so")
        programs["again"] = Program(leader)
        lab.wait_until(lambda: lab.http("/guestbook/").status == 200, "it is back")


def test_a_node_that_has_just_started_waits_to_hear_where_an_app_runs(lab):
    with running(lab) as (leader, programs):
        node = lab.backups(leader)[0]
        programs[node.name].kill()
        for _ in range(3):
            node.stop()
            node.start(write=False)
            assert lab.wait_until(lambda: lab.http("/guestbook/", address=node.address), "it answers").status == 200


def test_one_request_does_not_bring_all_copies_down(lab):
    with running(lab, LONG_CONNECT_TIMEOUT) as (leader, _):
        assert lab.http("/guestbook/crash", address=leader.address).status == 502
        assert ask(lab)["app"]
        assert well(leader) >= 1
        lab.wait_until(lambda: "wasn't answered" in leader.log(), "the log says why")


def test_what_waits_for_a_hung_copy_goes_elsewhere(lab):
    with running(lab) as (leader, programs):
        programs[leader.name].process.send_signal(signal.SIGSTOP)
        began = time.monotonic()
        assert ask(lab, timeout=50)["app"] != leader.name
        assert time.monotonic() - began < 40, "answer_timeout is longer"
        programs[leader.name].process.send_signal(signal.SIGCONT)
        lab.wait_until(lambda: well(leader) == 3, "it is back")


def test_the_app_knows_who_asks_and_nobody_can_forge_it(apps):
    forged = {
        "X-Forwarded-For": "1.2.3.4",
        "X_Forwarded_For": "1.2.3.4",
        "Forwarded": "for=1.2.3.4",
        "X-Real-IP": "1.2.3.4",
        "X-Forwarded-Proto": "https",
        "CF-Connecting-IP": "1.2.3.4",
        "X-Forwarded-Host": "bank.example",
        "X-Mine": "yes",
        "Connection": "close, X-Secret",
        "X-Secret": "no",
    }
    asked = ask(apps, "/guestbook/a%2Fb?c=d", headers=forged)
    headers = dict(asked["headers"])
    client = headers["x-real-ip"]
    assert client.startswith("10.77.0.") and client != apps.nodes[0].address
    assert asked["path"] == "/guestbook/a%2Fb?c=d"
    assert headers["host"] == FLOATING and headers["x-mine"] == "yes" and "x-secret" not in headers
    assert headers["x-forwarded-for"] == client and headers["x-forwarded-proto"] == "http"
    assert headers["x-forwarded-host"] == FLOATING and headers["x-forwarded-port"] == "80"
    assert headers["forwarded"] == f'for={client};host="{FLOATING}";proto=http'
    assert "1.2.3.4" not in json.dumps(asked["headers"])
    assert len(asked["headers"]) == len(headers), "nothing comes twice"


SHARED = """
[[app]]
name = "api"
names = ["api.example.org"]
port = 8000
balance = "round-robin"

[[app]]
name = "book"
path = "/my book"
port = 8000
strip = true
balance = "sticky"
"""


def test_requests_are_spread_as_the_settings_say(lab):
    with running(lab, SHARED) as (leader, programs):
        host = {"Host": "API.example.org:80"}
        # A node that is slow to accept a connection loses its turn.
        turns = sorted(["n1", "n2", "n3"] * 3)
        lab.wait_until(lambda: sorted(ask(lab, "/anything", headers=host)["app"] for _ in turns) == turns, "in turn")
        assert lab.http("/anything").status == 404

        asked = ask(lab, "/my%20book/new?a=/b")
        assert asked["path"] == "/new?a=/b" and ["x-forwarded-prefix", "/my%20book"] in asked["headers"]
        assert ask(lab, "/my%20book")["path"] == "/" and ask(lab, "/m%79%20book//a%2fb")["path"] == "/a%2fb"
        lab.wait_until(
            lambda: len({ask(lab, "/my%20book/", address=node.address)["app"] for node in lab.nodes * 5}) == 1,
            "a visitor gets the same copy at every node",
        )

        # A whole body goes through another node to an app that listens on 127.0.0.1 alone.
        other = lab.backups(leader)[0]
        for node in lab.nodes:
            if node is not other:
                programs[node.name].kill()
        lab.wait_until(lambda: well(leader) == 1, "one copy is left")
        content = os.urandom(1 << 20) * 20
        sent = subprocess.run(
            [
                "nsenter",
                f"--net=/run/netns/{lab.client}",
                "--",
                "curl",
                "-sS",
                "-T",
                "-",
                f"http://{FLOATING}/my%20book/",
            ],
            input=content,
            capture_output=True,
            timeout=60,
            check=True,
        )
        assert json.loads(sent.stdout)["sha256"] == hashlib.sha256(content).hexdigest()
        assert len(lab.http("/my%20book/?bytes=20000000", timeout=30).body) == 20_000_000


def test_a_drained_node_gets_no_requests_for_its_app(lab):
    with running(lab, SHARED) as (leader, _):
        drained = lab.backups(leader)[0]
        assert drained.run_command("drain", "--socket", drained.socket_path).returncode == 0
        host = {"Host": "api.example.org"}
        lab.wait_until(lambda: well(leader) == 2, "the others know")
        assert drained.name not in {ask(lab, headers=host)["app"] for _ in range(9)}
        drained.run_command("resume", "--socket", drained.socket_path)
        lab.wait_until(lambda: well(leader) == 3, "it is back")


@pytest.mark.parametrize(
    ("path", "status", "body"),
    [
        ("garbage", 502, None),
        ("both-lengths", 502, None),
        ("two-lengths", 502, None),
        ("nothing", 502, None),
        ("folded", 502, None),
        ("until-end", 200, b"until the end"),
        ("half-closed", 200, b"until the end"),
        ("trailers", 200, b"abc"),
        ("bare-lines", 200, b"bare"),
        ("hints", 200, b"hints"),
        ("not-modified", 304, b""),
    ],
)
@pytest.mark.short
def test_odd_answers(apps, path, status, body):
    """What can be read in two ways is refused. The connection can be used again."""
    request = f"POST /guestbook/{path} HTTP/1.1\r\nHost: a\r\nContent-Length: 0\r\n\r\n" + (
        "GET /guestbook/ HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
    )
    odd, plain = replies(exchange(apps.client, (FLOATING, 80), request.encode()), ["POST", "GET"])
    assert odd.status == status and (body is None or odd.body == body)
    assert json.loads(plain.body)["app"] == "n1"


@pytest.fixture(scope="module")
def apps():
    """One node with the app, for tests that leave it as it is."""
    with Lab(1) as made, running(made):
        yield made


@pytest.mark.parametrize("path", ["a/..", "a/%2e%2E/b", "a/..%2fb", "%FF/..", "./a", "a/..;/b"])
def test_what_leads_nobody_knows_where_is_refused(apps, path):
    """An app may read it otherwise than whoever says who may go there."""
    request = f"GET /guestbook/{path} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
    assert exchange(apps.client, (FLOATING, 80), request.encode()).startswith(b"HTTP/1.1 400 ")


def test_an_answer_that_breaks_off_is_not_taken_for_whole(apps):
    assert apps.http("/guestbook/short").status == 502
    # This one can't be repeated, so nothing of its answer is held back.
    received = exchange(apps.client, (FLOATING, 80), b"POST /guestbook/short HTTP/1.1\r\nHost: a\r\n\r\n")
    assert b"Content-Length: 100" in received and received.endswith(b"\r\n\r\nabc")


def test_methods_and_pipelines(apps):
    methods = ["HEAD", "PUT", "DELETE", "PATCH", "OPTIONS", "PROPFIND", "GET"]
    request = "".join(f"{method} /guestbook/?n={method} HTTP/1.1\r\nHost: a\r\n\r\n" for method in methods)
    request = request[:-2] + "Connection: close\r\n\r\n"
    answers = replies(exchange(apps.client, (FLOATING, 80), request.encode()), methods)
    assert [answer.status for answer in answers] == [200] * len(methods)
    assert [json.loads(answer.body)["method"] for answer in answers[1:]] == methods[1:]


@pytest.mark.parametrize("is_chunked", [False, True])
def test_large_bodies_both_ways(apps, is_chunked):
    content = os.urandom(1 << 20) * 30
    with socket_in(apps.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(60)
        wire.connect((FLOATING, 80))
        length = "Transfer-Encoding: chunked" if is_chunked else f"Content-Length: {len(content)}"
        wire.sendall(f"POST /guestbook/ HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\n{length}\r\n\r\n".encode())
        assert wire.recv(100).startswith(b"HTTP/1.1 100 ")
        if is_chunked:
            for start in range(0, len(content), 100_000):
                piece = content[start : start + 100_000]
                wire.sendall(b"%x\r\n%s\r\n" % (len(piece), piece))
            wire.sendall(b"0\r\n\r\n")
        else:
            wire.sendall(content)
        wire.sendall(b"GET /guestbook/?bytes=30000000 HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
        received = b"".join(iter(lambda: wire.recv(1 << 20), b""))
    sent, got = replies(received, ["POST", "GET"])
    assert json.loads(sent.body)["sha256"] == hashlib.sha256(content).hexdigest()
    assert got.body == bytes(30_000_000)


def test_an_early_answer_reaches_a_client_that_still_sends(apps):
    with socket_in(apps.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(20)
        wire.connect((FLOATING, 80))
        wire.sendall(b"POST /guestbook/early HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000000\r\n\r\n" + bytes(1000))
        assert b"HTTP/1.1 200" in wire.recv(4096)


def test_what_an_app_says_arrives_at_once(apps):
    """Server-sent events, and another protocol."""
    with socket_in(apps.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(20)
        wire.connect((FLOATING, 80))
        wire.sendall(b"GET /guestbook/?pieces=2&pause=60 HTTP/1.1\r\nHost: a\r\n\r\n")
        assert b"n1 1" not in until(wire, b"n1 0")
    with socket_in(apps.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
        wire.settimeout(20)
        wire.connect((FLOATING, 80))
        wire.sendall(b"GET /guestbook/ HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n")
        head = until(wire, b"\r\n\r\n")
        assert head.startswith(b"HTTP/1.1 101 ")
        for text in (b"hello", b"x" * 100_000):
            wire.sendall(text)
            assert until(wire, text.upper()) == text.upper()


def test_http2(apps):
    """Several requests at once over one connection, one of them with a body."""
    command = ["nsenter", f"--net=/run/netns/{apps.client}", "--", "curl", "-sk", "--http2", "--parallel"]
    url = f"https://{FLOATING}/guestbook"
    report = ["-o", "/dev/null", "-w", "%{http_version} %{http_code} "]
    result = subprocess.run(
        [*command, f"{url}/?n=[1-20]", f"{url}/?bytes=3000000", *report],
        capture_output=True,
        text=True,
        timeout=60,
        check=True,
    )
    assert set(result.stdout.split()) >= {"2", "200"} and "50" not in result.stdout
    sent = subprocess.run(
        [*command[:-1], "-T", "-", f"{url}/"], input=bytes(3_000_000), capture_output=True, timeout=60, check=True
    )
    asked = json.loads(sent.stdout)
    assert asked["size"] == 3_000_000 and dict(asked["headers"])["x-forwarded-proto"] == "https"


def test_a_form_waits_for_its_password(single):
    """The password takes a while to compare, and the form is on its way meanwhile."""
    section = f'[[protect]]\npath = "/guestbook"\nusers = {{ ann = "{hash_of("one")}" }}\n'
    with running(single, SETTINGS + section):
        command = ["nsenter", f"--net=/run/netns/{single.client}", "--", "curl", "-sk", "--http2", "-T", "-"]
        for password, size in (("one", 3_000_000), ("two", None)):
            sent = subprocess.run(
                [*command, "-u", f"ann:{password}", f"https://{FLOATING}/guestbook/"],
                input=bytes(3_000_000),
                capture_output=True,
                timeout=60,
                check=True,
            )
            assert (json.loads(sent.stdout)["size"] if size else None) == size
            assert size or b"401" in sent.stdout
