"""Sites and programs through the dashboard's API, and the commands that do the same."""

import hashlib
import json
import os
import socket
import subprocess
from pathlib import Path

import pytest
from harness.dashboard import PORT, set_password
from harness.dashboard_access import scoped_token, sign_in
from harness.dashboard_uploads import MARKUP, refusal, send, succeeds, unzipped, zipped
from harness.programs import ask
from harness.published_programs import cluster, publish
from namespace import socket_in


def listed(files: dict[str, bytes]) -> bytes:
    return "".join(f"{hashlib.sha256(content).hexdigest()}  ./{name}\n" for name, content in files.items()).encode()


@pytest.fixture
def admin(single):
    """A node, and a session of its admin."""
    single.start()
    node = single.wait_formed()
    set_password(node)
    return node, sign_in(node)


@pytest.mark.short
def test_a_site_is_published_in_three_steps_compared_and_downloaded(admin, tmp_path):
    node, token = admin
    first = {"index.html": b"one", "grüße/large.bin": os.urandom(1_000_000), "empty": b""}
    assert succeeds(node, token, "POST", "/api/site/archive", zipped(first))["outcome"]["number"] == 1
    second = first | {"index.html": b"two", MARKUP: b"new"}
    assert send(node, token, "POST", "/api/site/missing", listed(second)).body.decode() == f"./index.html\n./{MARKUP}\n"
    assert refusal(node, token, "POST", "/api/site/list", listed(second)) == (409, "files_missing")
    assert succeeds(node, token, "POST", "/api/site/files", zipped({"1": b"two", "2": b"new"})) == {"files": 2}
    assert succeeds(node, token, "POST", "/api/site/list", listed(second))["outcome"]["number"] == 2
    assert node.lab.http("/").body == b"two"

    changes = succeeds(node, token, "GET", "/api/site/releases/2/changes?since=1")
    assert changes["files"] == [{"path": MARKUP, "change": "added"}, {"path": "index.html", "change": "changed"}]
    assert unzipped(send(node, token, "GET", "/api/site/releases/1/zip").body) == first
    assert refusal(node, token, "GET", "/api/site/releases/3/zip") == (404, "not_found")
    command = ("releases", "download", "--release", "1", str(tmp_path / "1.zip"), "--socket", node.socket_path)
    assert node.run_command(*command).returncode == 0
    assert "1.zip" in node.run_command(*command).stderr, "a file isn't replaced"
    assert unzipped((tmp_path / "1.zip").read_bytes()) == first


def test_a_token_publishes_its_own_site_and_nothing_else(admin):
    node, session = admin
    token, site = scoped_token(node, "site:blog.test"), zipped({"index.html": b"blog"})
    for path in ("/api/site/archive", "/api/site/archive?site=shop.test", "/api/apps/guestbook/program"):
        assert refusal(node, token, "POST", path, site) == (403, "forbidden")
    assert refusal(node, token, "POST", "/api/site/archive?site=blog.test&draft=true", site) == (403, "forbidden")
    draft = succeeds(node, session, "POST", "/api/site/archive?site=blog.test&draft=true", site)["outcome"]
    release = f"/api/site/releases/{draft['release']}"
    assert succeeds(node, token, "GET", f"{release}/preview?site=blog.test")["url"] == draft["draft"]
    shown = node.run_command(
        "releases", "preview", draft["release"][:8], "--site", "blog.test", "--socket", node.socket_path
    )
    assert shown.stdout.strip() == draft["draft"]
    succeeds(node, token, "POST", f"{release}/publish?site=blog.test")
    node.lab.wait_until(lambda: node.lab.http("/", headers={"Host": "blog.test"}).body == b"blog", "the draft is live")
    succeeds(node, token, "POST", "/api/site/archive?site=blog.test", zipped({"index.html": b"blog 2"}))
    releases = succeeds(node, token, "GET", "/api/site/releases?site=blog.test")["releases"]
    assert [entry["origin"] for entry in releases] == [
        "upload with the token site:blog.test",
        "upload in the dashboard",
    ]
    for method, path in [
        ("GET", f"{release}/zip?site=blog.test"),
        ("DELETE", "/api/sites/blog.test"),
        ("GET", "/api/status"),
    ]:
        assert refusal(node, token, method, path) == (403, "forbidden")
    succeeds(node, session, "DELETE", "/api/sites/blog.test")
    node.lab.wait_until(lambda: node.lab.http("/", headers={"Host": "blog.test"}).body != b"blog", "the site is gone")


def test_bad_uploads_leave_the_site_and_free_their_slots(admin):
    node, token = admin
    lab, site = node.lab, zipped({"index.html": b"new", "large": os.urandom(3_000_000)})
    before = lab.http("/").body
    assert refusal(node, token, "POST", "/api/site/archive", b"no archive" * 1_000_000) == (422, "invalid_upload")
    assert refusal(node, token, "POST", "/api/site/archive", site[:-30]) == (422, "invalid_upload")
    assert refusal(node, token, "POST", "/api/site/missing", b"no list\n") == (422, "invalid_upload")
    assert refusal(node, token, "POST", "/api/site/archive", zipped({"a.html": b""})) == (409, "looks_incomplete")
    # More clients than there are slots leave after a whole archive, but before the end of their request.
    head = f"POST /api/site/archive HTTP/1.1\r\nHost: {node.address}\r\nAuthorization: Bearer {token}\r\n"
    for _ in range(6):
        with socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM) as connection:
            connection.connect((node.address, PORT))
            connection.sendall(f"{head}Content-Length: 9999\r\n\r\n".encode() + zipped({"index.html": b"cut off"}))
    lab.wait_until(
        lambda: send(node, token, "POST", "/api/site/missing", listed({"a": b"a"})).status == 200, "a slot is free"
    )
    assert lab.http("/").body == before
    assert node.run_command("config", "set", "http.max_upload", "2KB", "--socket", node.socket_path).returncode == 0
    assert refusal(node, token, "POST", "/api/site/archive", site[:5000]) == (413, "too_large")


def test_a_token_publishes_its_own_app_as_the_command_does(single, program):
    def packed(folder: str) -> bytes:
        return subprocess.run(["tar", "cz", "-C", folder, "."], capture_output=True, check=True).stdout

    with cluster(single) as node:
        token, folder = scoped_token(node, "app:guestbook"), program("one")
        path = "/api/apps/guestbook/program"
        answer = send(node, token, "POST", path, zipped({"main.py": b""}))
        assert answer.status == 422 and "no program called run" in json.loads(answer.body)["error"]["message"]
        assert refusal(node, token, "POST", path, zipped({"../run": b""})) == (422, "invalid_upload")
        Path(folder, "run").chmod(0o6755)
        release = succeeds(node, token, "POST", path, packed(folder))["outcome"]["release"]
        single.wait_until(lambda: single.http("/guestbook/").status == 200, "it runs")
        current = Path(node.data_path, "apps/guestbook/current")
        assert (current / "run").stat().st_mode & 0o7777 == 0o755
        assert (current / "link").is_symlink() and (current / ".hidden").exists()
        Path(folder, "run").chmod(0o755)
        assert release[:8] in publish(node, folder).stdout, "the same files give the same release"

        assert "warnings" not in succeeds(node, token, "POST", path, packed(program("two")))
        single.wait_until(lambda: b'"two"' in single.http("/guestbook/").body, "the second one runs")
        succeeds(node, token, "POST", "/api/apps/guestbook/releases/1/publish")
        single.wait_until(lambda: b'"one"' in single.http("/guestbook/").body, "the first one runs")
        assert succeeds(node, token, "GET", "/api/apps/guestbook")["release"] == release[:8]
        for method, other in [
            ("POST", "/api/apps/shop/program"),
            ("POST", "/api/site/archive"),
            ("DELETE", path),
            ("POST", "/api/apps/guestbook/drain"),
            ("GET", "/api/logs?app=guestbook"),
        ]:
            assert refusal(node, token, method, other) == (403, "forbidden")
        assert ask(single)["app"] == "one"
