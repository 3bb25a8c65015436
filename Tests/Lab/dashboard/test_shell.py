"""What all pages share: signing in and out, the read-only role, the keyboard, and axe on every page."""

import re

from harness.dashboard import PASSWORD, PORT, WEB, browser, expect, feature_files, open_dashboard, set_password

PAGES = ["overview", "sites", "apps", "nodes", "events", "updates", "backups", "settings", "guides", "start"]
# The pages that request data. All others get theirs from the stream.
FETCHING_PAGES = ["sites/visits", "overview", "events", "events?tab=logs", "backups", "guides/name", "guides/home"] + [
    f"settings/{section}" for section in
    ("general", "toml", "history", "passwords", "tokens", "private", "ssh", "alerts", "certificates", "dns", "homes")]
# In the page: the fragments that its links lead to.
LINKS = "links => links.map(link => link.getAttribute('href').slice(2))"


def walk(dashboard, starts):
    """Opens these pages and all that their links lead to, and yields the fragment of each."""
    queue = list(starts)
    for fragment in queue:
        dashboard.go(fragment)
        yield fragment
        found = dashboard.main.locator("a[href^='#/']").evaluate_all(LINKS)
        queue += [link for link in dict.fromkeys(found) if link and link not in queue]


def test_axe_finds_nothing_on_any_page(formed):
    lab, _ = formed
    # Advice must lead to pages that exist.
    rules = [WEB / "advice-rules.js", *(path for path in feature_files().values() if path.name == "advice-rules.js")]
    advised = re.findall(r'\["#/([^"]+)"', "".join(path.read_text(encoding="utf-8") for path in rules))
    failures = []
    with open_dashboard(lab) as dashboard:
        for fragment in walk(dashboard, dict.fromkeys(PAGES + advised)):
            states = re.findall("There's no such (?:page|section)|This didn't load", dashboard.main.inner_text())
            failures += [f"{fragment}: {state}" for state in states]
            failures += dashboard.findings(fragment)
    assert not failures, "\n".join(failures)


def test_each_page_shows_that_it_loads_and_why_it_failed(single):
    single.start()
    single.wait_formed()
    with open_dashboard(single) as dashboard:
        page, main = dashboard.page, dashboard.main
        requests, held = re.compile("/api/(?!stream)"), []

        def fail(route):
            route.fulfill(status=503, json={"error": {"code": "unavailable", "message": "The card is busy."}})

        handler = fail
        page.route(requests, lambda route: handler(route))
        for fragment in FETCHING_PAGES:
            dashboard.go("nodes")
            handler = held.append
            page.evaluate("fragment => { location.hash = `#/${fragment}`; }", fragment)
            expect(main.locator(".skeleton").first).to_be_visible()
            if fragment == "events":
                dashboard.check("loading")
            handler = fail
            while held:
                fail(held.pop())
            expect(main.get_by_role("alert").first).to_contain_text("The card is busy.")
            dashboard.wait_loaded()
        dashboard.check("failed")
        # A page that polls could recover before the click.
        dashboard.go("settings/tokens")
        expect(main.get_by_role("alert").first).to_contain_text("The card is busy.")
        page.unroute(requests)
        dashboard.button("Try again").click()
        expect(main.get_by_role("alert")).to_have_count(0)

        # Without the stream, the other pages stay in their loading state, below the reason.
        dashboard.go("nodes")
        page.route("**/api/stream*", lambda route: route.abort())
        page.reload()
        expect(page.locator(".banner")).to_contain_text("No Pi answers at this address.")
        for fragment in ("nodes", "sites", "apps"):
            page.get_by_role("navigation", name="Main").get_by_role("link", name=fragment).click()
            expect(page.get_by_role("heading", level=1)).to_contain_text(fragment, ignore_case=True)
            expect(main.locator(".skeleton")).to_be_visible()


def test_signing_in_and_out(single):
    single.start()
    node = single.wait_formed()
    with browser(single) as dashboard:
        page = dashboard.page
        dashboard.go("nodes")
        # This cluster has its key in a file, so the browser may not set the first password.
        expect(page.get_by_role("heading")).to_have_text("No password yet")
        expect(dashboard.main).to_contain_text("bramble password --admin")
        dashboard.check("locked")

        set_password(node)
        field = page.get_by_label("Password", exact=True)
        expect(field).to_be_focused()
        field.fill("not the password")
        field.press("Enter")
        expect(page.get_by_role("alert")).to_contain_text("password")
        dashboard.check("sign-in")
        field.fill(PASSWORD)
        field.press("Enter")
        expect(page.get_by_role("heading", level=1)).to_have_text("Nodes")

        page.reload()
        dashboard.wait_live(node)
        assert page.context.cookies() == []
        page.keyboard.press("Tab")
        expect(dashboard.button("Skip to the content")).to_be_focused()
        page.keyboard.press("Enter")
        expect(dashboard.main).to_be_focused()

        page.emulate_media(color_scheme="dark")
        expect(dashboard.button("Light theme")).to_be_visible()
        page.emulate_media(color_scheme="light")
        dashboard.button("Dark theme").click()
        page.reload()
        expect(page.locator("html")).to_have_css("color-scheme", "dark")

        bearer = {"Authorization": "Bearer " + page.evaluate("JSON.parse(localStorage['bramble.session']).token")}
        assert single.http("/api/status", port=PORT, headers=bearer).status == 200
        dashboard.button("Sign out").click()
        expect(field).to_be_visible()
        assert single.http("/api/status", port=PORT, headers=bearer).status == 401

        # A new password ends the sessions of open pages.
        dashboard.sign_in()
        set_password(node, "another password")
        expect(field).to_be_visible()


def test_the_read_only_role_sees_no_button_that_it_cannot_use(formed):
    lab, leader = formed
    drained = lab.backups(leader)[0]
    assert drained.run_command("drain", "--config", drained.config_path).returncode == 0
    with open_dashboard(lab, read_only=True) as dashboard:
        refused = []
        dashboard.page.on("response", lambda response: response.status == 403 and refused.append(response.url))
        expect(dashboard.condition("drained")).to_contain_text(f"{drained.name} is out of service.")
        expect(dashboard.page.get_by_role("navigation", name="Main")).not_to_contain_text("Settings")
        for fragment in walk(dashboard, PAGES[:6]):
            expect(dashboard.main).not_to_contain_text("for the admin")
            assert dashboard.main.locator("button.button, input[type=file]").all_inner_texts() == [], fragment
        dashboard.go("settings")
        expect(dashboard.main).to_contain_text("This page is for the admin")
        assert refused == []


def test_a_page_at_a_nodes_own_address_says_when_that_node_is_gone(formed):
    lab, leader = formed
    node = lab.backups(leader)[0]
    with open_dashboard(lab, node.address) as dashboard:
        dashboard.wait_loaded()
        lab.pull(node)
        expect(dashboard.page.locator("#connection")).to_have_text("Reconnecting")
        other = dashboard.page.get_by_role("link", name=f"Try {leader.name}")
        expect(other).to_have_attribute("href", f"http://{leader.address}:{PORT}/")
        expect(dashboard.page.locator("#verdict")).to_be_hidden()
        dashboard.check("reconnecting")
        lab.replug(node)
        dashboard.wait_live(node)
        expect(other).to_have_count(0)
        expect(dashboard.page.locator("#verdict")).to_be_visible()
