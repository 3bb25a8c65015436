"""Sources and mirrors on the pages Sites and Apps, in Chromium, with Gitea and Garage."""

import re
from pathlib import Path

import pytest
from harness.cluster_settings import config, protection
from harness.dashboard import READ_ONLY_PASSWORD, expect, open_dashboard, set_password
from harness.dashboard_access import sign_in
from harness.dashboard_deploy import answer, fill, machine, submit
from harness.dashboard_uploads import MARKUP, confirm, succeeds, zipped
from harness.garage import error, garage
from harness.gitea import Gitea
from harness.programs import PROGRAM
from harness.published_programs import RUN

BUILD = "echo building; mkdir public && cp *.html public"


@pytest.fixture
def node(single):
    with machine(single.nodes[0]) as made:
        made.start()
        yield single.wait_formed()


def state(card):
    return card.get_by_role("heading", level=2).get_by_role("status")


def test_a_site_follows_a_repository_with_a_token_a_webhook_and_previews(single, node):
    with Gitea(single) as gitea, open_dashboard(single) as dashboard:
        page, main, dialog, card = dashboard.page, dashboard.main, dashboard.dialog, dashboard.main.locator(".source")
        blog = gitea.repository("blog", private=True)
        first = blog.push({"index.html": "one", "build.sh": BUILD}, "Plant the first bulbs")
        dashboard.go("sites")
        dashboard.check("source-none")
        dashboard.button("Follow a repository").click()
        expect(dialog.locator('[name="build"]')).to_be_hidden()
        fill(dashboard, {"repository": "not an address"})
        dashboard.button("Save").click()
        expect(dialog.get_by_label("Where is the repository?")).to_have_attribute("aria-invalid", "true")
        dashboard.check("source-new")
        dialog.get_by_text("More", exact=True).click()
        values = {"repository": blog.url, "build": "sh build.sh", "previews": "*", "interval": "60min"}
        fill(dashboard, values | {"folder": "public", "token": gitea.token()})
        submit(dashboard, "Save")
        expect(state(card)).to_have_text("Up to date")
        expect(main.get_by_role("table", name="Releases")).to_contain_text(f"{first[:7]} Plant the first bulbs")
        assert single.http("/").body == b"one"

        dashboard.button("Webhook").click()
        dashboard.button("Set up a webhook").click()
        old = dialog.locator(".copyable").last.inner_text()
        answer(dashboard, "Make a new secret", "Replace")
        expect(dialog).not_to_contain_text(old)
        url, secret = dialog.locator(".copyable code").all_inner_texts()
        dashboard.check("source-webhook")
        submit(dashboard, "Close")
        # Editing keeps the secrets, also the one that the dialog doesn't have.
        dashboard.button("Edit main-site").click()
        dialog.get_by_text("More", exact=True).click()
        fill(dashboard, {"branch": "main"})
        submit(dashboard, "Save")
        expect(card).to_contain_text("branch main")
        blog.add_webhook(url.replace(url.split("/")[2], node.address), secret)
        blog.push({"index.html": "two"}, MARKUP)
        expect(card).to_contain_text(re.compile(f"Published\\w+ {re.escape(MARKUP)}"))
        blog.push({"index.html": "spring"}, "Try new colours", "spring")
        with page.context.expect_page() as opened:
            main.get_by_role("link", name="Preview spring").click()
        expect(opened.value.locator("body")).to_contain_text(re.compile("^spring.*This is a draft"))
        opened.value.close()
        blog.push({"build.sh": "echo too ripe; false"}, "Break it", "autumn")
        dashboard.button("Log of autumn").click()
        expect(dialog).to_contain_text("too ripe")
        submit(dashboard, "Close")
        dashboard.check("source-live")

        confirm(dashboard, "Roll back to release 1", "Roll back")
        expect(state(card)).to_have_text("On hold")
        dashboard.button("Deploy now").click()
        expect(state(card)).to_have_text("Up to date")
        assert single.http("/").body == b"two"

        blog.push({"build.sh": f"seq 200; echo '{MARKUP}'; false"}, "Rename the theme")
        expect(state(card)).to_have_text("Failed")
        dashboard.go("overview")
        dashboard.check("source-overview")
        main.get_by_role("link", name="Show the source").click()
        expect(card).to_be_visible()
        expect(dashboard.condition("source")).to_contain_text("“Build log” on the source's card")
        dashboard.check("source-failed")
        dashboard.button("Build log").click()
        expect(dialog).to_contain_text(MARKUP)
        dashboard.check("source-log")
        submit(dashboard, "Close")

        blog.push({"build.sh": "mkdir public; echo notes > public/notes.txt"}, "Keep only the notes")
        dashboard.button("Publish anyway").click()
        expect(state(card)).to_have_text("Up to date")
        assert single.http("/notes.txt").status == 200

        dashboard.button("Webhook").click()
        answer(dashboard, "Remove the webhook", "Remove")
        expect(dashboard.dialog).to_contain_text("Set up a webhook")
        submit(dashboard, "Close")
        confirm(dashboard, "Remove main-site", "Remove")
        expect(dashboard.button("Follow a repository")).to_be_visible()


def test_an_app_follows_a_repository_with_a_deploy_key(single, node):
    config(node, "set", "app.guestbook", '{ path = "/guestbook", port = 8000 }')
    with Gitea(single) as gitea, open_dashboard(single) as dashboard:
        dialog, card = dashboard.dialog, dashboard.main.locator(".source")
        code = gitea.repository("guestbook", private=True)
        (code.folder / "run").touch(0o755)
        program = Path(PROGRAM).read_bytes()
        code.push({"run": RUN.format(name="one"), "app.py": program}, "Greet the guests")
        dashboard.go("apps/guestbook")
        dashboard.button("Follow a repository").click()
        fill(dashboard, {"repository": code.ssh_url})
        submit(dashboard, "Save")
        key = dialog.locator(".copyable code").inner_text()
        dashboard.check("source-key")
        submit(dashboard, "Close")
        dashboard.button("Build log").click()
        expect(dialog).to_contain_text("The log is empty")
        submit(dashboard, "Close")
        dashboard.button("Deploy key").click()
        expect(dialog).to_contain_text(key)
        code.add_deploy_key(key)
        submit(dashboard, "I've added it")
        expect(state(card)).to_have_text("Up to date")
        expect(dashboard.main.get_by_role("table", name="Releases")).to_contain_text("Greet the guests")

        gitea.stop()
        gitea.new_host_key()
        gitea.start()
        code.push({"notes": "more"}, "Thank the guests")
        dashboard.button("Deploy now").click()
        expect(state(card)).to_have_text("Can't be read")
        # Messages know only the source's name.
        dashboard.page.goto(f"{dashboard.origin}/#/sites/sources/guestbook")
        expect(dashboard.page.get_by_role("heading", level=1)).to_have_text("guestbook")
        dashboard.check("source-app")
        dashboard.button("Trust the new host key").click()
        expect(dialog).to_contain_text(code.ssh_url)
        submit(dashboard, "Trust it")
        expect(card).to_contain_text(re.compile(r"Published\w+ Thank the guests"))
        dashboard.button("Deploy key").click()
        expect(dialog).to_contain_text(key)

        answer(dashboard, "Replace the deploy key", "Cancel")
        assert dialog.locator(".copyable code").inner_text() == key
        answer(dashboard, "Replace the deploy key", "Replace")
        new_key = dialog.locator(".copyable code").inner_text()
        assert new_key != key
        submit(dashboard, "Close")
        code.push({"notes": "even more"}, "Wave to the guests")
        dashboard.button("Deploy now").click()
        expect(dashboard.condition("source")).to_contain_text("Bramble may not read it")
        code.add_deploy_key(new_key)
        dashboard.button("Deploy now").click()
        expect(card).to_contain_text(re.compile(r"Published\w+ Wave to the guests"))


def test_a_site_follows_a_bucket_and_is_mirrored(single, node):
    with garage(single) as server, open_dashboard(single) as dashboard:
        main, card = dashboard.main, dashboard.main.locator(".mirror")
        Path(node.config_path).write_text(Path(node.config_path).read_text("utf-8") + protection(), "utf-8")
        node.reload()
        site = {"index.html": b"one", "private/index.html": b"secret", "_redirects": b"/old/* /new/:splat 301\n"}
        succeeds(node, sign_in(node), "POST", "/api/site/archive", zipped(site))
        dashboard.go("sites")
        dashboard.button("Add a mirror").click()
        dashboard.dialog.get_by_text("More", exact=True).click()
        fill(dashboard, server.fields(prefix="copy"))
        dashboard.check("mirror-new")
        submit(dashboard, "Save")
        expect(state(card)).to_have_text("Up to date")
        assert server.get("copy/index.html").body == b"one"
        card.get_by_text("that a bucket can't do").click()
        expect(card.get_by_role("list")).to_contain_text("_redirects")
        server.delete("copy/index.html")
        dashboard.button("Sync now: spare").click()
        single.wait_until(lambda: server.get("copy/index.html").status == 200, "the bucket is repaired")
        dashboard.check("mirror")

        server.proxy.fault = lambda _: error(403, "AccessDenied")
        dashboard.button("Sync now: spare").click()
        expect(state(card)).to_have_text("Failing")
        dashboard.go("overview")
        main.get_by_role("link", name="Show the mirror").click()
        dashboard.check("mirror-failing")
        server.proxy.fault = lambda _: None
        dashboard.button("Edit spare").click()
        dashboard.dialog.get_by_text("More", exact=True).click()
        fill(dashboard, {"prefix": "other"})
        submit(dashboard, "Save")
        single.wait_until(lambda: server.get("other/index.html").status == 200, "the secret has been kept")
        dashboard.button("Add another mirror").click()
        expect(dashboard.dialog.locator("[name=name]")).to_have_attribute("placeholder", "spare-2")
        submit(dashboard, "Cancel")

        dashboard.go("sites/site/blog.example.org")
        dashboard.button("Follow a bucket").click()
        dashboard.dialog.get_by_text("More", exact=True).click()
        for key in ("index.html", "done.txt"):
            server.put(f"blog/{key}", "from the bucket")
        fill(dashboard, server.fields(prefix="blog", marker="done.txt"))
        submit(dashboard, "Save")
        expect(state(main.locator(".source"))).to_have_text("Up to date")
        assert single.http("/", headers={"Host": "blog.example.org"}).body == b"from the bucket"
        dashboard.check("source-bucket")

        set_password(node, READ_ONLY_PASSWORD, "--read-only")
        dashboard.button("Sign out").click()
        dashboard.sign_in(READ_ONLY_PASSWORD)
        for fragment, shown in (("sites", "A copy in a bucket"), ("sites/site/blog.example.org", "Follows a bucket")):
            dashboard.go(fragment)
            expect(main).to_contain_text(shown)
            assert main.locator("button.button").all_inner_texts() == []
        dashboard.button("Sign out").click()
        dashboard.sign_in()
        dashboard.go("sites")
        confirm(dashboard, "Remove spare", "Remove")
        expect(dashboard.button("Add a mirror")).to_be_visible()
