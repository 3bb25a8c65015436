"""What a mirror sends and deletes, against a real Garage."""

import gzip
import hashlib
import json
import random
import shlex
import sys
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
from deploy.mirrors import add, many, mirror, protect, publish, succeed, tags, wait_state, writes
from harness.cluster_settings import config, run, wait_warning, warnings
from harness.garage import BUCKET, CLIENT, KEY_ID, PROXY_PORT, SECRET, Garage, Request, error, garage
from lab import Answer, Lab
from node import PROJECT, Node

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block

ODD_NAMES = ["a b+ü.html", "100%.txt", "q?x=1&y#z.txt", "<&>\"'.txt", "back\\slash.txt", "日本語/😀.txt", "~*=;,@$.txt"]
ODD_NAMES += ["e\u0301.txt", "\u00e9.txt", " spaces ", "%2F.txt", "/".join(["d" * 150] * 2) + ".txt"]


@pytest.fixture
def node(single: Lab) -> Node:
    single.start()
    return single.wait_formed()


@pytest.fixture
def bucket(single: Lab) -> Iterator[Garage]:
    with garage(single) as server:
        yield server


@pytest.mark.short
def test_a_command_adds_a_mirror_and_reports_its_failure_without_showing_the_secret(single, node):
    assert "mirrors" not in node.status().report
    publish(node, {"index.html": "home"})
    words = shlex.split(block("mirror-a-site.md", "mirror add spare"))[2:]
    # A web server that isn't a bucket.
    failed = run(node, *words, "--endpoint", f"http://{node.address}", "--json", typed=SECRET)
    (status,) = json.loads(failed.stdout)["mirrors"]
    assert (failed.returncode, status["state"]) == (1, "failing") and "Check endpoint" in status["problem"]
    assert "The mirror spare is out of date." in warnings(node)
    assert 'bramble_mirror_failing{mirror="spare"} 1' in single.http("/.bramble/metrics").body.decode()

    misplaced = run(node, *words, SECRET)
    shown = [misplaced.stderr, succeed(node, "mirror", "list"), node.log(), str(node.status().report)]
    shown += [config(node, command) for command in ("show", "history")]
    assert misplaced.returncode == 64 and not [text for text in shown if SECRET in text]
    succeed(node, "mirror", "remove", "spare")
    assert json.loads(succeed(node, "mirror", "list", "--json")) == [] and "mirror" not in warnings(node)


def test_more_than_1000_files_with_odd_names_arrive_and_then_only_what_changes(node, bucket):
    files = many(1100) | {name: name for name in ODD_NAMES} | {"empty": "", "old.css": "a {}"}
    publish(node, files)
    bucket.put("theirs.txt", "theirs")
    options = ("--bucket", BUCKET, "--key-id", KEY_ID, "--endpoint", bucket.fields()["endpoint"])
    assert f"{len(files)} files" in succeed(node, "mirror", "add", "spare", *options, typed=SECRET)
    assert bucket.objects() == tags(files | {"theirs.txt": "theirs"})
    assert bucket.visit("/").body == b"home " and bucket.visit("/a b+ü.html").status == 200
    assert len({request.client for request in bucket.proxy.requests}) <= 20, "connections are kept alive"

    bucket.proxy.requests.clear()
    del files["old.css"]
    files |= {"index.html": "again", "new.html": "new", "new.css": "b {}", "f/1.txt": "changed"}
    publish(node, files)
    change = wait_state(node)["last_change"]
    assert writes(bucket) == ["new.css", "f/1.txt", "new.html", "index.html", "-"]
    assert (change["sent"]["files"], change["deleted"]) == (4, 1) and bucket.proxy.keys("HEAD") == ["old.css"]

    publish(node, {"index.html": "last"})
    wait_state(node)
    assert bucket.objects() == tags({"index.html": "last", "theirs.txt": "theirs"})
    succeed(node, "rollback")
    succeed(node, "mirror", "sync")
    assert bucket.objects() == tags(files | {"theirs.txt": "theirs"})


def test_objects_have_the_headers_that_the_server_sends(single, node, bucket):
    rules = "/fonts/*\n  Cache-Control: public,  max-age=600\n  X-Frame-Options: DENY\n/\n  Content-Language: de\n"
    rules += "/game.js.gz\n  Content-Encoding: gzip\n/data\n  Content-Type: application/json\n"
    rules += "/a.pdf\n  Content-Disposition: attachment\n"
    large = random.Random(1).randbytes(20 << 20)
    files = {"index.html": "ü", "latin.txt": b"\xfc" * 9, "app.3f9ac1d2.js": "1", "fonts/a.woff2": "f", "data": "{}"}
    files |= {"game.js.gz": gzip.compress(b"1"), "a.svgz": gzip.compress(b"<svg/>"), "a.pdf": "p", "film.mp4": large}
    publish(node, files | {"_headers": rules, "_redirects": "/a /b\n/c /d\n", "about.html": "about"})
    add(node, bucket)
    limitations = " ".join(wait_state(node)["limitations"])
    assert all(words in limitations for words in ("2 rules in _redirects", "x-frame-options", "1 page only"))
    assert "_redirects" in succeed(node, "mirror", "list") and "spare" in succeed(node, "status")

    def described(answer: Answer) -> list:
        names = ("content-type", "cache-control", "content-encoding", "content-language", "content-disposition")
        return [
            answer.status,
            hashlib.md5(answer.body).hexdigest(),
            *(answer.headers.get(n, "").split() for n in names),
        ]

    for path in ["/", *(f"/{name}" for name in files if name != "index.html")]:
        assert described(bucket.visit(path)) == described(single.http(path)), path
    assert "immutable" in bucket.visit("/app.3f9ac1d2.js").headers["cache-control"]

    # Only the header changes.
    bucket.proxy.requests.clear()
    publish(node, files | {"_headers": rules.replace("600", "60"), "about.html": "about"})
    wait_state(node)
    assert writes(bucket) == ["fonts/a.woff2"] and bucket.get("fonts/a.woff2").headers["cache-control"].endswith("=60")


@pytest.mark.short
def test_nothing_that_visitors_cannot_get_reaches_the_bucket_not_even_its_name(single, node, bucket):
    protect(node, "/hush")
    public = {"index.html": "home", "club.html": "club", "team/a.html": "team"}
    hidden = {"hush.html": "hush", "HUSH/a.png": "hush", "hush.html.gz": gzip.compress(b"hush"), "x-hush.html": "hush"}
    hidden |= {"y-hush/a.txt": "hush", "hush/link.html": Path("../index.html")}
    rules = {"_headers": "/x-hush\n  Basic-Auth: ann:hush\n", "_redirects": "/y-hush/* /index.html 404!\n"}
    publish(node, public | hidden | rules)
    publish(node, {"index.html": "hush", "hush-draft.html": "hush"}, "--draft")
    add(node, bucket)
    add(node, bucket, "program", site="guestbook.bramble-app", prefix="program")
    assert "lacks 5 files" in wait_state(node)["limitations"][0]
    wait_state(node, "waiting", "program")
    assert bucket.objects() == tags(public)
    assert all(single.http(f"/{name}").status in (401, 404) for name in hidden | rules)
    assert "hush" not in str(bucket.proxy.requests).lower() + str(mirror(node))

    # By the settings alone, and although nothing can be written.
    bucket.delete("index.html")
    bucket.proxy.fault = lambda request: error(403, "AccessDenied") if request.method == "PUT" else None
    protect(node, "/team")
    assert "key_id" in wait_state(node, "failing")["problem"]
    assert list(bucket.objects()) == ["club.html"]

    # By a release. What another program has written stays, with a warning.
    bucket.proxy.fault = lambda _: None
    succeed(node, "mirror", "sync", "spare")
    bucket.put("team/theirs.html", "theirs")
    bucket.proxy.requests.clear()
    publish(node, public | {"index.html": "again", "_headers": "/club\n  Basic-Auth: ann:hush\n"})
    wait_warning(node, "1 object that your site keeps private")
    assert writes(bucket) == ["-", "index.html"] and list(bucket.objects()) == ["index.html", "team/theirs.html"]


def test_a_page_that_becomes_private_while_it_is_being_sent_is_deleted(single, node, bucket):
    arrived, release = threading.Event(), threading.Event()

    def hold(request: Request) -> None:
        if request.method == "PUT" and request.key == "team/a.txt":
            arrived.set()
            release.wait(60)

    bucket.proxy.fault = hold
    publish(node, {"index.html": "home", "team/a.txt": "a", "team/b.html": "b"})
    add(node, bucket)
    assert arrived.wait(60)
    protect(node, "/team")
    release.set()
    wait_state(node)
    assert writes(bucket) == ["team/a.txt", "-", "index.html"] and list(bucket.objects()) == ["index.html"]


def test_a_rollback_sends_no_page_that_was_private_until_it_is_opened(single, node, bucket):
    protect(node, "/team")
    publish(node, {"index.html": "old", "old.html": "old", "team/a.txt": "a"})
    publish(node, {"index.html": "new"})
    config(node, "unset", "protect./team")
    add(node, bucket)
    succeed(node, "rollback")
    single.wait_until(lambda: "old.html" in bucket.objects(), "the old release is sent")
    wait_state(node)
    assert "team/a.txt" not in writes(bucket)
    succeed(node, "releases", "open")
    single.wait_until(lambda: "team/a.txt" in bucket.objects(), "the opened page is sent")


def test_changes_of_others_are_repaired_and_their_objects_are_never_deleted(single, node, bucket):
    files = {"index.html": "home", "a.css": "a", "b.css": "b", "c.css": "c"}
    publish(node, files)
    publish(node, {"index.html": "blog"}, "--site", "blog.example.org")
    add(node, bucket)
    text = block("mirror.md", "[[mirror]]").replace("https://s3.example.org", f"http://{CLIENT}:{PROXY_PORT}")
    text = text.replace("your-key-id", KEY_ID).replace("your-secret", SECRET)
    succeed(node, "config", "apply", "-", typed=succeed(node, "config", "show") + text)
    succeed(node, "mirror", "sync")
    assert bucket.objects() == tags(files | {"blog/index.html": "blog"})

    # A copy has the mark of its original, and c.css has our bytes without our mark.
    bucket.put("copy.css", "", {"x-amz-copy-source": f"/{BUCKET}/a.css"})
    assert "x-amz-meta-bramble" in bucket.get("copy.css").headers
    bucket.put("b.css", "theirs")
    bucket.put("c.css", "c")
    publish(node, {"index.html": "home", "a.css": "a"})
    succeed(node, "mirror", "sync")
    assert bucket.objects() == tags(files | {"b.css": "theirs", "copy.css": "a", "blog/index.html": "blog"})

    config(node, "set", "mirror.spare.interval", "1s")
    succeed(node, "mirror", "sync")
    bucket.delete("index.html")
    bucket.put("a.css", "defaced")
    single.wait_until(lambda: bucket.visit("/").body + bucket.visit("/a.css").body == b"homea", "it is repaired")

    # Checks that find nothing write nothing, neither there nor here.
    succeed(node, "mirror", "sync")
    bucket.proxy.requests.clear()
    before = mirror(node)
    single.wait_until(lambda: len(bucket.proxy.requests) >= 3, "it is checked again")
    assert {request.method for request in bucket.proxy.requests} == {"GET"} and mirror(node) == before
