"""A source that is a bucket, which the tests fill as another program would."""

import gzip
import os
import time
from collections.abc import Iterator
from urllib.parse import quote

import brotli
import pytest
from deploy.bucket_sources import MARKER, add_source, downloads, source, upload
from harness.commands import command
from harness.garage import Garage, Request, error, garage
from harness.programs import ask
from harness.published_programs import cluster
from lab import Answer, Lab


@pytest.fixture
def server(single: Lab) -> Iterator[Garage]:
    """Garage, and a node that runs."""
    with garage(single) as made:
        single.start()
        single.wait_formed()
        yield made


def wait_page(lab: Lab, text: str, timeout: float = 120) -> None:
    """Waits until this is the front page."""
    lab.wait_until(lambda: lab.http("/").body == text.encode(), f"{text} is live", timeout)


def test_a_marker_publishes_the_files_and_only_changes_are_downloaded(single, server):
    node = single.nodes[0]
    odd = {"a b+c%20.html": "odd", "grüße/?#&.txt": "odd", "x" * 200 + "/" + "y" * 200: "long", "empty": ""}
    files = {f"many/{number}.txt": str(number) for number in range(1100)} | odd | {"large": os.urandom(9_000_000)}
    hostile = dict.fromkeys(["../up.html", "/root.html", "a//b.html", "many", "folder/", "bell\a"], "hostile")
    server.put("outside.html", "not below the prefix")
    upload(server, files | hostile | {"index.html": "one"}, "www/")
    add_source(node, server.fields(prefix="www", marker=MARKER))
    wait_page(single, "one")
    for key in [*odd, "large", "many/1099.txt"]:
        content = files[key]
        assert single.http("/" + quote(key)).body == (content if isinstance(content, bytes) else content.encode()), key
    assert node.status().report["site"]["files"] == len(files) + 1
    single.wait_until(lambda: source(node)["state"] == "live", "the status says so")
    assert '"../up.html"' in command(node, "source", "log", "blog").stdout

    downloads(server)
    server.put("www/index.html", "two")
    server.delete("www/many/7.txt")
    single.wait_until(lambda: len(server.proxy.requests) > 2, "the source is polled")
    assert single.http("/").body == b"one", "nothing is published without the marker"
    upload(server, {}, "www/")
    wait_page(single, "two")
    assert downloads(server) == ["www/index.html"] and single.http("/many/7.txt").status == 404

    assert node.stop() == 0
    upload(server, {"index.html": "three"}, "www/")
    node.start()
    wait_page(single, "three")
    assert {request.method for request in server.proxy.requests} == {"GET"}
    assert downloads(server) == ["www/index.html"], "a restart forgets nothing that costs downloads"


def test_without_a_marker_two_identical_listings_a_minute_apart_are_needed(single, server):
    server.put("index.html", "half")
    add_source(single.nodes[0], server.fields())
    single.wait_until(lambda: len(server.proxy.requests) > 3, "the source is polled")
    changed = time.monotonic()
    server.put("index.html", "whole")
    server.put("more/index.html", "more")
    wait_page(single, "whole", 300)
    assert time.monotonic() - changed >= 60 and single.http("/more/").body == b"more"
    assert len(server.proxy.keys("GET")) == 2


@pytest.mark.parametrize("key", ["a.html", "z.html"], ids=["read already", "not read yet"])
def test_an_upload_that_begins_during_the_download_publishes_no_mixture(single, server, key):
    node, names = single.nodes[0], ["index.html", "z.html", *(f"{letter}.html" for letter in "abcdefgh")]
    upload(server, dict.fromkeys(names, "one"))
    add_source(node, server.fields(marker=MARKER))
    wait_page(single, "one")

    def overwrite(request: Request) -> None:
        if request.key == "f.html":
            server.proxy.fault = lambda _: None
            # Listings have whole seconds.
            time.sleep(1.1)
            server.put(key, "three")

    server.proxy.fault = overwrite
    upload(server, dict.fromkeys(names, "two"))
    single.wait_until(lambda: "newer than the marker" in source(node).get("problem", ""), "it is reported", 300)
    assert {single.http(f"/{name}").body for name in names if name != "index.html"} == {b"one"}
    upload(server, dict.fromkeys(names, "three"))
    wait_page(single, "three")


def test_a_bucket_that_fails_half_way_leaves_the_site(single, server):
    node = single.nodes[0]
    upload(server, {"index.html": "one"})
    add_source(node, server.fields(marker=MARKER))
    wait_page(single, "one")
    server.proxy.fault = lambda request: error(403, "AccessDenied") if request.key == "z.html" else None
    upload(server, {"index.html": "two", "z.html": "two"})
    single.wait_until(lambda: "can't be read" in source(node).get("problem", ""), "it is reported")
    assert single.http("/").body == b"one"
    server.proxy.fault = lambda _: None
    wait_page(single, "two")


@pytest.mark.short
def test_a_bucket_can_hold_the_program_of_an_app(single, program):
    with garage(single) as server, cluster(single) as node:
        with os.scandir(program("one")) as entries:
            for entry in entries:
                with open(entry, "rb") as file:
                    server.put(entry.name, file.read())
        upload(server, {})
        add_source(node, server.fields(marker=MARKER, app="guestbook"))
        single.wait_until(lambda: single.http("/guestbook/").status == 200, "the program runs")
        assert ask(single)["app"] == "one"


GZIP = {"content-encoding": "gzip"}


def test_encoded_objects_are_unpacked_and_a_bomb_is_left_out(single, server):
    node, archive, large = single.nodes[0], gzip.compress(b"tar"), os.urandom(5 << 20)
    files = {"": b"one", "a.css": b"p{}", "a.tar.gz": archive, "large": large, "r2.txt": b"by the provider"}
    for key in ("", "large", "r2.txt"):
        server.put(key or "index.html", gzip.compress(files[key]), GZIP)
    server.put("a.css", brotli.compress(b"p{}"), {"content-encoding": "br"})
    server.put("a.tar.gz", archive, GZIP)
    unpacked = Answer(200, {"etag": "W/" + server.get("r2.txt").headers["etag"]}, files["r2.txt"])
    server.proxy.fault = lambda request: unpacked if request.key == "r2.txt" else None
    upload(server, {})
    add_source(node, server.fields(marker=MARKER))
    wait_page(single, "one")
    assert [key for key, content in files.items() if single.http(f"/{key}").body != content] == []

    downloads(server)
    server.put("z.txt", gzip.compress(bytes(70 << 20)), GZIP)
    upload(server, {})
    single.wait_until(lambda: "unpacks to more" in str(source(node).get("warnings")), "it is reported")
    assert downloads(server) == ["z.txt"] and single.http("/z.txt").status == 404

    server.put("_headers", gzip.compress(b"/secret.txt\n  Basic-Auth: ann:plum\n")[:-9], GZIP)
    server.put("secret.txt", gzip.compress(b"secret"), GZIP)
    upload(server, {})
    single.wait_until(lambda: "_headers" in source(node).get("problem", ""), "damaged rules stop the source")
    assert single.http("/secret.txt").status == 404 and single.http("/").body == b"one"


def test_a_release_with_undecoded_objects_is_built_again_once(single, server):
    node, packed = single.nodes[0], gzip.compress(b"one")
    server.put("index.html", packed, GZIP)
    upload(server, {})
    # Without the header, the release is that of a version that ignores it.
    bare = [Answer(200, {"etag": server.get("index.html").headers["etag"]}, packed)]
    server.proxy.fault = lambda request: bare.pop() if bare and request.key == "index.html" else None
    add_source(node, server.fields(marker=MARKER))
    wait_page(single, "one")
    single.wait_until(lambda: source(node)["state"] == "live", "the status says so")
    assert node.stop() == 0 and not bare
    downloads(server)
    node.start()
    single.wait_until(lambda: len(server.proxy.requests) > 5, "the source is polled")
    assert downloads(server) == []
