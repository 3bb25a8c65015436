"""The browser's part of the manual's five setups, with the guides' own labels.

Each function takes a dashboard that is signed in, and needs nothing else from the lab. Its docstring names the steps.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import TYPE_CHECKING

from harness.dashboard import Dashboard, expect
from harness.dashboard_deploy import submit
from harness.dashboard_uploads import drop

if TYPE_CHECKING:
    from playwright.sync_api import Locator

# Milliseconds for a download, a build or a restart. Emulated cards need more.
PATIENCE = 300_000


def visit(dashboard: Dashboard, *links: str) -> None:
    """Clicks the links whose names begin like this: the first in the sidebar, the others on the page."""
    scope = dashboard.page.locator(".sidebar")
    for name in links:
        link = scope.get_by_role("link", name=re.compile(f"^{re.escape(name)}")).first
        target = link.get_attribute("href")
        link.click()
        dashboard.go(target.removeprefix("#/"))
        scope = dashboard.main


def field(dashboard: Dashboard, label: str) -> Locator:
    scope = dashboard.dialog if dashboard.dialog.count() else dashboard.main
    return scope.get_by_label(label, exact=True)


def open_dialog(dashboard: Dashboard, button: str, more: bool = False) -> None:
    dashboard.button(button).first.click()
    expect(dashboard.dialog).to_be_visible()
    if more:
        dashboard.dialog.get_by_text("More", exact=True).click()


def save_page(dashboard: Dashboard) -> None:
    dashboard.button("Save").click()
    expect(dashboard.button("Discard")).to_have_count(0)


def wait_for(place: Locator, words: str) -> None:
    expect(place).to_contain_text(words, timeout=PATIENCE)


# Steps of several guides


def follow_repository(dashboard: Dashboard, address: str, secret: str = "", app: str = "") -> None:
    visit(dashboard, *(("Apps", app) if app else ("Sites",)))
    open_dialog(dashboard, "Follow a repository", more=bool(secret))
    field(dashboard, "Where is the repository?").fill(address)
    if secret:
        field(dashboard, "Secret of its webhook").fill(secret)
    submit(dashboard, "Save")
    wait_for(dashboard.main.locator(".source h2"), "Up to date")


def add_tunnel(dashboard: Dashboard, command: str) -> None:
    visit(dashboard, "Guides", "A tunnel")
    open_dialog(dashboard, "Paste the token")
    field(dashboard, "What is the tunnel's token?").fill(command)
    dashboard.button("Add").click()
    wait_for(dashboard.main, "The tunnel is connected on")


def get_certificate(dashboard: Dashboard, *names: str) -> None:
    visit(dashboard, "Settings", "Certificates")
    field(dashboard, "Which names do your visitors type?").fill("\n".join(names))
    save_page(dashboard)


def create_code(dashboard: Dashboard, name: str) -> str:
    """Finishes the open dialog of an invitation."""
    field(dashboard, "What do you call the other home?").fill(name)
    dashboard.button("Create the code").click()
    code: str = dashboard.dialog.locator(".copyable code").inner_text()
    submit(dashboard, "Done")
    return code


def invite_server(dashboard: Dashboard, name: str, address: str, only_follows: bool = False) -> str:
    visit(dashboard, "Settings", "Homes")
    open_dialog(dashboard, "Invite", more=True)
    field(dashboard, "Where can this home reach the other?").fill(address)
    field(dashboard, "It only follows").set_checked(only_follows)
    return create_code(dashboard, name)


def begin_app(dashboard: Dashboard, path: str, image: str) -> None:
    """Leaves the dialog open."""
    visit(dashboard, "Apps")
    open_dialog(dashboard, "Add an app", more=True)
    field(dashboard, "Where should visitors find it?").fill(path)
    field(dashboard, "Does it run in an image?").fill(image)
    field(dashboard, "Hide the path from the app").check()


# hugo-in-two-homes.md


def add_link_tunnel(dashboard: Dashboard, command: str) -> None:
    """Step 5."""
    visit(dashboard, "Guides", "A second home")
    field(dashboard, "The new tunnel's command or token").fill(command)
    dashboard.button("Add the tunnel").click()
    wait_for(dashboard.main, "The tunnel is connected on")


def invite_parents(dashboard: Dashboard, hostname: str) -> str:
    """Steps 7 and 8."""
    field(dashboard, "The new hostname").fill(hostname)
    dashboard.button("Test and use the name").click()
    expect(dashboard.main.get_by_role("img", name="Done:")).to_have_count(2)
    open_dialog(dashboard, "Create a code")
    return create_code(dashboard, "parents")


def join_home(dashboard: Dashboard, code: str) -> None:
    """Step 10."""
    visit(dashboard, "Guides", "A second home", "This is the second")
    open_dialog(dashboard, "Paste the code")
    field(dashboard, "What is the invitation code?").fill(code)
    submit(dashboard, "Continue")
    expect(dashboard.dialog).to_contain_text("Join?")
    dashboard.button("Join").click()
    wait_for(dashboard.main, "Your site has a second home")


# jekyll-on-a-vps.md


def add_mirror(dashboard: Dashboard, bucket: str, key_id: str, secret: str, endpoint: str = "") -> None:
    """Step 4."""
    visit(dashboard, "Sites")
    open_dialog(dashboard, "Add a mirror")
    field(dashboard, "Which bucket?").fill(bucket)
    field(dashboard, "At which provider?").fill(endpoint)
    field(dashboard, "What is the access key's ID?").fill(key_id)
    field(dashboard, "What is the key's secret?").fill(secret)
    submit(dashboard, "Save")
    wait_for(dashboard.main.locator(".mirror h2"), "Up to date")


def use_route_53(dashboard: Dashboard, name: str, key_id: str, secret: str) -> None:
    """Step 6."""
    visit(dashboard, "Settings", "DNS")
    field(dashboard, "Who manages your domain?").select_option(label="Route 53")
    field(dashboard, "What is the access key's ID?").fill(key_id)
    field(dashboard, "What is the key's secret?").fill(secret)
    field(dashboard, "Which names should lead to your home?").fill(name)
    dashboard.main.get_by_text("More", exact=True).click()
    field(dashboard, "Order of the homes").fill("vps\nhome")
    save_page(dashboard)


def wait_for_name_at(dashboard: Dashboard, home: str) -> None:
    visit(dashboard, "Settings", "DNS")
    wait_for(dashboard.main.get_by_role("table", name="Names"), f"{home}, ")


# site-and-app-with-postgres.md


def add_app_with_database(dashboard: Dashboard) -> None:
    """Step 6."""
    begin_app(dashboard, "/shop", "node:22")
    field(dashboard, "Command in the image").fill("npm start")
    field(dashboard, "Build command").fill("npm ci")
    field(dashboard, "Its database").select_option(label="PostgreSQL")
    submit(dashboard, "Save")


def add_engines(dashboard: Dashboard, file: Path) -> None:
    """Step 7."""
    visit(dashboard, "Data")
    wait_for(dashboard.main, "Drop the database engines here")
    drop(dashboard, file)
    wait_for(dashboard.main, "Drop newer engines here")


def follow_app(dashboard: Dashboard, address: str, secret: str) -> None:
    """Step 8."""
    follow_repository(dashboard, address, secret, app="shop")
    wait_for(dashboard.main, "Up on 3 of 3")


def wait_for_copies(dashboard: Dashboard) -> None:
    visit(dashboard, "Data")
    expect(dashboard.main.get_by_role("table", name="Copies").get_by_text("Up to date")).to_have_count(
        2, timeout=PATIENCE
    )


def drain_and_restart(dashboard: Dashboard, node: str) -> None:
    """Step 10, until the Pi is gone."""
    visit(dashboard, "Nodes")
    dashboard.button(f"Drain {node}").click()
    open_dialog(dashboard, f"Restart {node}")
    submit(dashboard, "Restart")


def resume(dashboard: Dashboard, node: str) -> None:
    """The rest of step 10."""
    row = dashboard.main.locator(".node-row").filter(has=dashboard.page.get_by_role("heading", name=node, exact=True))
    wait_for(row, "Drained")
    row.get_by_role("button", name="Resume").click()
    wait_for(row, "In service")


# container-behind-a-cdn.md


def add_container(dashboard: Dashboard) -> None:
    """Step 8."""
    begin_app(dashboard, "/whoami", "traefik/whoami")
    submit(dashboard, "Save")


# node-on-three-pis.md


def drop_app(dashboard: Dashboard, folder: Path) -> None:
    """Step 2."""
    visit(dashboard, "Apps")
    wait_for(dashboard.main, "Drop a new app here")
    drop(dashboard, folder)
    dashboard.button("Add and run it").click()


def answer_in_turn(dashboard: Dashboard, app: str) -> None:
    """Step 3."""
    expect(dashboard.main).to_contain_text(re.compile("Your app is live|This wasn't published"), timeout=PATIENCE)
    expect(dashboard.main).to_contain_text("Your app is live")
    visit(dashboard, "Apps", app)
    open_dialog(dashboard, "Edit", more=True)
    field(dashboard, "Which Pi answers").select_option(label="Each in turn")
    submit(dashboard, "Save")


def set_read_only_password(dashboard: Dashboard, password: str) -> None:
    """Step 4."""
    visit(dashboard, "Settings", "Passwords")
    open_dialog(dashboard, "Set a password")
    field(dashboard, "New password").fill(password)
    field(dashboard, "New password again").fill(password)
    submit(dashboard, "Set password")


def open_statistics(dashboard: Dashboard, app: str) -> Locator:
    """Step 5, after signing in. Returns the numbers of requests: all, and then each Pi's."""
    visit(dashboard, "Apps", app, "Statistics")
    heading = dashboard.page.get_by_role("rowheader", name="Requests", exact=True)
    return dashboard.main.get_by_role("row").filter(has=heading).get_by_role("cell")
