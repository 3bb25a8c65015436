"""What caches between a node and its visitors may rely on (RFC 9110, RFC 9111)."""

import random

import pytest
from harness.raw_http import content, exchange, replies
from lab import Answer, Lab
from web.made_up import SITE, Request, write_site

CODINGS = ["gzip", "br", "identity", "gzip, br", "br;q=0.5, gzip", "*;q=0", ""]
PATHS = ["/", "/files/long.txt", "/css/site.css", "/files/noise.bin", "/blog/first-post", "/files/data.json"]
# RFC 9110 §15.4.5.
OF_A_304 = ("cache-control", "content-location", "etag", "expires", "vary")


class Cache:
    """One that asks each time, as it is told, and says what it has (RFC 9111 §4.1, §4.3)."""

    def __init__(self, lab: Lab):
        self._lab = lab
        self._stored: dict[str, list[tuple[str, Answer]]] = {}
        self.spared = 0

    def get(self, path: str, coding: str, address: str) -> Answer:
        """The answer that a visitor of the cache gets."""
        stored = self._stored.setdefault(path, [])
        known = ", ".join(answer.headers["etag"] for _, answer in stored)
        headers = {"Accept-Encoding": coding} | ({"If-None-Match": known} if known else {})
        answer = self._lab.http(path, address=address, headers=headers)
        if answer.status == 304:
            self.spared += 1
            answer = next(old for _, old in stored if old.headers["etag"] == answer.headers["etag"])
        assert answer.status == 200, answer
        # One of another coding stays if Vary says that it is for others.
        varies = answer.headers.get("vary") == "Accept-Encoding"
        stored[:] = [(other, old) for other, old in stored if varies and other != coding] + [(coding, answer)]
        return answer


@pytest.mark.short
def test_a_cache_before_all_nodes_never_has_an_old_or_a_strange_answer(formed):
    lab, leader = formed
    made = random.Random(1)
    cache = Cache(lab)
    for text in ("first", "second", "third"):
        write_site(leader.site_path)
        with open(f"{leader.site_path}/files/long.txt", "w", encoding="utf-8") as file:
            file.write(text * 1000)
        leader.reload()
        lab.wait_until(
            lambda text=text: all(
                lab.http("/files/long.txt", address=node.address).body == text.encode() * 1000 for node in lab.nodes
            ),
            "all nodes have it",
        )
        for _ in range(60):
            coding = made.choice(CODINGS)
            answer = cache.get("/files/long.txt", coding, made.choice(lab.nodes).address)
            assert content(answer) == text.encode() * 1000
            used = answer.headers.get("content-encoding", "identity")
            assert used == "identity" or used in coding
    assert cache.spared > 100


@pytest.fixture(scope="module")
def served():
    """One node with the site, shared by tests that only read."""
    with Lab(1) as lab:
        write_site(lab.nodes[0].site_path)
        lab.start()
        lab.wait_formed()
        yield lab


def test_a_304_says_what_the_200_would_say(served):
    for path in PATHS:
        for coding in CODINGS:
            full = served.http(path, headers={"Accept-Encoding": coding})
            etag = full.headers["etag"]
            short = served.http(path, headers={"Accept-Encoding": coding, "If-None-Match": f'"a", W/{etag}'})
            assert (short.status, short.body) == (304, b"")
            assert [short.headers.get(name) for name in OF_A_304] == [full.headers.get(name) for name in OF_A_304]
            assert "content-encoding" not in short.headers or "content-encoding" in full.headers


def test_head_says_what_get_says(served):
    for path in [*PATHS, "/blog", "/missing", "/files/%zz"]:
        for coding in CODINGS:
            both = [served.http(path, method=method, headers={"Accept-Encoding": coding}) for method in ("GET", "HEAD")]
            full, head = ({**answer.headers, "date": ""} for answer in both)
            assert (both[0].status, full, b"") == (both[1].status, head, both[1].body), path


def test_versions_of_a_file_have_an_etag_each(served):
    for path in PATHS:
        answers = [served.http(path, headers={"Accept-Encoding": coding}) for coding in CODINGS]
        versions = {(answer.headers["etag"], answer.body) for answer in answers}
        assert len(versions) == len({etag for etag, _ in versions}) == len({body for _, body in versions})
        # Who gets the file as it is must know, too, that others don't.
        assert len({answer.headers.get("vary") for answer in answers}) == 1


def test_a_download_that_broke_off_goes_on_in_the_version_that_it_began_with(served):
    for coding in ("gzip", "br", "identity"):
        headers = {"Accept-Encoding": coding}
        whole = served.http("/files/long.txt", headers=headers)
        rest = served.http(
            "/files/long.txt", headers={**headers, "Range": "bytes=20-", "If-Range": whole.headers["etag"]}
        )
        assert (rest.status, whole.body[:20] + rest.body) == (206, whole.body)
        assert rest.headers.get("content-encoding") == whole.headers.get("content-encoding")


def test_what_is_accepted_may_be_said_in_two_lines(served):
    lines = (("Host", "a"), ("Connection", "close"), ("Accept-Encoding", "br;q=0, zstd;q=0"), ("Accept-Encoding", "*"))
    request = Request("GET", "/files/long.txt", lines).text("", "")
    [answer] = replies(exchange(served.client, (served.nodes[0].address, 80), request), ["GET"])
    assert answer.headers.get("content-encoding") == "gzip"
    assert content(answer) == SITE["files/long.txt"]
