"""What a node believes of a tunnel's requests, a real `ssh -R` as a connector, and what `bramble tunnel` refuses."""

import json
import os
import re
import socket
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness.cluster_settings import wait_warning
from harness.internet_lines import inside
from harness.programs import Program
from harness.tunnels import (
    OTHER,
    OWN,
    SITE,
    Cloudflare,
    add_cloudflare,
    answering,
    from_manual,
    journal,
    listening,
    no_visitor_fails,
    processes,
    start_with_app,
    states,
    systemd,
    token,
    wait_connected,
)
from namespace import socket_in
from node import PROJECT

sys.path.append(os.path.join(PROJECT, "Tests", "Manual"))

from blocks import block  # noqa: E402

STATUS = "/.bramble/api/status"
FORGED = {
    "CF-Connecting-IP": "192.0.2.66",
    "X-Forwarded-For": "192.0.2.66",
    "X-Real-IP": "192.0.2.66",
    "Forwarded": "for=192.0.2.66;host=forged.example",
    "X-Forwarded-Proto": "https",
    "X-Forwarded-Host": "forged.example",
    "X-Forwarded-Prefix": "/forged",
    "X-Forwarded-User": "forged",
}
FORGING = [word for name, value in FORGED.items() for word in ("-H", f"{name}: {value}")]
SSHD = """
HostKey {folder}/host
AuthorizedKeysFile {folder}/key.pub
StrictModes no
PidFile none
StreamLocalBindUnlink yes
StreamLocalBindMask 0111
"""


def app_sees(internet, url: str, *options: str) -> dict[str, str]:
    answer = internet.visitor.get(url, *options)
    assert answer.status == 200, answer
    return dict(json.loads(answer.body)["headers"])


def status_on(node, url: str) -> int:
    """The status that a program on the node gets, which sends no header of a proxy."""
    return int(inside(node.namespace, "curl", "-qs", "--noproxy", "*", "-o", "/dev/null", "-w", "%{http_code}", url))


def test_only_the_headers_that_cloudflare_overwrites_are_believed(internet, tmp_path):
    cloudflare = Cloudflare(internet)
    # Meant for another proxy on the node, and not for the tunnel.
    home = internet.add_home("home", 1, {"http": {"sign_in_proxies": ["127.0.0.1", "::1"]}, "https": {"port": 8443}})
    (node,) = home.nodes
    start_with_app(home)
    visitor = internet.visitor
    assert status_on(node, f"http://localhost{STATUS}") == 200
    with systemd(home):
        add_cloudflare(home, "--program", str(cloudflare.program()))
        assert cloudflare.downloads() == 0
        for scheme in ("http", "https"):
            seen = app_sees(internet, f"{scheme}://{SITE}/guestbook/", *FORGING)
            assert (seen["x-real-ip"], seen["cf-connecting-ip"]) == (visitor.address, visitor.address)
            assert (seen["x-forwarded-proto"], seen["x-forwarded-host"]) == (scheme, SITE)
            assert seen["x-forwarded-for"] == visitor.address
            assert seen["forwarded"] == f'for={visitor.address};host="{SITE}";proto={scheme}'
            assert not re.search("forged|192.0.2.66", str(seen)), seen

        assert visitor.get(f"https://{SITE}{STATUS}").status == 403 and home.http(STATUS).status == 200
        for place in ("127.0.0.1:7390", "[::1]:7390", "localhost", node.address, "10.77.0.250"):
            assert (status_on(node, f"http://{place}/"), status_on(node, f"http://{place}{STATUS}")) == (200, 403)
        home.bramble("config", "set", "http.show_status_to", '["127.0.0.1"]')
        assert [status_on(node, f"http://127.0.0.1:{port}{STATUS}") for port in (80, 7390)] == [200, 403]

        (tmp_path / "index.html").write_text("uploaded", encoding="ascii")
        subprocess.run(["tar", "cf", "site.tar", "index.html"], cwd=tmp_path, check=True)
        secret = home.bramble("token", "new", "--name", "ci").split()[0]
        upload = ("-H", f"Authorization: Bearer {secret}", "-H", "Expect:", "-T", str(tmp_path / "site.tar"))
        assert visitor.get(f"http://{SITE}/.bramble/api/site", *upload, *FORGING).status == 403
        assert visitor.get(f"https://{SITE}/.bramble/api/site?force", *upload, timeout=60).status == 200

        home.bramble("config", "set", "https.redirect", "true")
        assert visitor.get(f"http://{SITE}/?a").headers["location"] == f"https://{SITE}/?a"
        assert visitor.get(f"https://{SITE}/").body == b"uploaded"
        assert status_on(node, "http://localhost:7390/") == 200, "an unknown scheme isn't redirected"

        # What the manual once told people to type.
        cloudflare.configure(service="http://localhost")
        assert [visitor.get(f"https://{SITE}{path}").status for path in ("/", STATUS)] == [200, 403]

        home.bramble("tunnel", "remove", "cloudflare")
        home.wait_until(lambda: status_on(node, f"http://{node.address}{STATUS}") == 200, "the node is local again")


def test_a_connector_that_is_pointed_at_another_node_is_not_local_there(internet):
    home = internet.add_home("home", 2, ipv6=True)
    first, second = home.nodes
    for node in home.nodes:
        inside(node.namespace, "ip", "address", "add", f"192.168.9.{node.index}/24", "dev", "eth0")
    internet.start()
    urls = [f"http://{place}{STATUS}" for place in (f"[{second.address6}]", "[fd77::12]", "192.168.9.2")]

    def statuses() -> set[int]:
        return {status_on(first, url) for url in urls}

    assert statuses() == {200}
    with systemd(home):
        home.bramble("tunnel", "add", "own", "--command", "sleep 1000")
        assert statuses() == {403}
        assert home.http(STATUS, second.address6).status == 200, "other computers are still local"

        # As with a privacy address: the newest one is the source.
        inside(first.namespace, "ip", "address", "add", "fd77::abcd/64", "dev", "eth0", "nodad")
        home.wait_until(lambda: statuses() == {403}, "the new address is known")
        first.hang()
        home.wait_until(lambda: "n1" not in second.status().alive, "the other node misses it")
        assert statuses() == {403}


def start_vps(internet, home):
    """Starts sshd and nginx as the manual describes them, and gives the first node the key and `known_hosts`."""
    vps = internet.add_host("vps", "vps.example.org", SITE)
    folder = Path(vps.directory)
    for name in ("sshd", "tunnel"):
        (folder / "run" / name).mkdir(parents=True, mode=0o755)
    for name in ("host", "key"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / name], check=True)
    vps.start("/usr/sbin/sshd", "-D", "-e", "-f", vps.write("sshd_config", SSHD.format(folder=folder)), port=22)
    site = block("tunnels.md", "upstream").replace("pi-oak", "n1").replace("pi-elm", "n2")
    kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    temporary = "".join(f"{kind}_temp_path {folder}/{kind};" for kind in kinds)
    nginx = f"daemon off; user root; pid {folder}/pid; events {{}} http {{ access_log off; {temporary} {site} }}"
    vps.start("/usr/sbin/nginx", "-e", "stderr", "-c", vps.write("nginx.conf", nginx), port=80)
    pi = Path(home.nodes[0].directory)
    (pi / "key").write_bytes((folder / "key").read_bytes())
    (pi / "known_hosts").write_bytes(b"vps.example.org " + (folder / "host.pub").read_bytes())
    return vps


def test_ssh_runs_while_its_node_serves_and_its_requests_are_never_local(internet):
    home = internet.add_home("home", 2, cgnat=True)
    start_with_app(home)
    vps, visitor, (first, second) = start_vps(internet, home), internet.visitor, home.nodes

    def unmarked(path: str, *options: str):
        return vps.get(f"http://localhost{path}", "--unix-socket", "/run/tunnel/n1", *options)

    with systemd(home):
        home.bramble(*from_manual(block("tunnels.md", "tunnel add vps").replace("tunnel@", "root@")))
        home.wait_until(lambda: answering(internet) == {"n1", "n2"}, "both answer")
        seen = app_sees(internet, f"http://{SITE}/guestbook/", *FORGING)
        assert (seen["x-real-ip"], seen["x-forwarded-proto"]) == (visitor.address, "http")
        assert not re.search("forged|192.0.2.66", str(seen)), seen
        assert (unmarked("/").status, unmarked(STATUS).status) == (200, 403)

        before = processes(first, "ssh ")
        home.bramble("config", "unset", "tunnel.vps.trusted_headers")
        assert not re.search("forged|192.0.2.66|https", unmarked("/guestbook/", *FORGING).body.decode())
        assert processes(first, "ssh ") == before != []

        # ssh drops its connections at SIGTERM, and nginx doesn't repeat a POST.
        with no_visitor_fails(internet), ThreadPoolExecutor(1) as pool:
            slow = pool.submit(unmarked, "/guestbook/?wait=5", "-d", "x")
            home.wait_until(lambda: first.status().report["http"]["requests_in_flight"], "the request has arrived")
            home.bramble("drain")
            assert slow.result().status == 200 and not processes(first, "ssh ")
        home.bramble("resume")
        wait_connected(home)

        # Only the tunnel's own requests delay a restart.
        home.bramble("config", "set", "http.drain_timeout", "120s")
        before = processes(first, "ssh ")
        with socket_in(home.client, socket.AF_INET, socket.SOCK_STREAM) as wire:
            wire.connect((first.address, 80))
            wire.sendall(b"GET /guestbook/?pieces=300&pause=1 HTTP/1.1\r\nHost: a\r\n\r\n")
            home.bramble("config", "set", "tunnel.vps.token", "a new one")
            home.wait_until(lambda: processes(first, "ssh ") not in ([], before), "ssh has restarted")
        home.wait_until(lambda: "update" not in str(home.json("tunnel", "list")), "both have restarted")
        wait_connected(home)

        for fault, repair in ((second.hang, second.resume), (second.kill, lambda: second.start(write=False))):
            assert processes(second, "ssh ")
            fault()
            home.wait_until(lambda: not processes(second, "ssh "), "ssh has ended")
            home.wait_until(lambda: answering(internet) == {"n1"}, "the other node answers")
            repair()
            wait_connected(home)


def test_a_program_gets_its_token_and_restarts_with_a_backoff(internet, tmp_path):
    home = internet.add_home("home")
    internet.start()
    (node,) = home.nodes
    script = tmp_path / "connector"
    script.write_text('#!/bin/sh\necho "at $(date +%s.%N) $1 $KEY $(cat token) $(cat a.conf) $PORT"; exit 3\n')
    (tmp_path / "text").write_text("configured")
    words = ("--program", str(script), "--file", f"a.conf={tmp_path}/text", "--ask-token", "--no-wait")
    home.bramble("tunnel", "add", "own", "--command", "KEY=$TUNNEL_TOKEN $PROGRAM $NODE", *words, typed="hunter2345")
    wait_warning(node, "systemd hasn't started its connector")
    with systemd(home):
        pattern = r"at (\S+) n1 <secret> <secret> configured 7390\n"
        home.wait_until(lambda: len(re.findall(pattern, journal(node))) >= 4, "it has run four times")
        times = [float(time) for time in re.findall(pattern, journal(node))]
        assert all(times[index + 1] - times[index] >= 2**index for index in range(3)), times
        wait_warning(node, "journalctl -u bramble-tunnel@own")

        Program(node, port=7400)
        home.wait_until(lambda: ":7400" in listening(node), "the port is taken")
        home.bramble("config", "set", "tunnel.own.port", "7400")
        home.wait_until(lambda: states(node) == {"n1": "port_in_use"}, "it doesn't start")


@pytest.mark.short
def test_bad_input_changes_nothing(internet, tmp_path):
    cloudflare, home = Cloudflare(internet), internet.add_home("home")
    internet.start()
    (node,) = home.nodes
    (tmp_path / "large").write_text("x" * 11_000)

    def refusal(*words: str, typed: str = token()) -> str:
        done = node.run("tunnel", *words, typed=typed)
        assert done.returncode in (1, 64) and token()[20:60] not in done.stdout + done.stderr, done
        return done.stderr

    assert "starts with eyJ" in refusal("add", "cloudflare", typed=token()[:-8])
    assert "tunnel's name" in refusal("add", token())
    for option in ("--json", "--token", "--program", "--from", "--command"):
        assert "asks for it" in refusal("add", "cloudflare", option, token())
    for words in (["s3cr3t"], ["--port", "s3cr3t"], ["--timeout=s3cr3t"], ["--ask-token=s3cr3t"], ["-s3cr3t"]):
        done = node.run("tunnel", "add", "x", "--json", *words)
        assert done.returncode == 64 and "s3cr3t" not in done.stdout + done.stderr, done
    assert "another processor" in refusal("add", "cloudflare", "--program", str(cloudflare.program(OTHER)))
    assert "isn't a Linux program" in refusal("add", "cloudflare", "--program", f"{tmp_path}/large")
    assert "on a command line" in refusal("add", "x", "--ask-token", "--command", "run --token=$TUNNEL_TOKEN")
    assert "at most 10 KB" in refusal("add", "x", "--command", "run", "--file", f"{tmp_path}/large")
    assert "$PROGRAM" in refusal("add", "x", "--command", "$PROGRAM")
    assert "no tunnel called x" in refusal("update", "x")
    assert cloudflare.downloads() == 0
    assert "belongs to Bramble" in refusal("add", "cloudflare", "--port", "7373")
    assert "status 530" in refusal("add", "cloudflare", "--from", f"https://{SITE}/elsewhere")
    cloudflare.program(OTHER).rename(cloudflare.program())
    assert f"isn't a Linux program for {OWN}" in refusal("add", "cloudflare")
    assert home.json("tunnel", "list") == []

    # One processor is enough.
    cloudflare.release("2")
    cloudflare.program(OTHER).unlink()
    done = node.run("tunnel", "add", "cloudflare", "--no-wait", typed=token())
    assert done.returncode == 0 and "status 404" in done.stderr, done
