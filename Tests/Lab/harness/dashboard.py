"""The dashboard in Debian's Chromium, driven by Playwright from a lab's client namespace.

    with open_dashboard(lab) as dashboard:
        dashboard.go("nodes")
        dashboard.button("Identify").click()
        expect(dashboard.toasts).to_contain_text("blinks")

Leaving the `with` fails the test if a script threw or logged an error, the CSP was violated, or the API answered 500.
With DASHBOARD_PAGES=Sources/Admin/CDashboardPages/web, all files but index.html come from that folder and from the
features' folders instead of the program, unbundled. With DASHBOARD_SCREENSHOTS=FOLDER, `check` saves screenshots there.
"""

from __future__ import annotations

import contextlib
import json
import mimetypes
import os
import re
import subprocess
import sys
import sysconfig
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any
from urllib.parse import urlsplit

import pytest
from lab import FLOATING, Lab
from namespace import ip
from node import Node

if TYPE_CHECKING:
    from playwright.sync_api import ConsoleMessage, Locator, LocatorAssertions, Page, Route

PROJECT = Path(__file__).resolve().parents[3]
WEB = PROJECT / "Sources/Admin/CDashboardPages/web"
PORT = 7380
PASSWORD = "seven ripe berries"
READ_ONLY_PASSWORD = "look, but do not pick"
SIZES = {"desktop": (1280, 860), "phone": (390, 844)}
THEMES = ("light", "dark")
# In milliseconds, many times what is needed.
TIMEOUT = 60_000
# Chromium logs each failed request. The pages handle these: refusals by the API, and a node that is unplugged.
HANDLED_FAILURE = re.compile(r"Failed to load resource: (net::|the server responded with a status of (4\d\d|503))")


def tool(name: str) -> Path:
    """Installs a tool of .ci/setup-tools if needed, and returns its folder. Skips the test without micromamba."""
    done = subprocess.run([PROJECT / ".ci/setup-tools", name], capture_output=True, text=True, check=False)
    if done.returncode == 3:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stderr
    return PROJECT / ".build/dashboard" / name


def feature_files() -> dict[str, Path]:
    """The files of the features' pages, sorted by their paths in the dashboard."""
    paths = PROJECT.glob("Sources/Features/*/web/*")
    return dict(sorted((f"features/{path.parents[1].name.lower()}/{path.name}", path) for path in paths))


def page_source(name: str, frame: Path = WEB) -> str | None:
    """A file of the dashboard with what the features add to it, like `content(of:)` in StaticFiles.swift."""
    features = feature_files()
    path = features.get(name, frame / name)
    if not path.is_file():
        return None
    text = path.read_text(encoding="utf-8")
    if name == "main.js":
        return "".join(f'import "./{other}";\n' for other in features if other.endswith("/index.js")) + text
    if name == "shell.css":
        return text + "".join(file.read_text(encoding="utf-8") for file in features.values() if file.suffix == ".css")
    return text


def _packages() -> Path:
    return Path(sysconfig.get_path("purelib", "venv", {"base": PROJECT / ".build/dashboard/browser"}))


def expect(locator: Locator) -> LocatorAssertions:
    """Playwright's `expect`. It is imported late, so that pytest can collect the tests without it."""
    from playwright.sync_api import expect as playwright_expect

    playwright_expect.set_options(timeout=TIMEOUT)
    return playwright_expect(locator)


def set_password(node: Node, password: str = PASSWORD, role: str = "--admin") -> None:
    """Sets a password of the dashboard with the command, and waits until all reachable nodes know it."""
    command = node.command("password", role, "--config", node.config_path)
    done = subprocess.run(command, input=password + "\n", capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, done.stderr
    field = "has_password" if role == "--admin" else "has_read_only_password"
    others = [other for other in node.lab.nodes if other.running and other.reachable and not other.hung]
    node.lab.wait_until(
        lambda: all(json.loads(node.lab.http("/api/setup", other.address, port=PORT).body)[field] for other in others),
        "all nodes have the password",
    )


class Dashboard:
    """One tab. `page` is Playwright's."""

    def __init__(self, page: Page, origin: str) -> None:
        self.page = page
        self.origin = origin
        self.errors: list[str] = []
        self.main = page.get_by_role("main")
        self.dialog = page.get_by_role("dialog")
        self.toasts = page.locator("#toasts")
        page.on("console", self._on_console)
        page.on("pageerror", lambda error: self.errors.append(f"{error.message}\n{error.stack}"))

    def _on_console(self, message: ConsoleMessage) -> None:
        url = message.location.get("url", "")
        # The browser asks for the tab's icon whenever it likes, also while a test locks it out or unplugs its node.
        is_icon = "favicon" in url or url.endswith("/bramble.svg") and bool(re.search("403|net::", message.text))
        is_fetched = url.startswith(self.origin + "/api/") or url.endswith("/.bramble/health")
        is_handled = HANDLED_FAILURE.match(message.text) and (is_fetched or is_icon)
        if message.type == "error" and not is_handled:
            self.errors.append(f"{message.text} ({url})")

    def go(self, fragment: str = "") -> None:
        """Opens a page, such as "settings/tokens", and waits until it has loaded."""
        url = f"{self.origin}/#/{fragment}"
        if self.page.url.startswith(f"{self.origin}/#") and self.page.url != url:
            # The old page stays until the event has been handled.
            script = "url => new Promise(done => { addEventListener('hashchange', () => done()); location = url; })"
            self.page.evaluate(script, url)
        else:
            self.page.goto(url)
        self.wait_loaded()

    def wait_loaded(self) -> None:
        """Waits until the page has its heading and no part of it is loading."""
        self.page.wait_for_selector("main:has(h1):not(:has(.skeleton))", state="attached")

    def sign_in(self, password: str = PASSWORD) -> None:
        self.go()
        self.page.get_by_label("Password", exact=True).fill(password)
        self.button("Sign in").click()
        self.wait_live()

    def wait_live(self, node: Node | None = None) -> None:
        """Waits until the stream is connected, to this node if one is named."""
        expect(self.page.locator("#connection")).to_contain_text(f"Live from {node.name if node else ''}")

    def button(self, name: str) -> Locator:
        """The button with exactly this name; inside the dialog, if one is open."""
        scope = self.dialog if self.dialog.count() else self.page
        return scope.get_by_role("button", name=name, exact=True)

    def condition(self, code: str) -> Locator:
        """The conditions with this code that the page shows, with their buttons."""
        return self.main.locator(f'[data-code="{code}"]:visible')

    def violations(self) -> list[str]:
        """What axe finds on the page as it is, and whether the page is wider than the window."""
        if not self.page.evaluate("'axe' in window"):
            self.page.evaluate((_packages() / "axe_playwright_python/axe.min.js").read_text(encoding="utf-8"))
        # Preloading would fetch the style sheets again, for rules that don't apply here.
        results = self.page.evaluate("axe.run({preload: false, resultTypes: ['violations']})")["violations"]
        found = [f"{rule['id']}: {node['html'][:200]}: {node['failureSummary']}" for rule in results
                 for node in rule["nodes"][:3]]
        if self.page.evaluate("document.documentElement.scrollWidth > innerWidth"):
            found.append("the page scrolls sideways")
        return found

    def looks(self) -> Iterator[str]:
        """Shows the page in each size and theme, and yields a name such as "phone-dark" for each."""
        try:
            for size, (width, height) in SIZES.items():
                self.page.set_viewport_size({"width": width, "height": height})
                for theme in THEMES:
                    self.page.emulate_media(color_scheme=theme, reduced_motion="reduce")
                    self.page.evaluate("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")
                    yield f"{size}-{theme}"
        finally:
            self.page.set_viewport_size(dict(zip(("width", "height"), SIZES["desktop"], strict=True)))
            self.page.emulate_media(color_scheme="light", reduced_motion="no-preference")

    def screenshot(self, path: str | Path) -> None:
        """Saves the whole page. The window grows meanwhile, so that fixed parts are in their place."""
        size = self.page.viewport_size
        height = self.page.evaluate("document.documentElement.scrollHeight")
        self.page.set_viewport_size({"width": size["width"], "height": min(height, 4000)})
        self.page.screenshot(path=path)
        self.page.set_viewport_size(size)

    def findings(self, name: str) -> list[str]:
        """The violations in all sizes and themes. `name` is for messages and screenshots."""
        found = []
        for look in self.looks():
            if folder := os.environ.get("DASHBOARD_SCREENSHOTS"):
                self.screenshot(Path(folder) / f"{re.sub('[/?=&]', '-', name)}-{look}.png")
            found += [f"{name}, {look}: {violation}" for violation in self.violations()]
        return found

    def check(self, name: str) -> None:
        """Fails if there are any `findings`."""
        found = self.findings(name)
        assert not found, "\n".join(found)


def _serve_pages(page: Page, origin: str, folder: Path, policy: str) -> None:
    """The document still comes from the node: Chromium treats one from Playwright as public, without LAN access."""

    def fulfill(route: Route) -> None:
        name = urlsplit(route.request.url).path[1:]
        if (text := page_source(name, folder)) is not None:
            media_type = mimetypes.guess_type(name)[0]
            route.fulfill(body=text, content_type=media_type, headers={"Content-Security-Policy": policy})
        else:
            route.fallback()

    page.route(re.compile(re.escape(origin) + "/(?!api/)"), fulfill)


@contextlib.contextmanager
def browser(lab: Lab, address: str = FLOATING, port: int = PORT, **options: Any) -> Iterator[Dashboard]:  # noqa: ANN401
    """A tab that hasn't opened anything yet. `options` are those of Playwright's `new_context`."""
    tool("browser")
    if str(_packages()) not in sys.path:
        sys.path.append(str(_packages()))
    from playwright.sync_api import sync_playwright

    # Chromium cancels its requests when an address appears.
    lab.wait_until(lambda: not ip("address", "show", "tentative", inside=lab.client), "the client has its addresses")
    program = Path(lab.directory) / "chromium"
    program.write_text(f'#!/bin/sh\nexec nsenter --net=/run/netns/{lab.client} -- chromium "$@"\n')
    program.chmod(0o755)
    width, height = SIZES["desktop"]
    pages = os.environ.get("DASHBOARD_PAGES")
    arguments = ["--disable-gpu", "--no-proxy-server"]
    with sync_playwright() as playwright:
        chromium = playwright.chromium.launch(executable_path=program, args=arguments, timeout=3 * TIMEOUT)
        with contextlib.closing(chromium):
            context = chromium.new_context(viewport={"width": width, "height": height}, **options)
            context.set_default_timeout(TIMEOUT)
            dashboard = Dashboard(context.new_page(), f"http://{address}:{port}")
            if pages:
                policy = lab.http("/", address, port=port).headers["content-security-policy"]
                _serve_pages(dashboard.page, dashboard.origin, Path(pages), policy)
            try:
                yield dashboard
            # A test's timeout isn't an Exception.
            except BaseException as error:
                error.add_note(f"The browser's errors: {dashboard.errors}")
                with contextlib.suppress(Exception):
                    text = " | ".join(filter(None, dashboard.page.inner_text("body", timeout=5000).splitlines()))
                    error.add_note(f"{dashboard.page.url} shows:\n{text}")
                raise
            assert not dashboard.errors, "\n".join(dashboard.errors)


@contextlib.contextmanager
def open_dashboard(lab: Lab, address: str = FLOATING, read_only: bool = False) -> Iterator[Dashboard]:
    """Sets the password of a cluster that has formed, and signs in."""
    node = next(node for node in lab.nodes if node.running and node.reachable)
    set_password(node)
    if read_only:
        set_password(node, READ_ONLY_PASSWORD, "--read-only")
    with browser(lab, address) as dashboard:
        dashboard.sign_in(READ_ONLY_PASSWORD if read_only else PASSWORD)
        yield dashboard
