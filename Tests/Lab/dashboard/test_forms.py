"""The dashboard's forms, filled in by their labels."""

import pytest
from dashboard.settings_page import submit
from harness.cluster_settings import cluster, config, get
from harness.dashboard import expect, open_dashboard

WHERE = "Where should visitors find it?"


@pytest.fixture(scope="module", name="opened")
def dashboard_of_one_node():
    with cluster(nodes=1) as lab, open_dashboard(lab) as dashboard:
        yield dashboard, lab.nodes[0]


def begin(dashboard, page, button, answers):
    dashboard.go("guides")
    dashboard.go(page)
    dashboard.button(button).click()
    for label, text in answers.items():
        dashboard.dialog.get_by_label(label, exact=True).fill(text)


def toggle_more(scope):
    scope.get_by_text("More", exact=True).click()


@pytest.mark.parametrize(("page", "button", "count"), [
    ("apps", "Add an app", 3), ("apps", "Add a service", 2), ("sites", "Add a site", 1), ("sites", "Add a mirror", 4),
    ("settings", "Add site", 1), ("settings", "Add mirror", 4), ("settings/alerts", "Add alert", 2),
    ("settings/private", "Protect a path", 3), ("settings/tokens", "New token", 2),
    ("settings/tunnels", "Add Cloudflare", 1), ("settings/tunnels", "Add another kind", 1),
])
def test_a_dialog_asks_a_few_questions(opened, page, button, count):
    dashboard, _ = opened
    begin(dashboard, page, button, {})
    labels = dashboard.dialog.locator("label:visible")
    expect(labels).to_have_count(count)
    assert [text for text in labels.all_inner_texts() if not text.endswith("?")] == []


def test_an_app_needs_only_its_address(opened):
    dashboard, node = opened
    for port, (text, name, stored) in enumerate([
        ("book", "book", {"path": "/book"}),
        ("https://book.example.org/", "book-2", {"names": ["book.example.org"]}),
        ("a.org/api\n/b\nhttp://wiki", "api", {"path": "/b", "names": ["wiki"], "routes": ["a.org/api"]}),
        ("/~Ann", "ann", {"path": "/~Ann"}),
        ("/", "app", {"path": "/"}),
    ], 8000):
        begin(dashboard, "apps", "Add an app", {WHERE: text})
        submit(dashboard, "Save")
        expect(dashboard.page.locator("h1")).to_have_text(name)
        assert get(node, f"app.{name}") == stored | {"port": port}
        dashboard.button("Edit").click()
        toggle_more(dashboard.dialog)
        dashboard.dialog.get_by_label("Most requests at once").fill("3")
        submit(dashboard, "Save")
        assert get(node, f"app.{name}") == stored | {"port": port, "limit": 3}

    begin(dashboard, "apps", "Add an app", {WHERE: "book.example.org"})
    toggle_more(dashboard.dialog)
    dashboard.dialog.get_by_label("Most memory").fill("plenty")
    toggle_more(dashboard.dialog)
    dashboard.button("Save").click()
    expect(dashboard.dialog.get_by_label("Most memory")).to_be_visible()
    dashboard.dialog.get_by_label("Most memory").fill("")
    dashboard.button("Save").click()
    expect(dashboard.dialog.locator(".setting", has_text=WHERE)).to_contain_text("belongs to the app book-2")


def test_more_opens_for_an_empty_field_and_for_a_value_that_moves_there(opened):
    dashboard, _ = opened
    begin(dashboard, "settings/tunnels", "Add Cloudflare", {})
    toggle_more(dashboard.dialog)
    dashboard.dialog.get_by_label("Name").fill("")
    toggle_more(dashboard.dialog)
    dashboard.button("Add").click()
    expect(dashboard.dialog.get_by_label("Name")).to_be_visible()

    begin(dashboard, "settings/alerts", "Add alert", {"What is your topic's address?": "ntfy.example/topic"})
    dashboard.dialog.get_by_label("How do you want to be told?").select_option("telegram")
    expect(dashboard.dialog.get_by_label("Your own bot server")).to_be_visible()


def test_errors_and_warnings_name_labels(opened):
    dashboard, _ = opened
    dashboard.go("settings/certificates")
    toggle_more(dashboard.main)
    dashboard.main.get_by_label("Key ID of your account").fill("abc")
    dashboard.button("Save").click()
    expect(dashboard.main).to_contain_text("This needs “HMAC key of your account (EAB)”, too.")

    dashboard.go("settings/dns")
    dashboard.main.get_by_label("Who manages your domain?").select_option("route53")
    dashboard.button("Save").click()
    expect(dashboard.dialog).to_contain_text("without “What is the access key's ID?” and “What is the key's secret?”")
    expect(dashboard.dialog).not_to_contain_text("[dns]")


def test_the_search_finds_labels_entries_and_other_pages(opened):
    dashboard, node = opened
    config(node, "set", 'sites."plum.example.org".listings', "true")
    dashboard.go("settings")
    for text, titles in {
        "insist": ["HTTPS"], 'sites."plum.example.org".listings': ["Other sites"], "telegram": ["Alerts"],
        "admin passwords": ["Passwords"], "https.names": ["HTTPS"],
    }.items():
        dashboard.page.get_by_label("Search all settings").fill(text)
        expect(dashboard.main.locator("form h2")).to_have_text(titles)


def test_the_pages_for_the_first_site_ask_for_a_bookmark(opened):
    dashboard, _ = opened
    for page in ("start", "sites"):
        dashboard.go(page)
        expect(dashboard.main).to_contain_text(f"Bookmark this dashboard: {dashboard.origin}")


def test_protect_takes_words_and_addresses_and_shows_errors_at_the_field(opened):
    dashboard, _ = opened
    where, who, password = "Which pages should be private?", "Who may see them?", "With which password?"
    valid = {where: "/a", who: "ann", password: "plum pie"}
    for text, path in {"family": "/family", "https://a.org/b%20c/index.html?d#e": "/b c", "a.org/f/": "/f"}.items():
        begin(dashboard, "settings/private", "Protect a path", valid | {where: text})
        submit(dashboard, "Save")
        expect(dashboard.main.get_by_role("heading", name=path, exact=True)).to_be_visible()
    for label, text in {where: "/a*", who: "a:b", password: "short"}.items():
        begin(dashboard, "settings/private", "Protect a path", valid | {label: text})
        dashboard.button("Save").click()
        expect(dashboard.dialog.get_by_label(label)).to_have_attribute("aria-invalid", "true")
        expect(dashboard.dialog).not_to_contain_text("protect.")


def test_everyday_words_find_settings_with_plain_hints(opened):
    dashboard, _ = opened
    dashboard.go("settings")
    expect(dashboard.main).to_contain_text("Hours without lights, such as 22:00-07:00.")
    expect(dashboard.main).not_to_contain_text("to 86400s")
    for text, title in {"ssl": "Certificates", "wifi": "Wi-Fi", "domain": "Certificates", "backup": "Nightly"}.items():
        dashboard.page.get_by_label("Search all settings").fill(text)
        expect(dashboard.main.locator("form h2").first).to_contain_text(title)
