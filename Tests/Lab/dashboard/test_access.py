"""Passwords, sessions and the scopes of tokens, on real nodes."""

import io
import json
import os
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from harness.cluster_settings import config
from harness.commands import ask
from harness.dashboard import PASSWORD, PORT, READ_ONLY_PASSWORD, expect, open_dashboard, set_password
from harness.dashboard_access import call, role, scoped_token, sign_in, try_password
from harness.linked_sites import linked, tokens
from harness.pairing import fingerprints
from harness.uploads import curl, new_token, pack
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block  # noqa: E402

BLOG = "blog.example.org"


@pytest.mark.short
def test_a_password_opens_a_session_that_can_be_signed_out(single):
    node = single.nodes[0]
    node.start()
    assert try_password(node, PASSWORD) == 409
    set_password(node)
    token = sign_in(node)
    assert (try_password(node, "another password"), role(node, ""), role(node, token)) == (401, 401, "admin")
    assert call(node, "DELETE", "/api/session", token)[0] == 200
    assert role(node, token) == 401


def test_a_session_outlasts_its_node_restarts_and_a_new_key_until_it_is_ended(formed):
    lab, _ = formed
    first, second, third = lab.nodes
    set_password(first)
    assert third.stop() == 0
    kept, ended = sign_in(first), sign_in(first)
    for node in (first, second):
        node.kill()
    third.start()
    assert role(third, kept) == "admin", "it was off at the sign-in, and has nobody to ask"

    lab.start(first, second)
    lab.wait_formed()
    before = fingerprints(lab)
    assert ask(first, "key", "rotate").returncode == 0
    lab.wait_until(lambda: ask(first, "key", "drop").returncode == 0, "the old key is dropped")
    assert fingerprints(lab).isdisjoint(before)
    assert third.stop() == 0
    assert call(second, "DELETE", "/api/session", ended)[0] == 200
    third.start()
    assert [(role(node, ended), role(node, kept)) for node in lab.nodes] == [(401, "admin")] * 3

    assert third.stop() == 0
    change = {"current_password": "not the old one", "password": "a brand new one"}
    assert call(first, "PUT", "/api/passwords/admin", kept, change)[0] == 403
    status, session = call(first, "PUT", "/api/passwords/admin", kept, change | {"current_password": PASSWORD})
    assert status == 200
    third.start()
    assert try_password(third, PASSWORD) == 401, "a node that was off hears of the change first"
    assert [(role(node, kept), role(node, session["token"])) for node in lab.nodes] == [(401, "admin")] * 3


def test_passwords_are_no_settings_and_requests_write_nothing(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()
    set_password(node, "the older one")
    config(node, "set", "site.listings", "true")
    set_password(node)
    set_password(node, READ_ONLY_PASSWORD, "--read-only")
    config(node, "undo")
    assert (try_password(node, "the older one"), try_password(node, PASSWORD)) == (401, 200)
    token = sign_in(node)
    shown = [config(node, "show"), config(node, "history"), json.dumps(node.status().report), node.log(),
             json.dumps(call(node, "GET", "/api/events", token)[1])]
    support = single.http("/api/support", node.address, "GET", {"Authorization": f"Bearer {token}"}, PORT, 120)
    with zipfile.ZipFile(io.BytesIO(support.body)) as archive:
        shown += [archive.read(name).decode() for name in archive.namelist()]
    assert not [secret for secret in ("$2b$", PASSWORD, READ_ONLY_PASSWORD, token) if secret in "".join(shown)]

    records = Path(node.data_path) / "shared"

    def writes_nothing() -> bool:
        before = records.stat().st_mtime_ns
        return {role(node, token) for _ in range(50)} == {"admin"} and records.stat().st_mtime_ns == before

    single.wait_until(writes_nothing, "fifty requests change no record")
    assert records.stat().st_mode & 0o077 == 0


def test_a_client_that_mistypes_waits_and_the_owner_elsewhere_does_not(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()
    set_password(node)
    token = sign_in(node)
    single.wait_until(lambda: try_password(node, "mistyped again") == 429, "it has to wait")
    headers, body = {"Content-Type": "application/json"}, json.dumps({"password": PASSWORD}).encode()
    assert role(node, token) == "admin"
    assert single.http("/api/session", node.address6, "POST", headers, PORT, 60, body).status == 200
    set_password(node)
    assert try_password(node, PASSWORD) == 200


@pytest.mark.short
def test_each_scope_has_its_rights_and_no_more(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()
    set_password(node)
    set_password(node, READ_ONLY_PASSWORD, "--read-only")
    admin = sign_in(node)
    holders = {scope: scoped_token(node, scope) for scope in ("site", f"site:{BLOG}", "app:book", "admin")}
    holders["read"] = call(node, "POST", "/api/tokens", admin, {"name": "read", "scope": "read"})[1]["token"]
    holders["sites"] = new_token(node, "sites")
    listed = json.loads(ask(node, "token", "list", "--json").stdout)
    assert {token["name"]: token["scope"] for token in listed} == {scope: scope for scope in holders}
    assert call(node, "GET", "/api/tokens", admin)[1]["tokens"] == listed
    holders |= {"admin session": admin, "read session": sign_in(node, READ_ONLY_PASSWORD)}
    pack(single, "uploaded")

    def allowed(request) -> set[str]:
        statuses = {name: request(token)[0] for name, token in holders.items()}
        assert set(statuses.values()) <= {200, 401, 403}, statuses
        return {name for name, status in statuses.items() if status == 200}

    def upload(token: str, query: str) -> tuple:
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/octet-stream"}
        archive = Path(single.directory, "site.zip").read_bytes()
        return single.http(f"/api/site/archive{query}", node.address, "POST", headers, PORT, 120, archive)

    admins = {"admin", "admin session"}
    site, blog = {"site"}, {f"site:{BLOG}"}
    assert allowed(lambda token: curl(single, node, token, "-T", "site.zip")) == {"sites"} | site
    assert allowed(lambda token: curl(single, node, token, "-T", "site.zip", place=f"s/{BLOG}")) == {"sites"} | blog
    assert allowed(lambda token: upload(token, "")) == admins | site
    assert allowed(lambda token: upload(token, f"?site={BLOG}")) == admins | blog
    assert allowed(lambda token: call(node, "GET", "/api/status", token)) == admins | {"read", "read session"}
    assert allowed(lambda token: call(node, "GET", "/api/tokens", token)) == admins
    apps = {name for name, token in holders.items() if call(node, "GET", "/api/apps/book", token)[0] != 403}
    assert apps == admins | {"app:book"} and call(node, "GET", "/api/apps/other", holders["app:book"])[0] == 403
    assert call(node, "POST", "/api/tokens", admin, {"name": "x", "scope": "site:book.bramble-app"})[0] == 400
    assert call(node, "DELETE", "/api/tokens/read", admin)[0] == 200
    assert role(node, holders["read"]) == 401


def test_only_root_makes_an_admin(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()
    for path in (single.directory, node.directory, node.socket_path):
        os.chmod(path, 0o777)
    user = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups")

    def run(*words: str) -> subprocess.CompletedProcess:
        command = node.command(*words, "--socket", node.socket_path, through=user)
        return subprocess.run(command, input=PASSWORD, capture_output=True, text=True, timeout=60, check=False)

    for words in (("password", "--admin"), ("token", "new", "--name", "x", "--scope", "admin")):
        assert "Use sudo" in run(*words).stderr
    assert run("password", "--read-only").returncode == 0
    assert role(node, sign_in(node)) == "read"


def test_only_tokens_that_publish_cross_to_another_home(internet):
    home, parents = linked(internet)
    here, there = home.nodes[0], parents.nodes[0]
    done = subprocess.run(here.command("password", "--admin", "--socket", here.socket_path), input=PASSWORD, text=True,
                          capture_output=True, timeout=60, check=False)
    assert done.returncode == 0, done.stderr
    for scope in ("admin", "read", "app:book", f"site:{BLOG}"):
        scoped_token(here, scope)
    internet.wait_until(lambda: BLOG in tokens(parents) and "book" in tokens(parents), "the tokens have crossed")
    assert [token["scope"] for token in json.loads(tokens(parents))] == ["app:book", f"site:{BLOG}"]
    assert b"$2b$" not in (Path(there.data_path) / "shared").read_bytes()
    parents.bramble("token", "revoke", "app:book")
    internet.wait_until(lambda: "book" not in tokens(home), "it is revoked in both homes")


def test_the_commands_in_the_manual(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()

    def run(commands: str, typed: str = "") -> str:
        script = f'sudo() {{ shift; {" ".join(node.command())} "$@" --socket {node.socket_path}; }}\n{commands}'
        return subprocess.run(["bash", "-ec", script], input=typed, capture_output=True, text=True, timeout=60,
                              check=True).stdout

    run(block("reset-the-password.md", "password --admin"), PASSWORD)
    assert role(node, sign_in(node)) == "admin"
    token = run(block("access.md", "token new")).strip()
    pack(single, "uploaded")
    assert curl(single, node, token, "-T", "site.zip", place=f"s/{BLOG}")[0] == 200


def test_the_passwords_are_changed_in_the_browser(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()
    with open_dashboard(single) as dashboard:
        dashboard.go("settings/passwords")
        dashboard.check("passwords")
        dashboard.button("Change password").click()
        dashboard.dialog.get_by_label("Current password").fill("not the old one")
        for label in ("New password", "New password again"):
            dashboard.dialog.get_by_label(label, exact=True).fill("a brand new one")
        dashboard.button("Change password").click()
        expect(dashboard.dialog).to_contain_text("The current password is wrong")
        dashboard.check("passwords-dialog")
        dashboard.dialog.get_by_label("Current password").fill(PASSWORD)
        dashboard.button("Change password").click()
        expect(dashboard.toasts).to_contain_text("The admin password is changed")
        assert (try_password(node, PASSWORD), try_password(node, "a brand new one")) == (401, 200)

        dashboard.button("Set a password").click()
        dashboard.dialog.get_by_label("New password", exact=True).fill(READ_ONLY_PASSWORD)
        dashboard.dialog.get_by_label("New password again").fill("something else")
        dashboard.button("Set password").click()
        expect(dashboard.dialog).to_contain_text("The two passwords are different")
        dashboard.dialog.get_by_label("New password again").fill(READ_ONLY_PASSWORD)
        dashboard.button("Set password").click()
        expect(dashboard.dialog).to_have_count(0)
        assert try_password(node, READ_ONLY_PASSWORD) == 200
        dashboard.button("Replace").click()
        for label in ("New password", "New password again"):
            dashboard.dialog.get_by_label(label, exact=True).fill("only for looking")
        dashboard.button("Set password").click()
        expect(dashboard.dialog).to_have_count(0)
        reader = sign_in(node, "only for looking")
        dashboard.button("Remove").click()
        dashboard.button("Remove").click()
        expect(dashboard.main).to_contain_text("Not set")
        assert role(node, reader) == 401
