"""The merged logs of all nodes, and the support file."""

import base64
import hashlib
import io
import json
import time
import zipfile
from pathlib import Path

import pytest
from dashboard.nodes import ESCAPED, HOSTILE, Client, with_helpers
from harness.certificates import make_certificate
from harness.cluster_settings import PLUM, protection, run
from harness.dashboard import PASSWORD, READ_ONLY_PASSWORD, set_password
from harness.programs import SETTINGS
from harness.tunnels import token
from lab import Lab
from node import Node


def output(node: Node, *words: str, typed: str = "") -> str:
    """The output of a command that must succeed."""
    done = run(node, *words, typed=typed)
    assert done.returncode == 0, done
    return done.stdout


def logs(node: Node, *words: str) -> dict:
    return json.loads(output(node, "logs", "--json", *words))


@pytest.mark.short
def test_the_logs_of_all_nodes_are_merged_and_filtered():
    with Lab(2) as lab, with_helpers(lab, SETTINGS) as helpers:
        first, second = lab.nodes
        lab.wait_formed()
        lines = logs(first)["lines"]
        assert [line["time_ms"] for line in lines] == sorted(line["time_ms"] for line in lines)
        assert sorted(line["node"] for line in lines if line["message"].endswith(" starts")) == ["n1", "n2"]
        (line,) = logs(first, "--node", "n2", "--text", "NODE N2 (")["lines"]
        assert line["node"] == "n2" and line["level"] == "notice" and line["message"] in second.log()

        for node, text, priority in ((second, "one", 6), (first, "two", 3), (second, HOSTILE, 4)):
            helpers[node].add_line("app guestbook", text, priority)
            # Lines are ordered by milliseconds.
            time.sleep(0.01)
        lines = logs(first, "--app", "guestbook")["lines"]
        assert [(line["node"], line["message"]) for line in lines] == [("n2", "one"), ("n1", "two"), ("n2", ESCAPED)]
        shown = output(second, "logs", "--app", "guestbook", "--level", "warning")
        assert [line[21:] for line in shown.splitlines()] == ["n1  error    two", f"n2  warning  {ESCAPED}"]
        asked = list(helpers[first].commands)
        done = run(first, "logs", "--app", "*")
        assert done.returncode == 1 and "no app is called" in done.stderr and helpers[first].commands == asked


def test_nodes_that_give_no_log_are_named(formed):
    lab, leader = formed
    hung, stopped = lab.backups(leader)
    api = Client(leader)
    assert {line["node"] for line in api.json("GET", "/api/logs?text=starts&level=notice")["lines"]} == {
        "n1",
        "n2",
        "n3",
    }
    assert len(api.json("GET", "/api/logs?limit=2")["lines"]) == 2
    for query in ("limit=0", "level=loud", "app=a&tunnel=b", "text=" + "x" * 201):
        api.error("GET", f"/api/logs?{query}", status=400)
    stopped.stop()
    lab.wait_until(lambda: leader.status().members[stopped.name] == "left", "it has left")
    hung.hang()
    report = api.json("GET", "/api/logs")
    reasons = {node["name"]: node["reason"] for node in report["missing"]}
    assert reasons[stopped.name] == "down" and reasons[hung.name] in ("unreachable", "down")
    assert {line["node"] for line in report["lines"]} == {leader.name}
    done = run(leader, "logs", "--node", stopped.name)
    assert done.returncode == 1 and "isn't running" in done.stderr, done


SECRETS = {
    "an app's variable": "postgres-hunter2-secret",
    "a tunnel's token": token("the tunnel's own secret"),
    "a tunnel's file": "content-of-a-secret-file",
    "the DNS token": "dns-0123456789-secret-token",
    "the account's HMAC key": "aG1hYy1rZXktb2YtdGhlLWFjY291bnQtMDEyMzQ1Njc",
    "a private page's hash": PLUM,
    "an alert's URL": "secret-topic-4f1c09aa",
    "an alert's token": "tk_0123456789secret",
    "the heartbeat's URL": "secret-ping-73d25b1e",
}
# Without DNS names and with a fixed public address, nothing is looked up. All servers are the lab's client.
SECTIONS = f"""{SETTINGS}env = {{ DATABASE = "{SECRETS["an app's variable"]}" }}
{protection()}
[[tunnel]]
name = "own"
kind = "command"
command = "sleep 1000"
token = "{SECRETS["a tunnel's token"]}"
files = {{ "key.txt" = "{SECRETS["a tunnel's file"]}" }}

[[alert]]
name = "phone"
kind = "ntfy"
url = "http://10.77.0.200:1/{SECRETS["an alert's URL"]}"
token = "{SECRETS["an alert's token"]}"

[alerts]
heartbeat = "http://10.77.0.200:1/{SECRETS["the heartbeat's URL"]}"

[internet]
address = "203.0.113.7"

[dns]
provider = "dyndns2"
server = "https://10.77.0.200:1"
key_id = "ann"
secret = "{SECRETS["the DNS token"]}"

[https]
eab_key_id = "account"
eab_hmac_key = "{SECRETS["the account's HMAC key"]}"
"""


def set_other_secrets(lab: Lab, node: Node) -> dict[str, str]:
    """Makes the secrets that no settings file has, and returns them by name."""
    make_certificate(lab.directory, "example.test")
    output(node, "certificate", "set", f"{lab.directory}/cert.pem", f"{lab.directory}/key.pem")
    set_password(node, READ_ONLY_PASSWORD, "--read-only")
    upload = json.loads(output(node, "token", "new", "--name", "ci", "--json"))["token"]
    Path(node.site_path, "draft.html").write_text("draft", encoding="utf-8")
    draft = output(node, "publish", "--draft").split("/.bramble/draft/")[1].split()[0]
    code = json.loads(output(node, "home", "invite", "parents", "--address", "10.77.0.200", "--json"))["code"]
    return {
        "the cluster key": lab.key,
        "the certificate's key": Path(lab.directory, "key.pem").read_text(encoding="ascii").splitlines()[1],
        "the admin password": PASSWORD,
        "the read-only password": READ_ONLY_PASSWORD,
        "a token": upload,
        "a token's digest": hashlib.sha256(upload.encode()).hexdigest(),
        "a draft's address": draft,
        "an invitation": code,
        "any password's hash": "$2b$",
        "any private key": "PRIVATE KEY",
    }


def test_the_support_file_has_all_nodes_and_no_secret(lab):
    with with_helpers(lab, SECTIONS) as helpers:
        leader = lab.wait_formed()
        second, third = lab.backups(leader)
        api = Client(leader)
        secrets = (
            SECRETS | set_other_secrets(lab, leader) | {"a session": api.token, "an app's log": "printed-by-the-app"}
        )
        helpers[leader].add_line("app guestbook", secrets["an app's log"])
        # The history then has an old and a new secret.
        secrets["the new DNS token"] = "dns-9876543210-newer-token"
        output(leader, "config", "set", "dns.secret", "-", typed=secrets["the new DNS token"])
        assert run(leader, "alert", "test").returncode == 1, "its error might repeat the URL"
        third.stop()
        lab.wait_until(lambda: second.status().members[third.name] == "left", "it has left")

        done = run(second, "support", "support.zip")
        assert done.returncode == 0 and third.name in done.stderr, done
        assert run(second, "support", "support.zip").returncode == 1, "it replaces no file"
        download = api.request("GET", "/api/support")
        assert (download.status, download.headers["content-type"]) == (200, "application/zip")

        for data in (Path(second.directory, "support.zip").read_bytes(), download.body):
            with zipfile.ZipFile(io.BytesIO(data)) as archive:
                files = {
                    name.removeprefix("bramble-support/"): archive.read(name).decode() for name in archive.namelist()
                }
            for node in (leader, second):
                folder = f"nodes/{node.name}-{node.status().node_id[:8]}"
                assert json.loads(files[f"{folder}/status.json"])["node"]["name"] == node.name
                assert "DATABASE" in files[f"{folder}/settings.toml"] and " starts" in files[f"{folder}/log.txt"]
            assert (
                f"{third.name} isn't running" in files["README.txt"] and "dns.secret" in files["settings-history.json"]
            )
            assert json.loads(files["events.json"])["events"]["events"]
            found = [
                (kind, name)
                for kind, secret in secrets.items()
                for name, text in files.items()
                if secret in text or base64.b64encode(secret.encode()).decode().rstrip("=") in text
            ]
            assert not found
