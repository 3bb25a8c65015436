"""Mirrors, against a real Garage."""

import gzip
import hashlib
import json
import random
import shlex
import shutil
import signal
import sys
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
from alert_services import inline_table, stand_ins
from cluster_settings import PLUM, config, make_blank, run, wait_warning, warnings
from garage import BUCKET, CLIENT, DROP, KEY_ID, LOSE_ANSWER, PROXY_PORT, SECRET, Garage, Request, error, garage
from lab import Answer, Lab
from node import PROJECT, NoAnswer, Node

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block

pytestmark = pytest.mark.deploy
Files = dict[str, str | bytes | Path]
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


def succeed(node: Node, *words: str, typed: str = "") -> str:
    done = run(node, *words, typed=typed)
    assert done.returncode == 0, f"{words}: {done.stdout}{done.stderr}\n{node.log()[-2000:]}"
    return done.stdout


def as_bytes(content: str | bytes) -> bytes:
    return content.encode() if isinstance(content, str) else content


def publish(node: Node, files: Files, *options: str) -> None:
    """Publishes these files. A `Path` is the target of a symbolic link."""
    folder = Path(tempfile.mkdtemp(dir=node.directory))
    for name, content in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        if isinstance(content, Path):
            (folder / name).symlink_to(content)
        else:
            (folder / name).write_bytes(as_bytes(content))
    succeed(node, "publish", str(folder), "--force", *options)


def add(node: Node, bucket: Garage, name: str = "spare", /, **fields: str) -> None:
    config(node, "set", f"mirror.{name}", inline_table(bucket.fields(**fields)))


def protect(node: Node, path: str) -> None:
    config(node, "set", f"protect.{path}.users.ann", PLUM)


def mirror(node: Node, name: str = "spare") -> dict:
    return next(each for each in node.status().report["mirrors"] if each["name"] == name)


def wait_state(node: Node, state: str = "current", name: str = "spare") -> dict:
    def reached() -> dict:
        status = mirror(node, name)
        if status["state"] != state:
            raise NoAnswer(str(status))
        return status

    return node.lab.wait_until(reached, f"{name} is {state}")


def tags(files: Files) -> dict[str, str]:
    """What `Garage.objects` returns for a bucket with these files."""
    return {name: hashlib.md5(as_bytes(content)).hexdigest() for name, content in files.items()}


def many(count: int, text: str = "") -> Files:
    return {"index.html": f"home {text}"} | {f"f/{number}.txt": f"{number} {text}" for number in range(count)}


def deleted(request: Request) -> bool:
    return request.method == "DELETE" or request.query.startswith("delete")


def writes(bucket: Garage) -> list[str]:
    """The keys that were written, and `-` for each delete, in order."""
    requests = [each for each in bucket.proxy.requests if each.method == "PUT" or deleted(each)]
    return ["-" if deleted(each) else each.key for each in requests]


def after_puts(count: int, action) -> object:
    """A fault that begins after so many uploads."""
    lock, seen = threading.Lock(), []

    def fault(request: Request) -> Answer | None:
        with lock:
            seen.extend([request] if request.method == "PUT" else [])
            is_due = len(seen) > count
        return action(request) if is_due else None

    return fault


@pytest.mark.short
def test_a_command_adds_a_mirror_and_reports_its_failure_without_showing_the_secret(single, node):
    assert "mirrors" not in node.status().report
    publish(node, {"index.html": "home"})
    words = shlex.split(block("mirror.md", "mirror add spare"))[2:]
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


def test_a_wrong_clock_throttling_and_lost_answers_only_delay_a_sync(node, bucket):
    files, chance = many(150) | {"film.mp4": random.Random(1).randbytes(9 << 20)}, random.Random(2)
    faults = [error(503, "SlowDown"), error(429, "TooManyRequests", retry_after="1"), error(500, "InternalError")]
    faults, tried = faults + [DROP, LOSE_ANSWER], set()

    def fault(request: Request) -> Answer | None:
        # Garage doesn't confirm a multipart upload twice.
        is_first = (request.method, request.key, request.query) not in tried and request.method != "POST"
        tried.add((request.method, request.key, request.query))
        return chance.choice(faults) if is_first and (chance.random() < 0.2 or "part" in request.query) else None

    bucket.proxy.fault, bucket.proxy.clock_offset = fault, 7200
    publish(node, files)
    add(node, bucket)
    wait_state(node)
    assert bucket.get("film.mp4").body == files.pop("film.mp4") and tags(files).items() <= bucket.objects().items()

    # The clock jumps, and the provider has no bulk delete.
    bucket.proxy.clock_offset = -7200
    bucket.proxy.fault = lambda request: error(501, "NotImplemented") if request.method == "POST" else None
    publish(node, many(100))
    wait_state(node)
    assert bucket.objects() == tags(many(100)) and "out of date" not in node.log()

    # Garage itself refuses a time that is days behind.
    bucket.proxy.clock_offset = -3 * 86400
    assert "Date is too old" in " ".join(run(node, "mirror", "sync").stdout.split())
    bucket.proxy.clock_offset = 0
    succeed(node, "mirror", "sync")


def test_a_bucket_that_goes_away_half_way_raises_an_alert_and_gets_the_rest_later(single, node, bucket):
    old, new = many(0, "old") | {"old.css": "old"}, many(300, "new")
    publish(node, old)
    add(node, bucket)
    wait_state(node)
    with stand_ins(single.client) as services:
        config(node, "set", "alerts.delay", "1s")
        config(node, "set", "alert.hook", inline_table(services.fields("json")))
        bucket.proxy.fault = after_puts(100, lambda _: bucket.stop())
        publish(node, new)
        assert "can't be reached" in wait_state(node, "failing")["problem"]
        single.wait_until(lambda: [each for each in services.events() if each[0] == "mirror"], "the alert arrives")
        assert single.http("/").body == b"home new" and run(node, "mirror", "sync").returncode == 1

        bucket.proxy.fault = lambda request: DROP
        bucket.start()
        kept = bucket.objects()
        assert tags(old).items() <= kept.items() and len(kept) < 200, "the old site is still whole"
        bucket.proxy.requests.clear()
        bucket.proxy.fault = lambda _: None
        wait_state(node)
        assert bucket.objects() == tags(new) and set(bucket.proxy.keys("PUT")) & set(kept) == {"index.html"}
        single.wait_until(lambda: len([each for each in services.events() if each[0] == "mirror"]) == 2, "it recovers")
    assert "mirror" not in warnings(node) and "The mirror spare has release" in succeed(node, "events")


def test_each_refusal_says_what_to_do_and_one_bad_name_holds_nothing_back(node, bucket):
    long = "/".join(["d" * 200] * 4)
    publish(node, {"index.html": "home", "bad.txt": "bad", long: "long", "stuck.txt": "1", "gone.txt": "2"})
    for fields, words in [({"bucket": "none"}, "doesn't exist"), ({"secret": "0" * 64}, "Check key_id and secret")]:
        add(node, bucket, **fields)
        assert words in json.loads(run(node, "mirror", "sync", "--json").stdout)["mirrors"][0]["problem"]

    refused = {"bad.txt": error(400, "InvalidArgument"), long: error(500, "InternalError")}
    bucket.proxy.fault = lambda request: refused.get(request.key) if request.method == "PUT" else None
    add(node, bucket)
    wait_warning(node, "bad.txt can't be written")
    assert list(bucket.objects()) == ["gone.txt", "index.html", "stuck.txt"]

    # The old page stays, and so must its files.
    refused["index.html"] = refused["bad.txt"]
    publish(node, {"index.html": "again"})
    wait_warning(node, "index.html can't be written")
    assert list(bucket.objects()) == ["gone.txt", "index.html", "stuck.txt"]

    kept = b"<DeleteResult><Error><Key>stuck.txt</Key><Code>AccessDenied</Code></Error></DeleteResult>"
    bucket.proxy.fault = lambda request: Answer(200, {}, kept) if request.method == "POST" else None
    publish(node, {"index.html": "home"})
    wait_warning(node, "stuck.txt can't be deleted: AccessDenied")
    bucket.proxy.fault = lambda _: None
    succeed(node, "mirror", "sync")
    assert list(bucket.objects()) == ["index.html"]


def test_a_damaged_file_never_reaches_the_bucket(node, bucket):
    content = random.Random(1).randbytes(9 << 20)
    publish(node, {"index.html": "home", "film.mp4": content})
    digest = hashlib.sha256(content).hexdigest()
    (path,) = Path(node.data_path).rglob(digest[2:])
    path.chmod(0o644)
    path.write_bytes(content[:-1] + bytes([content[-1] ^ 1]))
    add(node, bucket)
    assert "can't be read" in wait_state(node, "failing")["problem"] and bucket.objects() == {}


def test_a_blank_node_leaves_the_copy_alone_and_later_knows_its_objects(single, node, bucket):
    files = {"index.html": "home", "a.css": "a", "old.css": "old"}
    publish(node, files)
    add(node, bucket)
    wait_state(node)
    node.kill()
    make_blank(node)
    shutil.copytree(f"{PROJECT}/overlays/rootfs/usr/share/bramble/site", node.site_path, dirs_exist_ok=True)
    node.start()
    single.wait_until(lambda: single.http("/", node.address).status == 200, "the welcome page is there")
    bucket.proxy.requests.clear()
    add(node, bucket)
    assert "Nothing is published yet" in wait_state(node, "waiting")["problem"] and writes(bucket) == []
    del files["old.css"]
    publish(node, files)
    wait_state(node)
    assert writes(bucket) == ["-"] and bucket.objects() == tags(files)


def test_the_next_node_deletes_what_a_worker_wrote_before_it_died(formed):
    lab, leader = formed
    with garage(lab) as bucket:
        bucket.put("f/theirs.txt", "theirs")
        publish(leader, many(300))

        def sender(request: Request) -> Node:
            return next(node for node in lab.nodes if node.address == request.client[0])

        bucket.proxy.fault = after_puts(100, lambda request: sender(request).signal(signal.SIGKILL) or LOSE_ANSWER)
        add(leader, bucket)
        lab.wait_until(lambda: not all(node.running for node in lab.nodes), "the worker dies")
        bucket.proxy.fault = lambda request: DROP
        assert len({request.client[0] for request in bucket.proxy.requests}) == 1, "only one node has worked"
        others = [node for node in lab.nodes if node.running]
        lab.wait_formed(*others)
        assert len(bucket.objects()) > 50
        publish(others[0], {"index.html": "other"})
        bucket.proxy.fault = lambda _: None
        for node in others:
            wait_state(node)
            succeed(node, "mirror", "sync")
        assert bucket.objects() == tags({"index.html": "other", "f/theirs.txt": "theirs"})


def test_of_two_homes_one_works_and_the_other_takes_over(internet):
    home, parents = internet.add_home("home"), internet.add_home("parents")
    provider = internet.add_host("provider", f"{BUCKET}.s3.example.org")
    internet.start()
    home.publish({"index.html": "first"})
    internet.link(home, parents)
    with garage(home, provider.namespace, provider.address) as bucket:
        add(home.nodes[0], bucket, endpoint=f"http://s3.example.org:{PROXY_PORT}", addressing="host")
        internet.wait_until(lambda: "mirrors" in parents.nodes[0].status().report, "the setting has crossed")
        wait_state(parents.nodes[0])
        parents.publish({"index.html": "second"})
        parents.bramble("mirror", "sync")
        internet.wait_until(lambda: bucket.visit("/").body == b"second", "the bucket has the other home's release")
        assert {request.client[0] for request in bucket.proxy.requests} == {home.public_address}

        home.nodes[0].kill()
        parents.publish({"index.html": "third"})
        internet.wait_until(lambda: bucket.visit("/").body == b"third", "the other home takes over", 240)
