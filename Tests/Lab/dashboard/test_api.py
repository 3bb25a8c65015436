"""The API as its description has it. New routes are covered without a change here."""

import json
import subprocess
import sys
from pathlib import Path

import pytest
from harness.alert_services import inline_table
from harness.api_client import call, result
from harness.cluster_settings import config
from harness.dashboard import PORT, set_password, tool
from harness.dashboard_access import scoped_token, sign_in
from harness.dashboard_deploy import machine
from harness.dashboard_uploads import succeeds, zipped
from lab import Lab
from node import PROJECT, Node

sys.path.append(f"{PROJECT}/Tests/Manual")
from blocks import block  # noqa: E402
from pc import Pc  # noqa: E402

# The stream never ends, and the check asks public name servers.
NOT_FUZZED = "^/api/(stream|outside-check)$"


@pytest.fixture
def lab():
    with Lab(1) as lab:
        lab.start()
        set_password(lab.wait_formed())
        sign_in(lab.nodes[0])
        yield lab


def test_the_link_to_a_backup_comes_only_from_an_admin_and_works_once():
    with Lab(1) as lab, machine(lab.nodes[0]) as pi:
        pi.start()
        set_password(lab.wait_formed())
        admin = sign_in(pi.node)
        result(call(lab, "POST", "/api/backup/key", admin))
        path = result(call(lab, "POST", "/api/backup/downloads", admin))["path"]
        assert call(lab, "GET", f"/api/backup/downloads/{'0' * 64}/file").status == 404
        assert call(lab, "GET", path).body.startswith(b"age-encryption.org")
        assert call(lab, "GET", path).status == 404


def unroutable_packets(node: Node) -> int:
    """How often a node has tried to reach an address outside the lab, which includes this machine's name servers."""
    names, values = (line.split() for line in Path(f"/proc/{node.pid}/net/snmp").read_text().splitlines()[:2])
    ipv6 = dict(line.split() for line in Path(f"/proc/{node.pid}/net/snmp6").read_text().splitlines())
    return int(values[names.index("OutNoRoutes")]) + int(ipv6["Ip6OutNoRoutes"])


def test_schemathesis_finds_no_server_error_and_no_undescribed_response(tmp_path):
    # A home that invites another one looks up its public address.
    internet = {"stun_servers": ["10.77.0.200"], "echo_servers": ["https://10.77.0.200"]}
    with Lab(1, {"internet": internet}) as lab, machine(node := lab.nodes[0]) as pi:
        pi.helper.failure = "the test goes on"
        pi.start()
        set_password(lab.wait_formed())
        sign_in(node)
        token = scoped_token(node, "admin")
        config(node, "set", "app.shop", '{ path = "/shop", port = 8000 }')
        # Nothing listens at the lab's client, so these fail at once.
        bucket = {"bucket": "my-site", "endpoint": "http://10.77.0.200", "key_id": "id", "secret": "secret"}
        config(node, "set", "source.blog", '{ repository = "git@10.77.0.200:blog.git", site = "blog.test" }')
        config(node, "set", "mirror.spare", inline_table(bucket))
        pi.storage.make_folder("/srv/backups")
        config(node, "set", "backup.folder", "/srv/backups")
        config(node, "set", "backup.to", "folder")
        result(call(lab, "POST", "/api/backup/key", token, address=node.address))
        succeeds(node, token, "POST", "/api/site/archive", zipped({"index.html": b"one"}))
        # 503 is the API's answer while something isn't available, such as another node.
        (tmp_path / "schemathesis.toml").write_text(
            f'headers = {{ Authorization = "Bearer {token}" }}\n'
            '[checks]\nnot_a_server_error.expected-statuses = ["2xx", "4xx", "503"]\n'
        )
        checks = "not_a_server_error,status_code_conformance,content_type_conformance,response_schema_conformance"
        command = [
            *("nsenter", f"--net=/run/netns/{lab.client}", "--", tool("schemathesis") / "bin/schemathesis", "run"),
            # Not the floating address, because one of the requests drains the node.
            *(f"http://{node.address}:{PORT}/api/openapi.json", "--checks", checks, "--exclude-path-regex", NOT_FUZZED),
            *("--phases", "coverage,fuzzing", "--max-examples", "20", "--seed", "1", "--request-timeout", "60"),
            *("--suppress-health-check", "all", "--no-color"),
        ]
        hooks = Path(__file__).with_name("schemathesis_hooks.py")
        environment = {"HOME": str(tmp_path), "PATH": "/usr/bin:/bin", "SCHEMATHESIS_HOOKS": str(hooks)}
        environment["PYTHONDONTWRITEBYTECODE"] = "1"
        before = unroutable_packets(node)
        # Not captured, so that the output is also there after a timeout.
        assert subprocess.run(command, cwd=tmp_path, env=environment, check=False).returncode == 0, node.describe()
        assert unroutable_packets(node) == before
        # The token has lasted, so the requests have reached the handlers.
        assert call(lab, "GET", "/api/status", token, address=node.address).status == 200


def test_the_manuals_examples_work(lab, tmp_path):
    pc = Pc(lab, tmp_path)
    pc.variables["TOKEN"] = scoped_token(lab.nodes[0], "read")
    assert json.loads(pc.paste(block("api.md", "/api/status")))["node"]["name"] == "n1"
    assert "event: status\ndata: {" in pc.try_to(block("api.md", "/api/stream").replace("curl", "curl -m 10"))[1]
