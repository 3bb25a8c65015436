"""Which home follows a source, and what the other homes know of it."""

import contextlib
from collections.abc import Iterator

from deploy.bucket_sources import HOOK, MARKER, add_source, downloads, source, upload, webhook
from deploy.webhook_samples import github
from harness.garage import Garage, garage
from harness.internet import Internet
from harness.linked_sites import linked, page, wait_page
from lab import Lab


@contextlib.contextmanager
def bucket(internet: Internet, home: Lab) -> Iterator[Garage]:
    """Garage on the Internet, with the site "one"."""
    host = internet.add_host("bucket")
    with garage(home, host.namespace, host.address) as server:
        upload(server, {"index.html": "one"})
        yield server


def pollers(server: Garage) -> set[str]:
    """The addresses from which the bucket was read."""
    return {request.client[0] for request in server.proxy.requests}


def release_count(home: Lab) -> int:
    """The number of the main site's releases."""
    return len(home.nodes[0].status().report["site"]["releases"])


def test_one_home_publishes_and_the_next_takes_over_without_repeating_it(internet):
    home, parents = linked(internet, nodes=2)
    with bucket(internet, home) as server:
        add_source(parents.nodes[0], server.fields(marker=MARKER), "3600s")
        secret = webhook(parents.nodes[0])["secret"]
        wait_page(parents, "one")
        for node in parents.nodes:
            upload(server, {"index.html": node.name})
            sample = github(secret)
            assert parents.http(HOOK, node.address, "POST", sample.headers, body=sample.body).status == 200
            wait_page(parents, node.name)
        assert pollers(server) == {home.public_address}
        internet.wait_until(lambda: source(parents.nodes[1]).get("state") == "live", "the other home knows")
        parents.bramble("rollback")
        rolled_back = parents.nodes[0].name
        wait_page(home, rolled_back)

        home.nodes[0].kill()
        downloads(server)
        internet.wait_until(lambda: pollers(server) - {home.public_address}, "the second home polls", 180)
        parents.stays_true(lambda: page(parents) == rolled_back.encode(), "the rollback stays", 3)
        assert downloads(server) == []
        upload(server, {"index.html": "two"})
        assert parents.http(HOOK, parents.nodes[0].address, "POST", sample.headers, body=sample.body).status == 200
        wait_page(parents, "two")

        downloads(server)
        count = release_count(parents)
        home.nodes[0].start()
        wait_page(home, "two")
        internet.wait_until(lambda: home.public_address in pollers(server), "the first home polls again")
        parents.stays_true(lambda: release_count(parents) == count, "nothing is published again", 3)
        assert downloads(server) == []


def test_a_home_that_only_follows_never_takes_over(internet):
    home, parents = linked(internet, "--follow-only", "--share-credentials")
    with bucket(internet, home) as server:
        add_source(home.nodes[0], server.fields(marker=MARKER))
        wait_page(parents, "one")
        internet.wait_until(lambda: source(parents.nodes[0]).get("state") == "live", "the follower knows")
        home.nodes[0].kill()
        parents.stays_true(lambda: pollers(server) == {home.public_address}, "the follower doesn't poll", 45)
