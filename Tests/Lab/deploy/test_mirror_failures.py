"""Mirrors while the bucket, a node or a home fails."""

import hashlib
import json
import os
import random
import shutil
import signal
from collections.abc import Iterator
from pathlib import Path

import pytest
from deploy.mirrors import add, after_puts, many, publish, succeed, tags, wait_state, writes
from harness.alert_services import inline_table, stand_ins
from harness.cluster_settings import config, make_blank, run, wait_warning, warnings
from harness.garage import BUCKET, DROP, LOSE_ANSWER, PROXY_PORT, Garage, Request, error, garage
from lab import Answer, Lab
from node import PROJECT, Node


@pytest.fixture
def node(single: Lab) -> Node:
    single.start()
    return single.wait_formed()


@pytest.fixture
def bucket(single: Lab) -> Iterator[Garage]:
    with garage(single) as server:
        yield server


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


@pytest.mark.short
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

        # The first home returns with its old site, and takes the work back.
        pictures = {f"{number}.jpg": os.urandom(100_000) for number in range(20)}
        parents.publish(pictures | {"index.html": "fourth"})
        parents.bramble("mirror", "sync")
        bucket.proxy.requests.clear()
        home.line.shape(delay=0.025, mbits=4)
        home.nodes[0].start()
        internet.wait_until(lambda: home.http("/", home.nodes[0].address).body == b"fourth", "it has caught up", 120)
        home.bramble("mirror", "sync")
        assert bucket.proxy.requests[-1].client[0] == home.public_address and writes(bucket) == []
