"""Why Bramble's answers may differ from nginx's: a rule for each kind of difference, and where it is written."""

from collections.abc import Callable
from typing import NamedTuple
from urllib.parse import unquote

from web.made_up import Request


class Answers(NamedTuple):
    """What both said of a request in one respect."""

    request: Request
    ours: object
    theirs: object
    # The statuses.
    status: int
    their_status: int


class Rule(NamedTuple):
    """Why Bramble may differ in one respect."""

    respect: str
    why: str
    fits: Callable[[Answers], object]


def is_split(request: Request) -> bool:
    """Whether a header comes twice."""
    names = [name.lower() for name, _ in request.headers]
    return len(names) != len(set(names))


def is_odd_range(request: Request) -> bool:
    """Whether it asks for several ranges, or for what is no range."""
    first, dash, last = request.value("range").removeprefix("bytes=").partition("-")
    valid = dash and (first or last) and all(part.isdecimal() or not part for part in (first, last))
    return not valid or bool(first and last and int(first) > int(last))


def takes_compressed(request: Request) -> bool:
    """Whether it gets gzip or brotli where there is any."""
    for coding in request.value("accept-encoding").lower().replace(" ", "").split(","):
        name, _, weight = coding.partition(";q=")
        if name in ("gzip", "x-gzip", "*") and float(weight or 1) > 0:
            return True
    return False


RULES = [
    Rule(
        "status",
        "only GET, HEAD and OPTIONS are allowed, wherever (RFC 9110 §15.5.6)",
        lambda a: a.ours == 405 and a.request.method in ("POST", "PUT", "DELETE", "PATCH", "TRACE"),
    ),
    Rule(
        "status",
        "a method that isn't known; methods are case-sensitive (RFC 9110 §9.1, §15.6.2)",
        lambda a: a.ours == 501 and a.request.method in ("BREW", "get"),
    ),
    Rule(
        "status",
        "OPTIONS says what is allowed (RFC 9110 §9.3.7)",
        lambda a: a.request.method == "OPTIONS" and a.ours == 204,
    ),
    Rule(
        "status",
        "nothing is above the root, so `..` stays there (RFC 3986 §5.2.4)",
        lambda a: a.theirs == 400 and a.status < 500 and a.request.target.startswith("/../"),
    ),
    Rule(
        "status",
        "a list may be split into several lines (RFC 9110 §5.3)",
        lambda a: a.theirs == 400 and a.status < 500 and is_split(a.request),
    ),
    Rule(
        "status",
        "a folder without a page is not shown to exist (RFC 9110 §15.5.4)",
        lambda a: a.ours == 404 and a.theirs in (301, 403),
    ),
    Rule(
        "status",
        "a path in another case leads to its only match (docs/reference/web-server.md)",
        lambda a: (a.ours, a.theirs) == (301, 404) and any(map(str.isupper, unquote(a.request.target.split("?")[0]))),
    ),
    Rule(
        "status",
        "ranges are for GET only (RFC 9110 §14.2)",
        lambda a: a.request.method == "HEAD" and a.request.has("range") and a.ours == 200 and a.theirs in (206, 416),
    ),
    Rule(
        "status",
        "several ranges, and what is none, may be ignored (RFC 9110 §14.2)",
        lambda a: a.ours == 200 and a.theirs in (206, 416) and is_odd_range(a.request),
    ),
    Rule(
        "status",
        "a file without a date is no match for one in If-Range (RFC 9110 §13.1.5)",
        lambda a: a.ours == 200 and a.theirs in (206, 416) and a.request.value("if-range") == "DATE",
    ),
    Rule(
        "status",
        "a range may end anywhere beyond the end (RFC 9110 §14.1.2)",
        lambda a: (a.ours, a.theirs) == (206, 416) and a.request.value("range").endswith("-18446744073709551615"),
    ),
    Rule(
        "status",
        "a part of a file is sent also to those who accept compression (RFC 9110 §14.2)",
        lambda a: a.ours in (206, 416) and a.theirs == 200 and takes_compressed(a.request),
    ),
    Rule(
        "status",
        "If-Modified-Since doesn't count for a file without a date (RFC 9110 §13.1.3)",
        lambda a: a.ours in (200, 206, 416) and a.theirs == 304 and not a.request.has("if-none-match"),
    ),
    Rule(
        "status",
        "If-Modified-Since doesn't count beside If-None-Match (RFC 9110 §13.1.3)",
        lambda a: a.ours == 304 and a.request.has("if-modified-since") and a.request.has("if-none-match"),
    ),
    Rule(
        "status",
        "If-Unmodified-Since doesn't count for a file without a date (RFC 9110 §13.1.4)",
        lambda a: a.theirs == 412 and a.request.has("if-unmodified-since"),
    ),
    Rule(
        "status",
        "a compressed version has its own ETag, and the client would get that one (RFC 9110 §8.8.3.3)",
        lambda a: (a.ours == 412 or a.theirs == 304) and takes_compressed(a.request),
    ),
    Rule(
        "connection",
        "it may go on after an error if the next request's beginning is clear (RFC 9112 §9.3)",
        lambda a: a.ours and a.their_status >= 400,
    ),
    Rule(
        "connection",
        "nobody needs a GET with chunks: they aren't read, and the connection ends (RFC 9110 §9.3.1)",
        lambda a: not a.ours and a.request.has("transfer-encoding"),
    ),
    Rule(
        "connection",
        "`close` counts whatever else is said (RFC 9112 §9.3)",
        lambda a: not a.ours and "close" in a.request.value("connection").lower(),
    ),
    Rule(
        "connection",
        "whoever waits for 100 may send the body or not: only the end is clear (RFC 9110 §10.1.1)",
        lambda a: not a.ours and a.request.has("expect") and a.request.body,
    ),
    Rule("allow", "a 405 must say what is allowed (RFC 9110 §15.5.6)", lambda a: a.status == 405),
    Rule(
        "vary",
        "a 304 has the Vary of the 200 (RFC 9110 §15.4.5)",
        lambda a: a.status == 304 and a.ours == "Accept-Encoding",
    ),
    Rule("vary", "an error has only one version (RFC 9110 §12.5.5)", lambda a: a.status == 416 and a.ours is None),
    Rule(
        "accept-ranges",
        "whoever gets a part, or a compressed file, may ask for another part (RFC 9110 §14.3)",
        lambda a: a.ours == "bytes",
    ),
    Rule(
        "content-type",
        "a style sheet is text in UTF-8, too (RFC 9110 §8.3.2)",
        lambda a: a.ours == "text/css; charset=utf-8",
    ),
    Rule(
        "content-type", "a redirect needs no content (RFC 9110 §15.4.2)", lambda a: a.status == 301 and a.ours is None
    ),
    Rule(
        "location",
        "in a name, characters such as ' and ; may be encoded or not (RFC 3986 §2.2)",
        lambda a: a.ours != a.theirs and unquote(str(a.ours)).rstrip("?") == unquote(str(a.theirs)).rstrip("?"),
    ),
    Rule("location", "an empty query is a query (RFC 3986 §6.2.3)", lambda a: a.ours == f"{a.theirs}?"),
    Rule(
        "etag", "conditions don't count for errors, so these need no ETag (RFC 9110 §13.2.1)", lambda a: a.status == 404
    ),
    Rule(
        "content-encoding",
        "x-gzip is gzip (RFC 9110 §8.4.1.3)",
        lambda a: a.request.value("accept-encoding") == "x-gzip",
    ),
    Rule(
        "content-encoding",
        "* is also brotli (RFC 9110 §12.5.3)",
        lambda a: a.ours == "br" and "*" in a.request.value("accept-encoding"),
    ),
    Rule(
        "content-encoding",
        "HTTP/1.0 had gzip, too (RFC 1945 §3.5)",
        lambda a: a.ours == "gzip" and a.request.version == "HTTP/1.0",
    ),
    Rule(
        "content-encoding",
        "who asks for a part wants the file as it is, also where all is sent (RFC 9110 §14.2)",
        lambda a: a.ours is None and a.request.has("range"),
    ),
]
