"""The recovery key, and who may make, download, redirect or restore a backup."""

import json
import subprocess
import sys

import pytest
from backups.creating import SITE, create, files_in, key_file, publish, succeeds, unpack
from backups.restoring import page
from harness.api_client import call, error_code, result
from harness.cluster_settings import values
from harness.commands import MEMBER, at_terminal, command
from harness.dashboard import READ_ONLY_PASSWORD, set_password
from harness.dashboard_access import edits, scoped_token, sign_in
from node import Node

PUBLISH_SUFFIX = ".publish"
# Sends a line to a socket, with the descriptor of its standard input, and prints the answer.
UPLOAD = """
import socket, sys
wire = socket.socket(socket.AF_UNIX)
wire.connect(sys.argv[1])
socket.send_fds(wire, [sys.argv[2].encode() + b"\\n"], [0])
print(wire.makefile().readline())
"""


@pytest.fixture
def node(single):
    single.start()
    return single.wait_formed()


def test_the_key_is_the_same_on_all_nodes_and_a_new_one_needs_a_new_confirmation(formed, tmp_path):
    lab, first = formed
    second = lab.backups(first)[0]

    def shown(node: Node) -> dict:
        return json.loads(succeeds(node, "backup", "key", "--json"))

    assert "no recovery key" in command(first, "backup", "key", "--saved").stderr
    old = shown(first)
    assert shown(second) == old and not old["saved"]
    assert "--saved" in create(second, tmp_path / "old")["warnings"][0]
    key = key_file(second, tmp_path)
    assert shown(first) == old | {"saved": True}

    assert "--yes" in command(first, "backup", "key", "--new").stderr
    assert at_terminal(first, "backup", "key", "--new", typed="n\n")[0] == 1
    assert shown(first)["key"] == old["key"]
    succeeds(first, "backup", "key", "--new", "--yes")
    command(first, "config", "undo")
    new = shown(second)
    assert new["key"] != old["key"] and not new["saved"]
    assert create(first, tmp_path / "new")["key_fingerprint"] == new["fingerprint"]
    unpack(tmp_path / "old", key)
    assert subprocess.run(["age", "-d", "-i", key, tmp_path / "new"], capture_output=True, check=False).returncode == 1

    visible = [succeeds(first, *words.split()) for words in ("config show", "config history", "events")]
    visible += [json.dumps(first.status().report), *(node.log() for node in lab.nodes)]
    assert not any("AGE-SECRET-KEY" in text for text in visible)
    assert f"replaced the key {old['fingerprint']}" in " ".join(visible[2].split())


def test_only_root_gets_a_backup_restores_one_or_changes_where_they_go(node, tmp_path):
    key = key_file(node, tmp_path)
    publish(node, tmp_path / "old", {"index.html": b"old"})
    create(node, tmp_path / "backup")
    publish(node, tmp_path / "new", {"index.html": b"new"})
    succeeds(node, "config", "set", "backup.secret", "hush-hush")
    (tmp_path / "settings.toml").write_text('[backup]\nto = "stick"\n')
    before = values(node), succeeds(node, "backup", "key", "--json")

    def as_member(words: str) -> subprocess.CompletedProcess:
        arguments = node.command(*words.split(), "--socket", node.socket_path, through=MEMBER)
        return subprocess.run(arguments, capture_output=True, text=True, check=False, cwd=tmp_path, timeout=120)

    for words in (
        *(f"backup {rest}" for rest in ("key", "key --saved", "key --new --yes", "create -", "create copy")),
        *(f"backup {rest}" for rest in ("now", "list")),
        *(f"restore {rest}" for rest in ("backup --yes", "backup --dry-run", "--from stick --yes")),
        *(f"restore {rest}" for rest in ("status", "confirm", "cancel", "assign n1=drop")),
        *(f"config {rest}" for rest in ("set backup.to stick", "unset backup.secret", "undo")),
        "config apply settings.toml",
    ):
        done = as_member(words)
        assert done.returncode == 1 and "root" in done.stderr and "Use sudo" in done.stderr, done
        assert not done.stdout or words.startswith("config"), done
    # The command asks first, so only another client gets as far as the upload.
    with open(tmp_path / "backup", "rb") as file:
        line = json.dumps({"restore_key": key.read_text().split()[-1]})
        arguments = [*MEMBER, sys.executable, "-c", UPLOAD, node.socket_path + PUBLISH_SUFFIX, line]
        assert b"only root may restore" in subprocess.check_output(arguments, stdin=file, timeout=120)

    assert "hush-hush" not in as_member("config show").stdout + as_member("config get backup.secret").stdout
    assert (values(node), succeeds(node, "backup", "key", "--json")) == before
    assert page(node) == b"new" and not list(tmp_path.glob("*copy*"))
    assert as_member("config set site.listings true").returncode == 0


@pytest.mark.short
def test_only_an_admin_token_does_so_through_the_api(node, tmp_path):
    key_file(node, tmp_path)
    set_password(node)
    set_password(node, READ_ONLY_PASSWORD, "--read-only")
    tokens = [sign_in(node, READ_ONLY_PASSWORD)]
    tokens += [scoped_token(node, scope) for scope in ("read", "sites", "site:blog.test", "app:guestbook")]
    before = values(node), succeeds(node, "backup", "key", "--json")
    edit = edits({"backup.to": "stick"})
    routes = {
        "GET": "backup/file backup/downloads/1 backups restore-confirmation",
        "POST": "backup/key backup/key/saved backup/key/new backup/downloads backups backups/bramble-a.tar.age/restore "
        "restore restore/1/preview restore/1/apply restore-confirmation restore-state",
        "DELETE": "restore/1 restore-confirmation",
        "PATCH": "settings",
    }
    for method, paths in routes.items():
        for path in paths.split():
            body = {"POST": {}, "PATCH": edit}.get(method)
            statuses = [call(node.lab, method, f"/api/{path}", token, body).status for token in (None, *tokens)]
            assert statuses == [401] + [403] * len(tokens), (method, path)
    assert (values(node), succeeds(node, "backup", "key", "--json")) == before
    result(call(node.lab, "PATCH", "/api/settings", scoped_token(node, "admin"), edit))
    assert "backup.to" in values(node)


def test_a_browser_gets_a_link_that_works_once_and_then_the_result(node, tmp_path):
    lab = node.lab
    set_password(node)
    set_password(node, READ_ONLY_PASSWORD, "--read-only")
    admin, reader = sign_in(node), sign_in(node, READ_ONLY_PASSWORD)
    assert result(call(lab, "GET", "/api/backup/key", reader)) == {"saved": False}
    assert error_code(call(lab, "POST", "/api/backup/downloads", admin)) == "refused"
    shown = result(call(lab, "POST", "/api/backup/key", admin))
    assert error_code(call(lab, "POST", "/api/backup/key/saved", admin, {"fingerprint": "00000000"})) == "refused"
    saved = result(call(lab, "POST", "/api/backup/key/saved", admin, {"fingerprint": shown["fingerprint"]}))
    assert saved == result(call(lab, "GET", "/api/backup/key", reader))
    assert saved == {"fingerprint": shown["fingerprint"], "saved": True}
    key = tmp_path / "key"
    key.write_text(shown["file_text"])
    publish(node, tmp_path / "site", SITE)

    download = result(call(lab, "POST", "/api/backup/downloads", admin))
    by_link, by_token = call(lab, "GET", download["path"]), call(lab, "GET", "/api/backup/file", admin)
    assert download["file_name"] in by_link.headers["content-disposition"]
    assert by_link.headers["cache-control"] == "no-store"
    for name, answer in (("link", by_link), ("token", by_token)):
        (tmp_path / name).write_bytes(answer.body)
        assert files_in(unpack(tmp_path / name, key) / "site") == SITE
    assert error_code(call(lab, "GET", download["path"])) == "not_found"
    done = result(call(lab, "GET", f"/api/backup/downloads/{download['id']}", admin))
    assert (done["state"], done["bytes"], done["backup"]["missing"]) == ("done", len(by_link.body), [])
