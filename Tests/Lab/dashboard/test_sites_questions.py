"""What the upload box asks, and what its main button does."""

import shutil

from harness.cluster_settings import run
from harness.dashboard import expect, open_dashboard
from harness.dashboard_uploads import drop, make_folder


def publish(dashboard, path, *main_buttons, says="Your site is live"):
    box = dashboard.page.locator(".upload")
    drop(dashboard, path)
    for name in main_buttons:
        expect(box.locator(".primary")).to_have_text([name])
        dashboard.button(name).click()
    expect(box).to_contain_text(says)
    dashboard.button("Publish again").click()


def test_the_main_button_changes_the_start_page(single, tmp_path):
    single.start()
    site = make_folder(tmp_path / "site", {"index.html": b"old", "a.css": b"a"})
    assert run(single.wait_formed(), "publish", str(site)).returncode == 0
    with open_dashboard(single) as dashboard:
        dashboard.go("sites")
        box = dashboard.page.locator(".upload")
        for number, name in enumerate(("My Page.html", "My Page.html", "Index.html", "")):
            folder = make_folder(tmp_path / str(number), {name or "Index.html": b"%d" % number})
            publish(dashboard, folder / name, "Use as the start page")
            assert (single.http("/").body, single.http("/a.css").status) == (b"%d" % number, 200)
        project = make_folder(tmp_path / "project", {"src/index.md": b"source", "dist/index.html": b"built"})
        drop(dashboard, project)
        dashboard.button("Other choices").click()
        expect(box.get_by_label("Add to the folder")).to_have_value("/project")
        dashboard.button("Cancel").click()
        publish(dashboard, project, "Publish “dist”")
        assert (single.http("/").body, single.http("/a.css").status) == (b"built", 404)

        rules = b'[[redirects]]\nfrom = "/a"\nto = "/"\n[[headers]]\nfor = "/*"\nvalues = { X-A = "b" }\n'
        for name in ("one", "two"):
            folder = make_folder(tmp_path / name, {"index.html": name.encode(), "netlify.toml": rules})
            publish(dashboard, folder, says="translates the rules of netlify.toml")
        box.get_by_label("As a draft").check()
        drop(dashboard, site / "index.html")
        for text in ("Your live site stays as it is", "changes your start page", "an earlier netlify.toml"):
            expect(box).to_contain_text(text)


def test_an_edited_second_page_is_not_offered_as_the_start_page(single, tmp_path):
    single.start()
    site = make_folder(tmp_path / "site", {"index.html": b"start", "about.html": b"old"})
    assert run(single.wait_formed(), "publish", str(site)).returncode == 0
    (site / "about.html").write_bytes(b"new")
    with open_dashboard(single) as dashboard:
        dashboard.go("sites")
        publish(dashboard, site / "about.html", "Add to the site")
    assert (single.http("/").body, single.http("/about.html").body) == (b"start", b"new")


def test_a_password_without_a_path_is_a_question_here_and_a_warning_for_commands(single, tmp_path):
    single.start()
    node = single.wait_formed()
    rules = b'[[headers]]\nvalues = { Basic-Auth = "ann:plum" }\n'
    site = make_folder(tmp_path / "site", {"index.html": b"page", "netlify.toml": rules})
    with open_dashboard(single) as dashboard:
        dashboard.go("sites")
        drop(dashboard, site)
        dashboard.button("Replace the site").click()
        expect(dashboard.main).to_contain_text("Publish without this password?")
        dashboard.button("Publish anyway").click()
        expect(dashboard.main).to_contain_text("Your site is live")
    result = run(node, "publish", "--json", str(site))
    assert result.returncode == 0 and "open to everybody" in result.stdout
    assert (single.http("/").body, single.http("/netlify.toml").status) == (b"page", 404)


def test_a_built_site_replaces_by_default_and_loses_its_password_only_on_request(single, tmp_path):
    single.start()
    single.wait_formed()
    rules = b'[[headers]]\nfor = "/a/*"\nvalues = { Basic-Auth = "ann:plum" }\n'
    site = make_folder(tmp_path / "dist", {"index.html": b"page", "a/index.html": b"private", "netlify.toml": rules})
    with open_dashboard(single) as dashboard:
        dashboard.go("sites")
        drop(dashboard, site)
        expect(dashboard.main).to_contain_text("Replace your site with “dist”?")
        dashboard.button("Other choices").click()
        dashboard.button("Add to the site").click()
        expect(dashboard.main).to_contain_text("Publish without this password?")
        assert single.http("/dist/a/").status == 404
        dashboard.button("Publish anyway").click()
        expect(dashboard.main).to_contain_text("Your files are in /dist")


def test_server_code_is_only_published_on_request(single, tmp_path):
    single.start()
    host = {"Host": "blog.example.org"}
    single.wait_formed()
    files = {"index.html": b"page", "config.php": b"<?php"}
    site = make_folder(tmp_path / "site", files)
    with open_dashboard(single) as dashboard:
        dashboard.go("sites/site/blog.example.org")
        drop(dashboard, shutil.make_archive(str(site), "gztar", site))
        dashboard.button("Leave these files out").click()
        expect(dashboard.main).to_contain_text("Your site is live")
        expect(dashboard.button("Get the certificate")).to_be_visible()
        expect(dashboard.main.get_by_text("need a DNS record")).to_have_count(1)
        assert single.http("/config.php", headers=host).status == 404
        dashboard.button("Publish again").click()
        drop(dashboard, site)
        dashboard.button("Publish them as text").click()
        dashboard.button("Publish again").click()
        expect(dashboard.main).to_contain_text("Release 2 is live")
        publish(dashboard, site, says="Nothing has changed")
        (site / "config.php").write_bytes(b"<?php secret")
        drop(dashboard, site)
        expect(dashboard.main).to_contain_text("passwords in it: config.php. Nothing is published yet.")
        assert single.http("/config.php", headers=host).body == b"<?php"
        dashboard.button("Cancel").click()
        publish(dashboard, site / "config.php", "Add to the site", "Leave these files out", says="Nothing has changed")
        publish(dashboard, site, "Leave these files out")
        assert single.http("/config.php", headers=host).status == 404
