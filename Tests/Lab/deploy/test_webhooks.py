"""Webhooks: the forms of each host, their limits, and a real Gitea."""

import base64
import contextlib
import os
import socket
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from deploy.bucket_sources import HOOK, add_source, source, webhook
from deploy.webhook_samples import Sample, all_samples, github, gitlab
from harness.cluster_settings import config
from harness.dashboard import set_password
from harness.dashboard_access import call, scoped_token, sign_in
from harness.gitea import Gitea
from harness.sandboxes import Sandboxes
from lab import FLOATING, Lab
from namespace import socket_in, within
from node import PROJECT, Node

sys.path.append(f"{PROJECT}/Tests/Manual")
from blocks import block  # noqa: E402

CLIENT = "10.77.0.200"


class EmptyBucket(ThreadingHTTPServer):
    """A bucket that counts its listings. A source lists it once for each poll."""

    polls = 0

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = b"<ListBucketResult><IsTruncated>false</IsTruncated></ListBucketResult>"
            self.server.polls += 1
            self.send_response_only(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    def server_bind(self) -> None:
        """Binds without the lookup of a name."""
        self.socket.bind(self.server_address)


@pytest.fixture
def polled(single: Lab) -> Iterator[tuple[Node, EmptyBucket]]:
    """A node whose source has been polled once."""
    with within(single.client, lambda: EmptyBucket((CLIENT, 9000), EmptyBucket.Handler)) as bucket:
        threading.Thread(target=bucket.serve_forever, daemon=True).start()
        try:
            single.start()
            node = single.wait_formed()
            add_source(node, {"bucket": "my-site", "endpoint": f"http://{CLIENT}:9000"}, "3600s")
            single.wait_until(lambda: bucket.polls, "the source is polled")
            yield node, bucket
        finally:
            bucket.shutdown()


def begin(node: Node, sample: Sample, framing: str = "", path: str = HOOK) -> socket.socket:
    """Sends only the head of a request."""
    connection = socket_in(node.lab.client, socket.AF_INET, socket.SOCK_STREAM)
    connection.settimeout(60)
    connection.connect((node.address, 80))
    connection.sendall(sample.head(path, node.address, framing))
    return connection


def send(node: Node, sample: Sample, path: str = HOOK) -> int:
    """The status with which a node answers. An HTTP library would add headers of its own."""
    with begin(node, sample, path=path) as connection, connection.makefile("rb") as answer:
        connection.sendall(sample.body)
        return int(answer.readline().split()[1])


@pytest.mark.short
def test_each_host_passes_with_the_secret_and_with_no_other(polled):
    node, bucket = polled
    assert send(node, github("")) == 404, "a source has no webhook at first"
    secret = webhook(node)["secret"]
    # An empty bucket is retried after 10 s, and then less often. The next retry must not look like a webhook's poll.
    seen = bucket.polls
    node.lab.wait_until(lambda: bucket.polls > seen, "the source is retried", 120)
    before = bucket.polls
    # The tenth refusal would make this sender wait.
    wrong = [sample for name, sample in all_samples("another secret").items() if "ping" not in name]
    assert {send(node, sample) for sample in wrong} == {403}
    assert send(node, Sample({}, b"{}")) == send(node, github(secret)._replace(body=b"{}")) == 403
    assert send(node, github(secret), HOOK + "2") == 404 and node.lab.http(HOOK).status == 405
    assert bucket.polls == before
    statuses = {name: send(node, sample) for name, sample in all_samples(secret).items()}
    assert set(statuses.values()) == {200}, statuses
    # The next retry is at least 20 s away.
    node.lab.wait_until(lambda: bucket.polls > before, "the source is polled", 12)
    assert source(node)["webhook"] == HOOK
    assert b'bramble_webhooks_total{result="accepted"} 8' in node.lab.http("/.bramble/metrics").body
    assert secret not in node.log() + str(node.status().report) + config(node, "history") + config(node, "show")


def test_the_secret_is_shown_replaced_and_removed(polled):
    node, _ = polled
    script = f'sudo() {{ shift; {" ".join(node.command())} "$@" --socket {node.socket_path}; }}\n'
    shown = subprocess.run(
        ["bash", "-ec", script + block("webhooks.md", "source webhook")], capture_output=True, text=True, check=True
    ).stdout
    first = webhook(node)
    assert first["secret"] in shown and first["url"] in shown and first["url"].endswith(HOOK)
    set_password(node)
    admin, path = sign_in(node), "/api/sources/blog/webhook"
    assert call(node, "GET", path, admin) == (200, first)
    assert call(node, "GET", path, scoped_token(node, "read"))[0] == 403
    secrets = [first["secret"], webhook(node, "--new")["secret"], call(node, "POST", path, admin)[1]["secret"]]
    assert [send(node, github(secret)) for secret in secrets] == [403, 403, 200]
    curl = ["nsenter", f"--net=/run/netns/{node.lab.client}", "--", "bash", "-ec"]
    command = block("webhooks.md", "curl").replace("https://blog.example.org", f"http://{node.address}")
    subprocess.run([*curl, command], env=os.environ | {"SECRET": secrets[2]}, check=True, timeout=60)
    assert "secret" not in call(node, "DELETE", path, admin)[1] and send(node, github(secrets[2])) == 404

    signing_token = "whsec_" + base64.b64encode(os.urandom(32)).decode()
    config(node, "set", "source.blog.webhook_secret", signing_token)
    signed = gitlab(signing_token, is_signed=True)
    assert send(node, signed) == send(node, gitlab(signing_token)) == 200
    assert send(node, signed._replace(body=b"{}")) == 403
    assert "secret" not in webhook(node, "--remove") and "webhook" not in source(node)


def test_large_slow_and_many_requests_are_limited(polled):
    node, bucket = polled
    secret = webhook(node)["secret"]
    assert send(node, github(secret, payload={"padding": "x" * 20_000_000})) == 200
    with begin(node, github(secret), "Content-Length: 30000000") as connection:
        assert connection.recv(12).endswith(b" 413")
    with begin(node, github(secret), "Transfer-Encoding: chunked") as connection:
        connection.sendall(b"%x\r\n" % (26 << 20) + b"x" * (26 << 20))
        assert connection.recv(12).endswith(b" 413")
    with begin(node, github(secret), "Content-Length: 10") as connection:
        assert send(node, github(secret)) == 200, "a slow request delays no other"
        assert connection.recv(12).endswith(b" 422")

    before, began = bucket.polls, time.monotonic()
    assert {send(node, github(secret)) for _ in range(100)} == {200}
    node.lab.wait_until(lambda: bucket.polls > before, "the source is polled", 30)
    assert bucket.polls - before <= time.monotonic() - began + 3, "triggers are merged into one a second"
    node.lab.wait_until(lambda: send(node, github("wrong")) == 429, "a sender with a wrong secret has to wait")
    assert node.log().count("was refused") <= 2


@pytest.mark.parametrize("content_type", ["json", "form"])
def test_a_push_to_gitea_is_live_at_once_whichever_node_is_called(lab, content_type):
    with Gitea(lab) as gitea, contextlib.ExitStack() as stack:
        for node in lab.nodes:
            node.start(environment=stack.enter_context(Sandboxes(node)).environment)
        lab.wait_settled()
        repository = gitea.repository("blog")
        repository.push({"index.html": "first"})
        add_source(lab.nodes[0], {"repository": repository.url}, "3600s")
        secret = webhook(lab.nodes[1])["secret"]
        lab.wait_until(lambda: lab.http("/").body == b"first", "the first commit is live")
        for address in [node.address for node in lab.nodes] + [FLOATING]:
            for hook in gitea.api("GET", "/repos/ada/blog/hooks"):
                gitea.api("DELETE", f"/repos/ada/blog/hooks/{hook['id']}")
            repository.add_webhook(f"http://{address}{HOOK}", secret, content_type)
            repository.push({"index.html": address}, "Grüße & 100% + more")
            lab.wait_until(lambda address=address: lab.http("/").body == address.encode(), f"{address} passes it on")
