"""What only a browser shows: service workers, CORS, and files that a site has compressed itself."""

import gzip

import brotli
import pytest
from harness.chromium import Chromium
from harness.https import authority
from lab import FLOATING, Lab

pytestmark = pytest.mark.xdist_group("busy")
WASM = b"\0asm\x01\0\0\0"
SCRIPT = b"window.engine = 'loaded';" + b" " * 2000
FILES = {
    "index.html": b"<title>app</title>",
    "404.html": b"<title>missing</title>",
    "worker.js": b"onactivate = e => e.waitUntil(clients.claim()); onfetch = e => e.respondWith(fetch(e.request))",
    "api/data.json": b"[1]",
    "members/list.json": b"[2]",
    "Build/game.wasm.gz": gzip.compress(WASM),
    "Build/game.js.br": brotli.compress(SCRIPT),
    "Build/loader.js": SCRIPT,
    "Build/plain.js.br": b"/**\n * A licence\n */" + SCRIPT,
    "source.tar.gz": gzip.compress(b"stays packed"),
    ".well-known/apple-app-site-association": b"{}",
    "_redirects": b"/api/old /api/data.json 302\n",
    "_headers": b"""
/api/*
  Access-Control-Allow-Origin: *
  Access-Control-Allow-Headers: X-Mine
  Content-Type: application/json
/members/*
  Basic-Auth: ann:secret
  Set-Cookie: ticket=1
  Access-Control-Allow-Origin: *
  Access-Control-Allow-Headers: Authorization
/Build/*
  Content-Encoding: gzip
/Build/*.js.br
  Content-Encoding: br
""",
}


@pytest.fixture(scope="module")
def visit(tmp_path_factory):
    site = tmp_path_factory.mktemp("site")
    for name, content in FILES.items():
        (site / name).parent.mkdir(exist_ok=True)
        (site / name).write_bytes(content)
    with Lab(1, {"site": {"fallback": "index.html"}}, site=str(site)) as lab:
        lab.start()
        node = lab.wait_formed()
        names = {"bramble.local": FLOATING, "other.example": FLOATING}
        with Chromium(lab.client, f"{lab.directory}/home", names, authority(lab, node)) as browser:
            yield lab, browser


def test_headers_apply_to_preflights_redirects_and_errors(visit):
    lab, browser = visit
    browser.open("http://other.example/")
    asking = f"return (await fetch('http://{FLOATING}/PATH', {{headers: HEADERS}})).status"
    mine, password = "{'X-Mine': '1'}", "{Authorization: 'Basic ' + btoa('ann:secret')}"
    for path, headers, status in [
        ("api/data.json", mine, 200),
        ("api/old", mine, 200),
        ("api/missing.json", mine, 404),
        ("members/list.json", password, 200),
    ]:
        assert browser.run(asking.replace("PATH", path).replace("HEADERS", headers)) == status
    assert lab.http("/api/missing.json").headers["content-type"].startswith("text/html")
    for method in ("GET", "OPTIONS"):
        for path in ("/members/list.json", "/members/%2F", "/members/%ff"):
            assert "set-cookie" not in lab.http(path, method=method).headers


def test_a_game_that_was_exported_with_compression_loads(visit):
    lab, browser = visit
    browser.open("https://bramble.local/")
    assert browser.run("return !!await WebAssembly.instantiateStreaming(fetch('/Build/game.wasm.gz'))")
    for name in ("game.js.br", "loader.js"):
        assert browser.run(f"delete window.engine; await import('/Build/{name}'); return window.engine") == "loaded"
    for path in ("/source.tar.gz", "/Build/plain.js.br"):
        assert "content-encoding" not in lab.http(path).headers
    assert lab.http("/.well-known/apple-app-site-association").headers["content-type"] == "application/json"


def test_the_fallback_works_behind_a_service_worker(visit):
    _, browser = visit
    browser.open("https://bramble.local/")
    browser.run("await navigator.serviceWorker.register('/worker.js'); await navigator.serviceWorker.ready")
    browser.open("https://bramble.local/users/ann.smith")
    assert browser.run("return [document.title, !!navigator.serviceWorker.controller]") == ["app", True]
    assert browser.run("return (await fetch('/missing.js')).status") == 404
