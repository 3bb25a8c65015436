"""A few files that are dropped on a larger site."""

import gzip
import json
import tarfile

import pytest
from harness.cluster_settings import run
from harness.dashboard import expect, open_dashboard
from harness.dashboard_uploads import MARKUP, drop, make_folder, refusal, send, succeeds, zipped

SITE = {f"page{number}.html": b"page" for number in range(7)} | {
    "index.html": b"old",
    "index.html.gz": gzip.compress(b"old"),
    "blog/index.html": b"old blog",
    "css/site.css": b"old style",
    f"{MARKUP}.html": b"markup",
}


@pytest.mark.parametrize("host", ["", "blog.example.org"])
def test_the_box_offers_to_add_or_to_replace(single, tmp_path, host):
    single.start()
    node = single.wait_formed()
    site = ["--site", host] if host else []
    assert run(node, "publish", str(make_folder(tmp_path / "site", SITE)), *site).returncode == 0
    files = {"index.html": b"new", "site.css": b"new style", "blog/index.html": b"new blog", "a.txt": b"a"}
    edited = make_folder(tmp_path / "edited", files)
    with tarfile.open(tmp_path / "notes.tar.gz", "w:gz") as archive:
        archive.add(edited / "a.txt", "notes/a.txt")

    def visit(path):
        return single.http(path, headers={"Host": host} if host else None)

    with open_dashboard(single) as dashboard:
        box = dashboard.page.locator(".upload")

        def answer(button, folder, count):
            expect(box.get_by_label("Add to the folder")).to_have_value(folder)
            dashboard.button(button).click()
            expect(box).to_contain_text("Your site is live")
            expect(box).to_contain_text(f": {count} files,")
            dashboard.button("Publish again").click()

        dashboard.go("sites")
        if host:
            dashboard.page.get_by_role("link", name=host, exact=True).click()
            expect(dashboard.main).to_contain_text(f"At {host}")
        drop(dashboard, edited / "index.html")
        expect(box).to_contain_text(f"would remove 11 files: {MARKUP}.html")
        dashboard.check("sites-add-or-replace")
        dashboard.button("Cancel").click()
        assert visit("/").body == b"old"

        drop(dashboard, edited / "index.html")
        answer("Add to the site", "/", 11)
        assert visit("/index.html.gz").status == 404
        for path, folder, count in (
            (edited / "site.css", "/css", 11),
            (edited / "blog", "/blog", 11),
            (tmp_path / "notes.tar.gz", "/notes", 12),
        ):
            drop(dashboard, path)
            answer("Add to the site", folder, count)
        paths = ("/", "/css/site.css", "/blog/", "/notes/a.txt", "/page6.html")
        assert [visit(path).body for path in paths] == [b"new", b"new style", b"new blog", b"a", b"page"]

        drop(dashboard, edited / "index.html", edited / "a.txt")
        answer("Replace the site", "/", 2)
        assert visit("/page6.html").status == 404


def test_only_admins_add_files_and_only_where_they_fit(single):
    single.start()
    node = single.wait_formed()
    admin, publisher = (
        json.loads(run(node, "token", "new", "--name", scope, "--scope", scope, "--json").stdout)["token"]
        for scope in ("admin", "site")
    )
    add, page = "/api/site/add/archive", zipped({"index.html": b"new"})
    # Nothing is published yet, so the base is the site folder.
    succeeds(node, admin, "POST", add, page)
    assert single.http("/").body == b"new" and single.http("/site.css").status == 200
    for path in (add, "/api/site/archive?ask=true"):
        assert refusal(node, publisher, "POST", path, page) == (403, "forbidden")
    for query, status in (("folder=../a", 400), ("folder=a%00", 400), ("folder=site.css", 409), ("site=a.org", 409)):
        assert refusal(node, admin, "POST", f"{add}?{query}", page)[0] == status, query
    assert refusal(node, admin, "POST", add, zipped({"about": b"file"})) == (409, "refused")
    assert succeeds(node, publisher, "POST", "/api/site/archive", page)["files"] == 1


def test_a_folder_with_an_index_page_is_not_taken_for_the_site(single, tmp_path):
    single.start()
    node = single.wait_formed()
    assert run(node, "publish", str(make_folder(tmp_path / "site", SITE))).returncode == 0
    assert run(node, "password", "ann", "--protect", "/family", typed="plum").returncode == 0
    admin = json.loads(run(node, "token", "new", "--name", "a", "--scope", "admin", "--json").stdout)["token"]
    for name, pictures, folder in (("blog", 20, "/blog"), ("new", 20, "/new"), ("family", 0, "/family"), ("x", 0, "/")):
        body = zipped({"index.html": b"new"} | {f"{number}.jpg": b"picture" for number in range(pictures)})
        answer = send(node, admin, "POST", f"/api/site/archive?ask=true&name={name}", body)
        assert (answer.status, json.loads(answer.body)["error"]["folder"]) == (409, folder)
