"""Made-up requests to Bramble and to nginx with the same files: whatever differs is explained here, or wrong."""

from email.utils import formatdate
from itertools import chain

import pytest
from harness.nginx import Nginx
from harness.raw_http import content, exchange, replies
from lab import Answer, Lab
from web.made_up import TARGETS, Request, requests, write_site
from web.nginx_rules import RULES, Answers

SEED, COUNT = 1, 1500
# Sent right behind each request: if it is answered, too, the connection has gone on.
NEXT = b"GET /files/digits.txt HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"
# What few seeds make up.
RARE = [
    Request("GET", "/v1.2?", (("Host", "a"),)),
    Request("GET", "/", (("Host", "a"), ("Connection", "x, close"), ("Connection", "keep-alive"))),
    Request("GET", "/", (("Host", "a"), ("Expect", "100-continue"), ("Content-Length", "5")), body=b"hello"),
]
FIELDS = ("content-type", "content-range", "content-encoding", "location", "allow", "vary", "accept-ranges")


class Server:
    """One of both."""

    def __init__(self, lab: Lab, address: str):
        self._place = lab.client, (address, 80)
        self._known: dict[str, tuple[str, str]] = {}

    def _says_of(self, target: str) -> tuple[str, str]:
        """The ETag and the date that it gives a target."""
        if target not in self._known:
            plain = Request("GET", target, (("Host", "a"), ("Connection", "close"))).text("", "")
            headers = replies(exchange(*self._place, plain), ["GET"])[0].headers
            self._known[target] = headers.get("etag", '"none"'), headers.get("last-modified", formatdate(usegmt=True))
        return self._known[target]

    def ask(self, request: Request) -> list[Answer]:
        """The answers to a request, and to another behind it if the connection goes on."""
        answered = exchange(*self._place, request.text(*self._says_of(request.target)) + NEXT)
        return replies(answered, [request.method, "GET"])


def respects(found: list[Answer]) -> dict[str, object]:
    """What is compared of an answer. Only pages of the site are, not those that a server brings itself."""
    first = found[0]
    return {
        "status": first.status,
        "connection": len(found) > 1,
        **{name: first.headers.get(name) for name in FIELDS},
        "etag": "etag" in first.headers,
        "content": content(first) if first.status in (200, 206, 404) else b"",
    }


def ends_as_it_says(request: Request, found: list[Answer]) -> bool:
    """Whether the connection ends after an answer that says so, and after no other (RFC 9112 §9.3, §9.6)."""
    says = found[0].headers.get("connection", "close" if request.version == "HTTP/1.0" else "keep-alive")
    return (len(found) == 1) == (says.lower() == "close")


def differences(request: Request, ours: dict[str, object], theirs: dict[str, object]) -> dict[str, Answers]:
    """Where both differ. Answers with two statuses have nothing else to compare but whether the connection goes on."""
    compared = ours if ours["status"] == theirs["status"] else ("status", "connection")
    statuses = ours["status"], theirs["status"]
    return {
        name: Answers(request, ours[name], theirs[name], *statuses) for name in compared if ours[name] != theirs[name]
    }


@pytest.fixture(scope="module")
def served():
    """One node with the site, shared by tests that only read."""
    with Lab(1) as lab:
        write_site(lab.nodes[0].site_path)
        lab.start()
        lab.wait_formed()
        yield lab


def test_answers_differ_from_those_of_nginx_only_where_there_is_a_reason(served):
    node = served.nodes[0]
    unexplained, used = [], set()
    with Nginx(served.client, node.site_path, f"{served.directory}/nginx"):
        servers = Server(served, node.address), Server(served, "127.0.0.1")
        for request in chain(RARE, requests(SEED, COUNT)):
            ours, theirs = (server.ask(request) for server in servers)
            if not ends_as_it_says(request, ours):
                unexplained.append(f"{request}: the connection doesn't end as {ours[0].headers} say")
            for respect, answers in differences(request, respects(ours), respects(theirs)).items():
                reasons = [rule.why for rule in RULES if rule.respect == respect and rule.fits(answers)]
                used.update(reasons)
                if not reasons:
                    unexplained.append(f"{respect}: {answers}")
    assert not unexplained, f"{len(unexplained)} differences, wrong or for nginx_rules.py:\n" + "\n".join(unexplained)
    assert [rule.why for rule in RULES if rule.why not in used] == [], "nothing differs like this any more"


def test_requests_sent_at_once_are_answered_in_order(served):
    node = served.nodes[0]
    asked = [Request("GET", target, (("Host", "a"),)) for target in TARGETS]
    server = Server(served, node.address)
    alone = [content(server.ask(request)[0]) for request in asked]
    together = b"".join(request.text("", "") for request in asked) + NEXT
    found = replies(exchange(served.client, (node.address, 80), together), ["GET"] * (len(asked) + 1))
    assert [content(reply) for reply in found] == [*alone, b"0123456789"]


def test_a_refused_head_has_no_content(served):
    answer = exchange(served.client, (served.nodes[0].address, 80), b"HEAD / HTTP/1.1\r\nNo-Host: 1\r\n\r\n")
    assert answer.startswith(b"HTTP/1.1 400 ")
    assert answer.endswith(b"\r\n\r\n")


def test_an_empty_file_is_sent_to_those_who_always_ask_for_a_part(served):
    assert served.http("/files/empty.txt", headers={"Range": "bytes=0-1048575"}).status == 200
