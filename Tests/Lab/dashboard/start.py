"""The steps of the first five minutes in a browser, for the lab's nodes and for cards in QEMU."""

from pathlib import Path
from urllib.parse import urlsplit

from harness.dashboard import PASSWORD, Dashboard, expect
from harness.dashboard_uploads import drop, make_folder

GARDEN = {
    "index.html": b'<link rel="stylesheet" href="css/site.css"><h1>My garden</h1>',
    "css/site.css": b"h1 { color: rgb(0, 100, 0) }",
}


def make_it_yours(dashboard: Dashboard) -> None:
    """Opens the welcome page, and follows its button."""
    dashboard.page.goto(f"http://{urlsplit(dashboard.origin).hostname}/")
    dashboard.page.get_by_role("link", name="Make it yours").click()


def choose_password(dashboard: Dashboard) -> None:
    for label in ("New password", "The same again"):
        dashboard.page.get_by_label(label).fill(PASSWORD)
    dashboard.button("Set the password").click()
    expect(dashboard.main).to_contain_text("Drop your site here")


def drop_site(dashboard: Dashboard, parent: Path) -> None:
    """Makes a site in a folder below `parent`, and drops it."""
    drop(dashboard, make_folder(parent / "garden", GARDEN))
    expect(dashboard.main).to_contain_text("Your site is live")


def expect_progress(dashboard: Dashboard, text: str) -> None:
    """Waits until the list of Pis says this, such as "n1 has it"."""
    expect(dashboard.page.get_by_role("list", name="Pis")).to_contain_text(text)


def see_site(dashboard: Dashboard) -> None:
    with dashboard.page.context.expect_page() as opened:
        dashboard.page.get_by_role("link", name="Open your site").click()
    expect(opened.value.get_by_role("heading", name="My garden")).to_have_css("color", "rgb(0, 100, 0)")
    opened.value.close()
