"""What the owner does with a folder that follows its app: the real etcd and btrfs, and an app with SQLite."""

import base64
import json
import time
from pathlib import Path
from urllib.parse import urlencode

import pytest
from containers import WHOAMI
from databases import data_site
from folders import PROGRAM, Book
from harness.dashboard import expect, open_dashboard

JSON = "application/json"
GITEA_SETUP = {
    "db_type": "sqlite3",
    "db_path": "/var/lib/gitea/data/gitea.db",
    "app_name": "Notes",
    "repo_root_path": "/var/lib/gitea/repositories",
    "log_root_path": "/var/lib/gitea/log",
    "run_user": "git",
    "domain": "localhost",
    "http_port": "3000",
    "app_url": "http://localhost:3000/",
    "admin_name": "owner",
    "admin_email": "owner@example.org",
    "admin_passwd": "a-long-password",
    "admin_confirm_passwd": "a-long-password",
}


def codes(site):
    return {item["code"] for item in site.first.status().report.get("conditions", [])}


@pytest.mark.short
@pytest.mark.longest(600)
def test_a_folder_has_a_limit_and_a_history_and_only_a_command_deletes_it(deb):
    with data_site(1, deb) as site:
        site.add("book", port=8000, data="follow", data_size="900MB")
        site.wait_for_condition("folder_down", "lack the database engines")
        site.add_engines()
        site.wait_for_condition("folder_down", "more than the card has")
        book = Book(site).add()
        assert site.engine_process(site.first) == "0", "PostgreSQL doesn't run for a folder"
        book.run("echo first >note")
        book.wait_saved()
        before = book.versions("snapshot")[0]["id"]

        assert "Disk quota exceeded" in book.run("echo second >note; head -c 80M /dev/urandom >large")
        site.wait_for_condition("folder_full", "data_size")
        site.bramble("config", "set", "app.book.data_size", "200MB")
        site.rack.wait_until(lambda: book.run("head -c 150M /dev/urandom >large && echo ok") == "ok", "it has room")
        book.run("rm large")

        assert "no Pi that is on has this version" in site.refusal("folder", "restore", "book", "00000000")
        book.wait_saved()
        book.run("echo third >note")
        before = next(it["id"] for it in book.versions("snapshot") if it["id"] != before)
        site.bramble("folder", "restore", "book", before)
        assert book.run("cat note") == "second"
        site.wait_for_condition("folder_kept", "bramble folder list book")
        (kept,) = book.versions("kept")
        assert book.download(kept["id"])["note"] == b"third\n"
        site.bramble("folder", "restore", "book", kept["id"])
        assert book.run("echo more >>note; cat note") == "third\nmore"
        site.bramble("folder", "delete", "book", kept["id"], "--yes")
        site.rack.wait_until(lambda: kept not in book.versions("kept"), "it is gone")

        started = book.post("true")["started"]
        site.first.systemctl("restart", "bramble")
        assert site.rack.wait_until(lambda: book.post("true"), "it answers")["started"] == started

        assert "still follows" in site.refusal("folder", "delete", "book", "--yes")
        assert "folder delete" in site.refusal("app", "remove", "book", "--delete-state", "--yes")
        site.bramble("config", "unset", "app.book.data")
        site.wait_for_condition("folder_unused", "book")
        site.rack.wait_until(lambda: book.run("ls") == "book.db", "it has the Pi's own folder")
        site.rack.wait_until(lambda: site.engine_process(site.first, "etcd") == "0", "etcd stops")
        site.bramble("config", "undo")
        site.rack.wait_until(lambda: book.run("cat note") == "third\nmore", "it has its folder again", 120)

        book.run("echo last >note; sync note")
        site.bramble("config", "unset", "app.book")
        site.wait_for_condition("folder_unused", "book")
        site.cut_power(site.first)
        site.power_on(site.first)
        site.wait_for_condition("folder_unused", "book")
        assert book.download()["note"] == b"last\n"
        site.bramble("folder", "delete", "book", "--yes")
        assert site.first.run("sh", "-c", "ls /var/lib/bramble-data/folders/*.btrfs").returncode != 0
        assert Book(site).add().run("ls") == "book.db"


@pytest.mark.longest(900)
def test_planned_moves_and_updates_lose_no_request_and_no_row(deb):
    with data_site(3, deb) as site:
        site.add_engines()
        book = Book(site).add(data_interval="60min", start_timeout="20s")
        owner = book.wait_copies()
        assert [book.run("hostname", machine) for machine in site.machines] == [owner.name] * 3
        assert not {code for code in codes(site) if code.startswith(("app", "folder"))}
        with book.writing() as writer:
            for leave, back in (
                (("drain", "{}"), ("resume", "{}")),
                (("drain", "--app", "book", "{}"), ("resume", "--app", "book", "{}")),
            ):
                start = time.time()
                # A node waits for itself in another way than for others.
                site.first = owner
                site.bramble(*(word.format(owner.name) for word in leave))
                assert not book.runs_on(owner) or "--app" in leave
                site.rack.wait_until(lambda was=owner: book.run("hostname") != was.name, "it has moved")
                site.bramble(*(word.format(owner.name) for word in back))
                owner = book.wait_copies()
                print(f"{' '.join(leave)}: no writes for {writer.longest_pause(start):.1f} s")

            owner.systemctl("restart", "bramble")
            assert book.wait_copies() is not owner
            site.bramble("app", "publish", "book", book.program(PROGRAM + "# 2\n"))
            writer.wait_for_writes()
        assert writer.failures == []
        assert book.rows() == set(writer.confirmed)
        assert not book.versions("kept")
        assert "folder_lost" not in codes(site)

        # Each node has taken snapshots under the old limit by now.
        site.bramble("config", "set", "app.book.data_size", "200MB")
        site.rack.wait_until(lambda: book.run("head -c 90M /dev/urandom >large && echo ok") == "ok", "it has room")
        site.bramble("config", "set", "app.book.data_interval", "5s")
        book.wait_saved()
        site.bramble("config", "set", "app.book.data_interval", "60min")

        assert "stays as it was" in site.refusal("app", "publish", "book", book.program("#!/bin/sh\nexit 1\n"))
        owner = book.wait_copies()
        site.first = next(machine for machine in site.machines if machine is not owner)
        book.post("100000")
        owner.run("systemctl", "poweroff")
        site.rack.wait_until(lambda: not owner.running, "it is off", 120)
        assert book.run("tail -n 1 /var/lib/bramble/apps/book/current/run") == "# 2"
        assert 100000 in book.rows()


@pytest.mark.longest(900)
def test_the_dashboard_switches_an_app_with_a_volume_over_and_keeps_the_other_folders(deb):
    with data_site(2, deb) as site, open_dashboard(site.rack) as dashboard:
        site.registry.push("whoami", WHOAMI)
        site.add_engines()
        site.add("shop", image="traefik/whoami", volumes=["/data"], data_size="64MB")
        site.wait_live("shop")
        first, second = site.machines
        for machine in site.machines:
            site.inside("shop", f"echo {machine.name} >/data/note; chown 70:71 /data/note", machine)

        page, shop = dashboard.page, Book(site, "shop")
        dashboard.go("apps/shop")
        page.get_by_role("button", name="Let the data follow").click()
        expect(page.get_by_role("dialog")).to_contain_text("can lose")
        page.get_by_role("dialog").get_by_role("button", name="Let it follow").click()
        site.wait_for_condition("folder_choice", "bramble folder choose shop")
        assert site.inside("shop", "cat /data/note", first) == first.name, "it runs on until then"
        page.get_by_role("row").filter(has_text=second.name).get_by_role("button", name="Use this one").first.click()
        page.get_by_role("dialog").get_by_role("button", name="Use it").click()
        expect(page.get_by_text("Runs the app")).to_be_visible(timeout=60_000)
        site.rack.wait_until(lambda: site.inside("shop", "cat /data/note", first) == second.name, "all lead to it")

        site.bramble("drain", second.name)
        assert site.inside("shop", "cat /data/note; stat -c %u:%g /data/note", second) == f"{second.name}\n70:71"
        assert not shop.runs_on(second)
        site.bramble("resume", second.name)
        row = page.get_by_role("row").filter(has_text=f"Own folder of {first.name}")
        with page.expect_download() as download:
            row.get_by_role("button", name="Download").click()
        assert f"{first.name}\n".encode() in Path(download.value.path()).read_bytes()
        row.get_by_role("button", name="Go back").click()
        page.get_by_role("dialog").get_by_role("button", name="Go back").click()
        site.rack.wait_until(lambda: site.inside("shop", "cat /data/note") == first.name, "it has that folder", 60)


@pytest.mark.longest(900)
def test_a_backup_comes_back_on_a_blank_node_and_another_home_passes_requests_on(deb):
    with data_site(2, deb) as site:
        site.add_engines()
        book = Book(site).add(data_interval="60min")
        owner = book.wait_copies()
        site.first = next(machine for machine in site.machines if machine is not owner)
        book.post("1")
        site.first.run("sh", "-ec", "bramble backup key >/root/key; bramble backup create /root/backup", check=True)
        restore = ("restore", "/root/backup", "--key-file", "/root/key", "--yes")
        book.post("2")
        assert "leaves the folder of book alone" in site.bramble(*restore)
        assert "The folder of book is restored" in site.bramble(*restore, "--app-state")
        book.post("3")
        assert book.rows() == {1, 3}
        assert book.kept_rows() == {1, 2}

        parents = site.add_home()
        invitation = site.first.run("bramble", "home", "invite", "parents", "--address", site.first.address, "--json")
        parents.bramble("home", "join", json.loads(invitation.stdout)["code"], "--yes")
        site.rack.wait_until(lambda: Book(parents).status().get("home") == "home", "it is claimed", 60)
        site.rack.wait_until(lambda: Book(parents).run("hostname") == owner.name, "it is passed on", 60)
        assert parents.engine_process(parents.first, "etcd") == "0"

        files = {name: Path(site.first.path(f"/root/{name}")).read_bytes() for name in ("backup", "key")}
        site.cut_power(*site.machines, parents.first)
        blank = site.add_home()
        for name, content in files.items():
            Path(blank.first.path(f"/root/{name}")).write_bytes(content)
        assert "The folder of book is restored" in blank.bramble(*restore)
        Book(blank).wait_copies()
        assert Book(blank).rows() == {1}


@pytest.mark.longest(1200)
def test_gitea_keeps_its_repositories_through_a_drain_and_a_power_cut(deb):
    with data_site(3, deb, card="4G") as site:
        site.registry.push("gitea", "docker.io/gitea/gitea:1-rootless")
        site.add_engines()
        settings = {"image": "gitea/gitea:1-rootless", "port": 3000}
        site.add("git", data="follow", **settings)
        git = Book(site, "git")

        def post(path, body, **headers):
            return site.rack.http(f"/git{path}", method="POST", body=body.encode(), timeout=120, headers=headers)

        def api(path, **fields):
            login = "Basic " + base64.b64encode(b"owner:a-long-password").decode()
            answer = post(f"/api/v1{path}", json.dumps(fields), **{"Content-Type": JSON, "Authorization": login})
            assert answer.status == 201, answer

        def owner():
            states = {copy["state"]: copy["name"] for copy in git.status().get("copies", [])}
            return next((it for it in site.machines if it.name == states.get("owner") and len(states) == 2), None)

        site.rack.wait_until(lambda: site.rack.http("/git/", timeout=120).status == 200, "Gitea answers", 400)
        post("/", urlencode(GITEA_SETUP), **{"Content-Type": "application/x-www-form-urlencoded"})
        site.rack.wait_until(lambda: b"version" in site.rack.http("/git/api/v1/version").body, "it is installed", 120)
        api("/user/repos", name="notes", auto_init=True)

        site.rack.wait_until(lambda: [it["state"] for it in git.status()["copies"]].count("current") == 2, "all", 400)
        first = owner()
        site.bramble("drain", first.name)
        api("/repos/owner/notes/contents/moved.txt", content=base64.b64encode(b"moved").decode())
        site.bramble("resume", first.name)
        api("/repos/owner/notes/issues", title="Pull the plug")
        since = time.time()

        def is_saved():
            api("/repos/owner/notes/issues/1/comments", body="Not yet")
            return min(copy["time"] for copy in git.status()["copies"]) > since

        site.rack.wait_until(is_saved, "the others have a snapshot", 180)
        second = site.rack.wait_until(owner, "it has moved")
        assert second is not first
        site.cut_power(second)
        issue = "/git/api/v1/repos/owner/notes/issues/1"
        site.rack.wait_until(lambda: b"Pull the plug" in site.rack.http(issue, timeout=60).body, "it goes on", 180)
        assert site.get("/git/api/v1/repos/owner/notes/raw/moved.txt") == "moved"
