"""Which app gets a request, and what `strip` leaves of its path."""

import sys

import pytest
from harness.chromium import Chromium
from harness.commands import process
from harness.private_pages import hash_of
from harness.programs import ask, running
from lab import FLOATING, Lab

ROUTES = """
[[app]]
name = "shop"
names = ["shop.example.org"]
path = "/shop"
strip = true
port = 8000

[[app]]
name = "api"
routes = ["shop.example.org/api", "Docs.Example.org/api/v2/"]
strip = true
port = 8000

[[app]]
name = "web"
path = "/web"
strip = true
port = 8000

[[app]]
name = "files"
path = "/files"
strip = true
port = 8001
"""


@pytest.fixture(scope="module")
def routed():
    """One node with ROUTES, shared by tests that only read."""
    with Lab(1) as lab, running(lab, ROUTES):
        yield lab


@pytest.mark.short
def test_the_most_specific_route_wins_and_its_path_is_stripped(routed):
    for host, path, wanted in [
        ("shop.example.org", "/api/items?a=1", ("/api", "/items?a=1")),
        ("SHOP.example.org:80", "/api", ("/api", "/")),
        ("shop.example.org.", "/cart", (None, "/cart")),
        ("docs.example.org.:80", "/api/v2/x", ("/api/v2", "/x")),
        ("shop.example.org", "/apiary/of/bees", (None, "/apiary/of/bees")),
        ("shop.example.org", "/web/x", (None, "/web/x")),
        ("shop.example.org", "/shop/x", ("/shop", "/x")),
        ("docs.example.org", "/api/v2/x", ("/api/v2", "/x")),
        ("docs.example.org", "/web/x", ("/web", "/x")),
    ]:
        asked = ask(routed, path, headers={"Host": host})
        assert (dict(asked["headers"]).get("x-forwarded-prefix"), asked["path"]) == wanted, (host, path)
    for host, path in [("docs.example.org", "/api/v1"), ("other.example.org", "/api/items")]:
        assert routed.http(path, headers={"Host": host}).status == 404


def test_on_its_own_host_an_apps_path_beats_a_shorter_route(single):
    with running(single, ROUTES.replace('path = "/shop"', 'path = "/api/v2"')):
        for path, prefix in [("/api/v2/x", "/api/v2"), ("/api/v1/x", "/api")]:
            asked = ask(single, path, headers={"Host": "shop.example.org"})
            assert dict(asked["headers"])["x-forwarded-prefix"] == prefix


def test_strip_changes_nothing_after_the_prefix(routed):
    for path, wanted in [
        ("/web/https://example.org", "/https://example.org"),
        ("/web/a//b/", "/a//b/"),
        ("/web//a", "/a"),
        ("/web/a%2Fb%2fc", "/a%2Fb%2fc"),
        ("/web/.well-known/%7Eann?x=//y", "/.well-known/%7Eann?x=//y"),
        ("/%77eb/a%20b", "/a%20b"),
        ("/web/web/x;y", "/web/x;y"),
        ("/web/caf%E9", "/caf%E9"),
        ("/web?x=1", "/?x=1"),
        ("/web/?", "/?"),
    ]:
        assert ask(routed, path)["path"] == wanted
    assert routed.http("/web/../files/x").status == 400


def test_no_spelling_of_a_path_opens_a_private_part_of_an_app(single):
    private = f'[[protect]]\npath = "/web/admin"\nusers = {{ ann = "{hash_of("secret")}" }}\n'
    with running(single, ROUTES + private):
        for path in ("/web//admin", "/web/\\x/admin", "/web/x\\..\\admin", "/web/x%5C..%5Cadmin", "/web/%61dmin"):
            assert single.http(path).status in (400, 401), path
        assert ask(single, "/web//x/admin")["path"] == "/x/admin"
        # Only an app without private pages gets paths that aren't UTF-8.
        for path in ("/web/ad%FFmin", "/web/x/%C0%AE%C0%AE/admin", "/web/admin/caf%E9"):
            assert single.http(path).status == 400, path
        assert ask(single, "/api/v2/caf%E9", headers={"Host": "docs.example.org"})["path"] == "/caf%E9"


@pytest.mark.xdist_group("busy")
def test_relative_links_stay_in_the_app_without_a_slash_in_the_address(single, tmp_path):
    (tmp_path / "index.html").write_text('<script src="app.js"></script><a href="next">next</a>', encoding="utf-8")
    (tmp_path / "app.js").write_text("window.loaded = true", encoding="utf-8")
    server = process(single.nodes[0], sys.executable, "-m", "http.server", "8001", "--directory", str(tmp_path))
    with server, running(single, ROUTES), Chromium(single.client, f"{single.directory}/home", {}) as browser:
        single.wait_until(lambda: single.http("/files/").status == 200, "it answers")
        browser.open(f"http://{FLOATING}/files?a=1")
        shown = browser.run("return [location.href, window.loaded, document.links[0].pathname]")
        assert shown == [f"http://{FLOATING}/files/?a=1", True, "/files/next"]
