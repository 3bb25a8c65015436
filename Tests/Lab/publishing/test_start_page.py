"""Sites whose start page is elsewhere, or was built for another address."""

import json
import re
import shlex
import shutil
from pathlib import Path

from harness.cluster_settings import config, run
from harness.dashboard import expect, open_dashboard
from harness.dashboard_uploads import drop, make_folder, zipped

PROJECT = {"package.json": b"{}", "node_modules/a/index.html": b"package"}


def test_the_advice_of_the_command_and_the_api_works_as_printed(single, tmp_path):
    single.start()
    node = single.wait_formed()
    (tmp_path / "twice.zip").write_bytes(zipped({"a/b/index.html": b"twice.zip"}))
    for site in (
        make_folder(tmp_path / "my project", PROJECT | {"dist/index.html": b"my project"}),
        make_folder(tmp_path / "page", {"My Page.html": b"page"}),
        tmp_path / "twice.zip",
    ):
        said = run(node, "publish", str(site)).stderr
        command = re.search(r"run `bramble ([^`]*)`", " ".join(said.split()))
        assert command and said.startswith("bramble: Found "), said
        assert run(node, *shlex.split(command[1])).returncode == 0
        assert single.http("/").body == site.name.encode()

    token = json.loads(run(node, "token", "new", "--name", "a", "--json").stdout)["token"]
    body = zipped(PROJECT | {"my site/index.html": b"uploaded"})
    request = {"method": "POST", "body": body, "headers": {"Authorization": f"Bearer {token}"}}
    query = "?start_page=my%20site/index.html"
    assert query in single.http("/.bramble/api/site", **request).body.decode()
    assert single.http("/.bramble/api/site" + query, **request).status == 200
    assert single.http("/").body == b"uploaded" and single.http("/package.json").status == 404

    garden = {"index.html": b"<a href=/garden/about/>", "about/index.html": b"about"}
    said = run(node, "publish", "--json", str(make_folder(tmp_path / "garden", garden))).stdout
    rule = json.loads(said)["warnings"][0].split("`")[1]
    (tmp_path / "garden/_redirects").write_text(rule)
    assert "Warning" not in run(node, "publish", str(tmp_path / "garden")).stdout
    assert single.http("/garden/about/").body == b"about"


def test_the_dashboard_publishes_what_it_has_found(single, tmp_path):
    single.start()
    node = single.wait_formed()
    assert run(node, "publish", str(make_folder(tmp_path / "first", {"index.html": b"first"}))).returncode == 0
    with open_dashboard(single) as dashboard:
        dashboard.go("sites")

        def publish(path, button, page):
            drop(dashboard, path)
            dashboard.button(button).click()
            expect(dashboard.page.locator(".upload")).to_contain_text("Your site is live")
            assert single.http("/").body == page and single.http("/package.json").status == 404
            dashboard.button("Publish again").click()

        for kind, more in (("folder", {"index.html": b"source"}), ("zip", {}), ("gztar", {"vite.config.js": b""})):
            path = make_folder(tmp_path / kind, PROJECT | more | {"dist/index.html": kind.encode()})
            if kind != "folder":
                path = shutil.make_archive(str(path), kind, tmp_path, kind)
            publish(path, "Publish “dist”", kind.encode())
        (tmp_path / "My Page.html").write_bytes(b"lone")
        publish(tmp_path / "My Page.html", "Use as the start page", b"lone")


def test_the_site_folder_names_its_start_page(single, tmp_path):
    single.start()
    node = single.wait_formed()
    assert run(node, "publish", str(make_folder(tmp_path / "a", {"index.html": b"first"}))).returncode == 0
    folder = make_folder(Path(node.site_path), PROJECT | {"dist/index.html": b"built"})
    (folder / "index.html").unlink(missing_ok=True)
    node.reload()
    option = "--start-page=dist/index.html"
    single.wait_until(lambda: f"`bramble publish {option}`" in str(node.status().report), "the status names it")
    assert run(node, "publish", option).returncode == 0
    assert single.http("/").body == b"built"


def test_links_to_an_app_or_the_fallback_page_get_no_warning(single, tmp_path):
    single.start()
    node = single.wait_formed()
    site = str(make_folder(tmp_path / "a", {"index.html": b"<img src=/shop/a.png><a href=/users/7>"}))

    def warnings():
        return str(json.loads(run(node, "publish", "--json", site).stdout).get("warnings"))

    assert "have: /shop/a.png, /users/7." in warnings()
    config(node, "set", "app.shop", "{ path = '/shop', port = 8000 }")
    assert "have: /users/7." in warnings()
    config(node, "set", "site.fallback", "index.html")
    assert "/users/7" not in warnings()
