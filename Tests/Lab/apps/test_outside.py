"""Web servers outside the cluster: they answer where no node can, or where a rule of the site says so."""

import contextlib
import json
import shutil
import subprocess

import pytest
from harness.certificates import make_certificate
from harness.commands import shell
from harness.programs import LONG_CONNECT_TIMEOUT, SETTINGS, Program, ask, running, well
from lab import FLOATING, TEST_SITE, Lab
from namespace import firewall, ip
from node import toml

CLOUD = "10.77.0.200:8000"


@contextlib.contextmanager
def cloud_in(lab):
    """A server that is no node."""
    program = Program.outside(lab.client, "cloud")
    try:
        lab.wait_until(lambda: ip("netns", "exec", lab.client, "ss", "-Hltn", "sport", "8000"), "it listens")
        yield program
    finally:
        program.kill()


@pytest.fixture
def cloud(single):
    with cloud_in(single) as program:
        yield program


@pytest.mark.usefixtures("cloud")
@pytest.mark.short
def test_a_backup_answers_when_no_node_can(single):
    settings = SETTINGS + f'backup = ["http://10.77.0.200:1/", "http://{CLOUD}/base"]\n'
    with running(single, settings) as (leader, programs):
        assert ask(single)["app"] == "n1"
        programs["n1"].kill()
        asked = ask(single, "/guestbook/new?a=b")
        assert asked["app"] == "cloud" and asked["path"] == "/base/guestbook/new?a=b"
        headers = dict(asked["headers"])
        assert headers["host"] == CLOUD and headers["x-forwarded-host"] == FLOATING
        assert json.loads(single.http("/guestbook/", method="POST", body=b"x" * 100_000).body)["size"] == 100_000

        def requests() -> int:
            copies = leader.status().report["apps"][0]["copies"]
            return next(copy["requests"] for copy in copies if copy["name"] == f"http://{CLOUD}/base")

        single.wait_until(lambda: requests() == 2, "its status counts them")
        single.wait_until(lambda: CLOUD in " ".join(leader.status().report["warnings"]), "its status says who answers")
        programs["again"] = Program(leader)
        single.wait_until(lambda: ask(single)["app"] == "n1", "the node answers again")


@pytest.mark.parametrize(("name", "is_trusted"), [("10.77.0.200", True), ("10.77.0.200", False), ("10.77.0.9", True)])
def test_a_backup_over_https_needs_a_valid_certificate(single, tmp_path, name, is_trusted):
    (node,) = single.nodes
    make_certificate(str(tmp_path), name)
    # In mounts of its own, the node trusts this certificate alone.
    trust = f'mount --bind {tmp_path}/cert.pem /etc/ssl/certs/ca-certificates.crt && exec "$@"'
    settings = SETTINGS + 'backup = ["https://10.77.0.200:4433"]\nconnect_timeout = "10s"\n'
    node.write_configuration(toml(node.configuration) + settings)
    node.start(write=False, through=("unshare", "--mount", "sh", "-c", trust, "sh") if is_trusted else ())
    command = f"ip netns exec {single.client} openssl s_server -www -quiet -cert cert.pem -key key.pem".split()

    def outcome() -> str | None:
        if b"s_server" in single.http("/guestbook/").body:
            return "answered"
        return node.status().report["apps"][0]["copies"][-1].get("problem")

    with subprocess.Popen(command, cwd=tmp_path, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        try:
            wanted = "answered" if is_trusted and name == "10.77.0.200" else "its certificate isn't valid"
            single.wait_until(lambda: outcome() == wanted, wanted)
        finally:
            server.kill()


def test_a_circle_ends(single):
    with running(single, SETTINGS + f'backup = ["http://{FLOATING.replace("250", "11")}"]\n') as (_, programs):
        programs["n1"].kill()
        assert single.http("/guestbook/").status == 508


RULES = f"""
/api/* http://{CLOUD}/v1/:splat 200
/plain http://{CLOUD}/page 200
/inside http://ip6-localhost:8000/guestbook/ 200
/near http://127.0.0.1:8000/guestbook/ 200
/down http://10.77.0.200:1/ 200
"""
HEADERS = """
/api/private/*
  Basic-Auth: ann:one
/down
  Access-Control-Allow-Origin: *
  Cache-Control: max-age=600
"""


@pytest.fixture(scope="module")
def ruled(tmp_path_factory):
    """A node whose site leads to another server."""
    site = tmp_path_factory.mktemp("site") / "site"
    shutil.copytree(TEST_SITE, site)
    (site / "_redirects").write_text(RULES, encoding="ascii")
    (site / "_headers").write_text(HEADERS, encoding="ascii")
    with Lab(1, site=str(site)) as made, running(made):
        program = Program.outside(made.client, "cloud")
        made.wait_until(lambda: made.http("/api/a").status == 200, "it is there")
        yield made
        program.kill()


def test_a_rule_leads_to_another_server(ruled):
    asked = ask(ruled, "/api/a%2Fb?c=d")
    assert (asked["app"], asked["path"]) == ("cloud", "/v1/a%2Fb?c=d")
    assert ask(ruled, "/plain?x=1")["path"] == "/page?x=1"
    assert ruled.http("/api/priv%FFate/a").status == 400, "the site has a password"
    sent = json.loads(ruled.http("/api/form", method="POST", body=b"hello").body)
    assert (sent["method"], sent["size"]) == ("POST", 5)
    assert ruled.http("/about/", method="POST", body=b"hello").status == 405
    assert ruled.http("/").status == 200


def test_a_site_leads_to_nothing_that_only_the_node_may_ask(ruled):
    """By its address, the line is refused when the site is published. A name shows where it leads when it is asked."""
    assert ruled.http("/near").status == 404
    answer = ruled.http("/inside")
    assert answer.status == 502 and b"localhost" not in answer.body


@pytest.mark.parametrize("version", ["1.1", "2"])
def test_the_error_for_a_rule_has_the_sites_headers(ruled, version):
    lines = shell(ruled, f"curl -sk --http{version} -D - -o /dev/null https://{FLOATING}/down").stdout.lower().splitlines()
    assert lines[0].startswith(f"http/{version} 502")
    assert "access-control-allow-origin: *" in lines
    assert [line for line in lines if line.startswith("cache-control")] == ["cache-control: no-store"]


def test_a_password_for_the_site_stays_here(ruled):
    assert ruled.http("/api/private/a").status == 401
    asked = ask(ruled, "/api/private/a", headers={"Authorization": "Basic YW5uOm9uZQ=="})
    assert asked["path"] == "/v1/private/a" and "authorization" not in dict(asked["headers"])
    # Browsers send it to the pages beside it, too.
    asked = ask(ruled, "/api/open", headers={"Authorization": "Basic YW5uOm9uZQ=="})
    assert "authorization" not in dict(asked["headers"])
    asked = ask(ruled, "/api/open", headers={"Authorization": "Bearer abc", "Cookie": "a=b; bramble-draft=123; c=d"})
    headers = dict(asked["headers"])
    assert headers["authorization"] == "Bearer abc" and headers["cookie"] == "a=b; c=d"


@pytest.mark.parametrize("backup", ["", f'backup = ["http://{CLOUD}"]\n'], ids=["without a backup", "before a backup"])
def test_a_slow_copy_gets_another_try_when_the_others_fail(lab, backup):
    with cloud_in(lab), running(lab, LONG_CONNECT_TIMEOUT + backup) as (leader, programs):
        programs[leader.name].kill()
        lab.wait_until(lambda: well(leader) == 2, "two copies are left")
        # The first connection gets no answer, and the second is refused.
        first_syn = f"ip saddr {leader.address} tcp dport 7374 tcp flags syn numgen inc mod 1000 0"
        firewall(leader, f"{first_syn} drop", f"{first_syn} reject with tcp reset")
        assert ask(lab, address=leader.address, timeout=30)["app"] in programs
