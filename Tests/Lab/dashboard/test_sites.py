"""The Sites page in a real browser, over plain HTTP."""

import os
import re
import subprocess
import tarfile
from urllib.parse import quote

from harness.cluster_settings import config
from harness.dashboard import Dashboard, expect, open_dashboard
from harness.dashboard_uploads import MARKUP, choose, confirm, drop, make_folder, unzipped, zipped
from large_site import memory

# Around the sizes at which SHA-256 needs another block, and one that is hashed as a stream.
SITE = {f"sizes/{size}.bin": os.urandom(size) for size in (0, 55, 56, 63, 64, 65, 119, 120, 3_000_001)} | {
    "index.html": b"one",
    f"{MARKUP}.html": b"markup",
    "grüße/" + "long" * 40 + ".html": b"long",
}


def opened(dashboard: Dashboard, link: str) -> str:
    """The text of the tab that a link opens."""
    with dashboard.page.context.expect_page() as tab:
        dashboard.page.get_by_role("link", name=link).click()
    with tab.value as page:
        page.wait_for_load_state()
        return page.inner_text("body")


def test_sites_are_published_compared_and_rolled_back_while_the_leader_is_unplugged(formed, tmp_path):
    lab, leader = formed
    with open_dashboard(lab) as dashboard:
        page, box = dashboard.page, dashboard.page.locator(".upload")
        dashboard.go("sites")
        assert page.evaluate("crypto.subtle") is None
        odd = {"back\\slash\nline.txt": b"odd"}
        drop(dashboard, make_folder(tmp_path / MARKUP, SITE | odd | {".git/config": b"secret"}))
        dashboard.button("Replace the site").click()
        expect(box).to_contain_text("Your site is live")
        expect(box.get_by_role("listitem")).to_have_text([f"{node.name} has it" for node in lab.nodes])
        assert all(
            lab.http("/" + quote(name)).body == content for name, content in SITE.items() if name != "index.html"
        )
        assert opened(dashboard, "Open your site") == "one"
        with page.expect_download() as download:
            dashboard.button("Download Release 1").click()
        assert sorted(unzipped(download.value.path().read_bytes()).values()) == sorted((SITE | odd).values())

        # Of a zip, too, only what is new is sent.
        dashboard.button("Publish again").click()
        second = SITE | {"index.html": b"two" * 100, f"{MARKUP}.css": b"new", "copy.css": b"new"}
        (tmp_path / "site.zip").write_bytes(zipped({f"site/{name}": content for name, content in second.items()}))
        choose(dashboard, tmp_path / "site.zip")
        dashboard.button("Replace the site").click()
        expect(box).to_contain_text(re.compile("Release 2: 14 files.*Only 2 files had to be sent"))
        assert lab.http("/").body == second["index.html"]
        dashboard.check("sites-published")

        lab.pull(leader)
        dashboard.wait_live(lab.wait_formed(*lab.backups(leader)))
        dashboard.button("What changed in Release 2").click()
        files = dashboard.dialog.get_by_role("listitem")
        expect(files).to_have_text(
            [f"added{MARKUP}.css", "removedback\\slash line.txt", "addedcopy.css", "changedindex.html"]
        )
        dashboard.check("sites-changes")
        dashboard.dialog.get_by_label("Search").fill("<IMG")
        expect(files).to_have_count(1)
        dashboard.button("Close").click()

        confirm(dashboard, "Roll back to release 1", "Roll back")
        expect(dashboard.main).to_contain_text("Release 3 is live")
        assert lab.http("/").body == b"one"
        dashboard.button("What changed in Release 3").click()
        expect(files).to_have_count(4)
        dashboard.dialog.get_by_label("Compared with").select_option(label="Release 1")
        expect(dashboard.dialog).to_contain_text("They have the same files")
        dashboard.button("Close").click()
        confirm(dashboard, "Remove Release 2", "Remove")
        expect(dashboard.main.get_by_role("table")).not_to_contain_text("Release 2")

        page.get_by_label("As a draft").check()
        choose(dashboard, make_folder(tmp_path / "draft", {"index.html": b"draft"}))
        dashboard.button("Replace the site").click()
        expect(box).to_contain_text("Your draft is ready")
        for link in ("Open the preview", "Preview Draft"):
            assert re.fullmatch(r"draft\s*This is a draft. Show the live site", opened(dashboard, link))
            assert opened(dashboard, "Open the main site") == "one"
        dashboard.check("sites-draft")
        page.get_by_role("button", name="Make it live").click()
        dashboard.dialog.get_by_role("button", name="Make it live").click()
        lab.wait_until(lambda: lab.http("/").body == b"draft", "the draft is live")
        assert dashboard.main.locator("img").count() == 0


def test_an_upload_carries_on_through_a_takeover_and_on_other_pages(formed, tmp_path):
    lab, leader = formed
    files = {"index.html": b"after the takeover", "large.bin": os.urandom(8_000_000)}
    shape = ["ip", "netns", "exec", lab.client, "tc", "qdisc"]
    with open_dashboard(lab) as dashboard:
        dashboard.go("sites")
        subprocess.run(
            [*shape, "add", "dev", "eth0", "root", "tbf", "rate", "400kbit", "burst", "8kb", "latency", "100ms"],
            check=True,
        )
        sending = dashboard.main.get_by_role("progressbar", name="Send them")
        drop(dashboard, make_folder(tmp_path / "cancelled", files | {"index.html": b"cancelled"}))
        expect(sending).to_have_attribute("aria-valuenow", re.compile("^[1-9]"))
        dashboard.button("Cancel").click()
        expect(dashboard.main).to_contain_text("Drop your site here")
        drop(dashboard, make_folder(tmp_path / "site", files))
        expect(sending).to_have_attribute("aria-valuenow", re.compile("^[1-9]"))
        dashboard.check("sites-sending")
        dashboard.page.get_by_role("link", name="Visits").click()
        dashboard.page.get_by_role("link", name="Main site").click()
        expect(dashboard.main).to_contain_text("2 new files")
        lab.pull(leader)
        subprocess.run([*shape, "del", "dev", "eth0", "root"], check=True)
        dashboard.button("Replace the site").click()
        expect(dashboard.main).to_contain_text("Your site is live")
        expect(dashboard.page.locator(".upload")).to_contain_text(f"{leader.name} gets it when it's back")
        assert lab.http("/large.bin").body == files["large.bin"]
        expect(dashboard.main.get_by_role("row").filter(has_text="upload in the dashboard")).to_have_count(1)


def test_a_host_gets_a_site_mistakes_are_caught_and_visits_stay_text(single, tmp_path):
    single.start()
    node = single.wait_formed()
    blog = {"Host": "blog.example.org"}
    with open_dashboard(single) as dashboard:
        page, box = dashboard.page, dashboard.page.locator(".upload")
        dashboard.go("sites")
        dashboard.button("Add a site").click()
        page.get_by_label("Where should visitors find it?").fill(MARKUP)
        dashboard.button("Continue").click()
        expect(dashboard.dialog).to_contain_text("Write the name of a host")
        page.get_by_label("Where should visitors find it?").fill("https://Blog.example.org/")
        dashboard.button("Continue").click()
        expect(dashboard.main).to_contain_text("Until you publish, visitors of blog.example.org get the main site")
        dashboard.check("sites-new")

        (tmp_path / "damaged.zip").write_bytes(zipped({"a.txt": b"content"}).replace(b"content", b"CONTENT"))
        drop(dashboard, tmp_path / "damaged.zip")
        expect(box.get_by_role("alert")).to_contain_text("Pack it again. Nothing was published")
        dashboard.check("sites-damaged")
        dashboard.button("Choose other files").click()
        expect(box).to_contain_text("Drop your site here")
        with tarfile.open(tmp_path / "site.tar.gz", "w:gz") as archive:
            archive.add(make_folder(tmp_path / "site", {"post.html": b"post", "photo": os.urandom(9000)}), "site")
        config(node, "set", "http.max_upload", "2KB")
        drop(dashboard, tmp_path / "site.tar.gz")
        expect(box).to_contain_text("This wasn't published")
        config(node, "unset", "http.max_upload")
        dashboard.button("Try again").click()
        expect(box.get_by_role("alert")).to_have_text(
            re.compile(r"^Your start page seems to be post\.html.*Nothing is published yet\.$")
        )
        dashboard.check("sites-incomplete")
        dashboard.button("Publish anyway").click()
        expect(box).to_contain_text("Your site is live")
        assert single.http("/post.html", headers=blog).body == b"post"

        for path in [quote(MARKUP)] * 2 + [f"old/{number}.html" for number in range(10)]:
            single.http("/" + path)
        single.http("/", headers={"Referer": "https://example.org/<img/src=x/onerror=alert(1)>"})
        page.get_by_role("link", name="Visits").click()
        expect(dashboard.main).to_contain_text(MARKUP)
        expect(dashboard.main).to_contain_text("example.org/<img/src=x/onerror=alert(1)>")
        assert dashboard.main.locator("img").count() == 0
        dashboard.check("sites-visits")
        page.get_by_text(re.compile(r"^\d+ more$")).click()
        expect(dashboard.main.get_by_text("/old/").filter(visible=True)).to_have_count(10)

        page.get_by_role("link", name="blog.example.org").click()
        confirm(dashboard, "Remove this site", "Remove")
        expect(page.get_by_role("link", name="blog.example.org")).to_have_count(0)
        assert single.http("/post.html", headers=blog).status == 404


def test_the_read_only_password_sees_releases_but_no_buttons(single, tmp_path):
    single.start()
    node = single.wait_formed()
    folder = make_folder(tmp_path / MARKUP, {"index.html": b"one"})
    assert node.run_command("publish", str(folder), "--socket", node.socket_path).returncode == 0
    with open_dashboard(single, read_only=True) as dashboard:
        dashboard.go("sites")
        expect(dashboard.main.get_by_role("table")).to_contain_text(f"folder {MARKUP} on")
        assert dashboard.main.locator("button, input, img").count() == 0


def test_a_site_of_100_000_files_stays_usable(single, tmp_path):
    """All but a few files are the same, because storing each would take minutes, and isn't the dashboard's work."""
    single.start()
    node = single.wait_formed()
    files = {f"{number // 100}/{number}.bin": b"same" for number in range(99_990)} | {"index.html": b"large"}
    (tmp_path / "large.zip").write_bytes(zipped(files))
    small = make_folder(tmp_path / "small", {"index.html": b"small"})
    assert node.run_command("publish", str(small), "--socket", node.socket_path).returncode == 0
    with open_dashboard(single) as dashboard:
        dashboard.go("sites")
        drop(dashboard, tmp_path / "large.zip")
        expect(dashboard.page.locator(".upload")).to_contain_text(
            re.compile("99,991 files.*Only 2 files"), timeout=600_000
        )
        dashboard.button("What changed in Release 2").click()
        expect(dashboard.dialog).to_contain_text("1 to 100 of 99,991")
        dashboard.button("Next").click()
        expect(dashboard.dialog).to_contain_text("101 to 200 of 99,991")
        dashboard.button("Previous").click()
        expect(dashboard.dialog).to_contain_text("1 to 100 of 99,991")
        assert dashboard.page.locator("*").count() < 1000
        dashboard.dialog.get_by_label("Search").fill("/54321.")
        expect(dashboard.dialog.get_by_role("listitem")).to_have_text(["added543/54321.bin"])
        dashboard.button("Close").click()
        with dashboard.page.expect_download(timeout=600_000) as download:
            dashboard.button("Download Release 2").click()
        assert unzipped(download.value.path().read_bytes()) == files
        assert memory(node.pid)[1] < 300
