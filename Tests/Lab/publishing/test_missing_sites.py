"""No visitor gets 503 while another node has the page, and a node that can't write doesn't block publishing."""

import base64
import contextlib
import http.client
import json
import os
import signal
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import https, uploads
from harness.cluster_settings import PLUM, config
from harness.commands import command
from harness.floating import active, moved
from harness.outside_client import put_client_outside
from harness.releases import write
from harness.sharing import SHARED, wait_answering, wait_shared
from harness.small_disks import on_a_disk_of
from lab import FLOATING, Lab
from namespace import firewall, socket_in
from node import Node

BLOG, SHOP = "blog.example.org", "shop.example.org"
# A large file never arrives, but a small page does.
STALLED_COPY = "tcp sport 7374 meta length > 1200 drop;"


def publish(node: Node, host: str | None, text: str, *options: str, megabytes: int = 0) -> str:
    """Publishes a site whose pages say `text`, and returns the command's output on one line."""
    folder = f"{node.lab.directory}/{text}"
    for place in ("", "private/", "club/"):
        write(f"{folder}/{place}index.html", text)
    write(f"{folder}/_headers", "/club/*\n  Basic-Auth: ann:plum\n")
    Path(folder, "large").write_bytes(os.urandom(megabytes << 20))
    done = command(node, "publish", "--force", *options, *(("--site", host) if host else ()), folder)
    assert done.returncode == 0, done.stdout + done.stderr
    return " ".join((done.stdout + done.stderr).split())


def seen(lab: Lab, host: str, address: str = FLOATING, path: str = "/", **headers: str) -> set[str | int]:
    """What 16 visitors get: the page, or else the status."""
    answers = [lab.http(path, address=address, headers={"Host": host, **headers}, timeout=20) for _ in range(16)]
    return {answer.body.decode() if answer.status == 200 else answer.status for answer in answers}


def wait_serving(node: Node) -> None:
    node.lab.wait_until(lambda: node.lab.http("/.bramble/health", address=node.address).status == 200, "it serves")


@contextlib.contextmanager
def unwritable(node: Node, fault: str) -> Iterator[None]:
    """Makes the small disk of a running node read-only or full."""
    begin, end = {
        "read-only": ('mount -o remount,ro "$0"', 'mount -o remount,rw "$0"'),
        "full": ('! head -c 64m /dev/zero >"$0/filler"', 'rm "$0/filler"'),
    }[fault]
    inside = ["nsenter", f"--mount=/proc/{node.pid}/ns/mnt", "sh", "-c"]
    subprocess.run([*inside, begin, node.data_path], check=True)
    yield
    subprocess.run([*inside, end, node.data_path], check=True)


def start_with_small_holder(lab: Lab) -> None:
    """The first node has a disk of 8 MB, and the floating address."""
    holder, *others = lab.nodes
    holder.start(through=on_a_disk_of(holder, "8m"))
    lab.wait_formed(holder)
    lab.start(*others)
    assert lab.wait_formed() is holder


@pytest.mark.parametrize("fault", ["copying", "no room", "closed port"])
def test_a_new_node_that_lacks_a_site_turns_nobody_away(fault):
    with Lab(2, SHARED) as lab:
        first, new = lab.nodes
        first.start()
        lab.wait_formed(first)
        publish(first, BLOG, "blog", megabytes=10)
        firewall(new, *{"copying": [STALLED_COPY], "no room": [], "closed port": ["tcp dport 7374 drop;"]}[fault])
        new.start(through=on_a_disk_of(new, "8m" if fault == "no room" else "40m"))
        wait_serving(new)
        lab.stays_true(lambda: seen(lab, BLOG) == {"blog"}, "all visitors get the blog", seconds=3)
        if fault != "closed port":
            assert seen(lab, BLOG, new.address) == {"blog"}
        firewall(new)
        if fault == "no room":
            publish(first, BLOG, "smaller")
        wait_answering(lab, lab.nodes)


def test_two_nodes_that_each_lack_a_site_serve_both():
    with Lab(2, SHARED) as lab:
        for node in lab.nodes:
            node.start(through=on_a_disk_of(node, "16m"))
        wait_shared(lab)
        first, second = lab.nodes
        with unwritable(second, "full"):
            publish(first, BLOG, "blog", megabytes=10)
            lab.wait_until(lambda: seen(lab, BLOG, second.address) == {"blog"}, "it knows of the blog")
            firewall(second, STALLED_COPY)
        assert "no space" in publish(second, SHOP, "shop", megabytes=10)
        firewall(second)
        lab.wait_until(lambda: seen(lab, SHOP, first.address) == {"shop"}, "it knows of the shop")
        wait_answering(lab, lab.nodes)
        lab.stays_true(lambda: (seen(lab, BLOG), seen(lab, SHOP)) == ({"blog"}, {"shop"}), "both are served", 3)


def test_a_holder_without_room_passes_requests_on_and_private_pages_stay_private():
    with Lab(2, {"https": {"enabled": True}}) as lab:
        start_with_small_holder(lab)
        holder, other = lab.nodes
        config(other, "set", 'protect."/private".users.ann', PLUM)
        assert "no space" in publish(other, BLOG, "blog", megabytes=10)
        lab.wait_until(lambda: BLOG in command(holder, "sites").stdout, "the holder knows of the blog")
        assert seen(lab, BLOG) == seen(lab, BLOG, holder.address) == {"blog"}
        right, wrong = ("Basic " + base64.b64encode(login).decode() for login in (b"ann:plum", b"ann:pear"))
        for path in ("/private/", "/club/"):
            assert seen(lab, BLOG, holder.address, path) == {401}
            assert seen(lab, BLOG, holder.address, path, Authorization=right) == {"blog"}
            assert lab.http(path, holder.address, headers={"Host": BLOG, "Authorization": wrong}).status == 401
        draft = json.loads(publish(other, BLOG, "draft", "--draft", "--json", megabytes=9))["outcome"]["draft"]
        cookie = lab.http("/" + draft.split("/", 3)[3], holder.address).headers["set-cookie"].split(";")[0]
        assert seen(lab, BLOG, holder.address, Cookie=cookie) == {"draft"}
        assert moved(lab, holder) is other

        config(other, "set", "https.redirect", "true")
        lab.wait_until(lambda: seen(lab, BLOG, holder.address) == {301}, "plain HTTP is redirected")
        assert seen(lab, BLOG, holder.address, "/", **{"X-Forwarded-For": "192.0.2.1"}) == {"blog"}
        large = https.curl(lab, "-k", "--http2", "--resolve", f"{BLOG}:443:{holder.address}", f"https://{BLOG}/large")
        assert large.stdout == Path(lab.directory, "blog/large").read_bytes(), large.stderr


@pytest.mark.parametrize("fault", ["read-only", "full"])
def test_a_holder_that_cannot_write_does_not_block_publishing(fault):
    with Lab(2, SHARED) as lab:
        start_with_small_holder(lab)
        holder, other = lab.nodes
        with unwritable(holder, fault):
            for host, text in ((BLOG, "blog"), (None, "new"), (SHOP, "shop")):
                assert ("no space" if fault == "full" else "can't be written") in publish(other, host, text)
                assert seen(lab, host or FLOATING) == {text}
        lab.wait_until(lambda: lab.http("/").served_by == holder.name, "it takes visitors again", timeout=120)


def test_a_lagging_node_shows_its_owner_the_reason_and_visitors_from_the_internet_the_page():
    with Lab(2, SHARED) as lab:
        start_with_small_holder(lab)
        small, other = lab.nodes
        publish(other, None, "new", megabytes=10)
        lab.wait_until(lambda: seen(lab, small.address, small.address) == {503}, "it is out of service")
        put_client_outside(lab)
        assert seen(lab, small.address, small.address) == {"new"}
        assert lab.http("/.bramble/health", small.address).status == 503


def test_a_lagging_node_passes_all_requests_on_if_there_is_no_floating_address():
    with Lab(2, {"floating": {"addresses": []}}) as lab:
        small, other = lab.nodes
        small.start(through=on_a_disk_of(small, "8m"))
        other.start()
        lab.wait_until(lambda: len(other.status().alive) == 2, "they have met")
        publish(other, None, "new", megabytes=10)
        lab.wait_until(lambda: lab.http("/.bramble/health", small.address).status == 503, "it is out of service")
        assert seen(lab, small.address, small.address) == {"new"}


def connect(lab: Lab, browser: http.client.HTTPConnection, address: str) -> None:
    """Gives the browser a new connection from the lab's client. It opens none by itself."""
    browser.close()
    browser.auto_open = 0
    browser.sock = socket_in(lab.client, socket.AF_INET, socket.SOCK_STREAM)
    browser.sock.settimeout(20)
    browser.sock.connect((address, 80))


def test_a_visitor_who_stays_connected_to_a_node_that_falls_behind_gets_the_new_page():
    with Lab(2, SHARED) as lab, contextlib.closing(http.client.HTTPConnection(FLOATING)) as browser:
        holder, behind = lab.nodes
        holder.start()
        lab.wait_formed(holder)
        behind.start(through=on_a_disk_of(behind, "8m"))

        def visit() -> tuple[int, str | None, bytes]:
            browser.request("GET", "/")
            answer = browser.getresponse()
            return answer.status, answer.getheader("X-Served-By"), answer.read()

        def reaches_it() -> bool:
            connect(lab, browser, FLOATING)
            return visit()[1] == behind.name

        lab.wait_until(reaches_it, "the browser has a connection to the second node")
        with unwritable(behind, "read-only"):
            publish(holder, None, "new")
            assert visit() == (200, behind.name, b"new")
            config(holder, "set", 'protect."/".users.ann', PLUM)
            lab.wait_until(lambda: "newer settings" in str(behind.status().report), "it lacks the settings, too")
            assert visit()[:2] == (401, behind.name)


def test_a_node_that_stops_finishes_the_downloads_that_were_passed_on_to_it():
    with Lab(2, SHARED) as lab, contextlib.closing(http.client.HTTPConnection(BLOG)) as browser:
        start_with_small_holder(lab)
        small, other = lab.nodes
        # More than the socket buffers on the way hold. Since Linux 6.16, a receive buffer grows to 32 MB.
        publish(other, BLOG, "blog", megabytes=48)
        moved(lab, small)
        connect(lab, browser, small.address)
        browser.request("GET", "/large")
        download = browser.getresponse()
        other.signal(signal.SIGTERM)
        lab.stays_true(lambda: other.running, "it waits for the visitor", seconds=3)
        assert download.read() == Path(lab.directory, "blog/large").read_bytes()
        lab.wait_until(lambda: not other.running, "then it stops", timeout=30)


@pytest.mark.parametrize("fault", ["read-only", "full"])
def test_uploads_to_the_floating_address_reach_a_node_that_can_write(fault):
    with Lab(2, SHARED) as lab:
        start_with_small_holder(lab)
        holder, other = lab.nodes
        token = uploads.new_token(other)
        uploads.pack(lab, "sent")
        with unwritable(holder, fault):
            lab.wait_until(lambda: active(lab) is other, "the other node has the address", timeout=30)
            wait_answering(lab, [other])
            status, text = uploads.curl(lab, None, token, "-T", "site.zip")
            assert status == 200 and seen(lab, FLOATING) == {"sent"}, text


@pytest.mark.parametrize("host", [FLOATING, BLOG])
def test_the_first_visitor_after_a_start_gets_the_page(host):
    with Lab(2) as lab:
        lab.start()
        leader = lab.wait_formed()
        (node,) = lab.backups(leader)
        publish(leader, None if host == FLOATING else host, "page")
        assert node.stop() == 0
        # Without its peer's status, the node waits for a whole second.
        firewall(node, "udp dport 7373 drop;")
        node.start()
        assert lab.wait_until(lambda: seen(lab, host, node.address), "it listens") == {"page"}
