"""A site with files of all kinds, and requests for it that a seed makes up."""

import os
import random
import time
import zlib
from collections.abc import Iterator
from email.utils import formatdate
from typing import NamedTuple

SITE: dict[str, bytes] = {
    "index.html": b"home",
    "404.html": b"<!doctype html><title>nothing</title>" + b"<p>There is nothing here.\n" * 60,
    "about.html": b"about",
    "blog/index.html": b"blog",
    "blog/first-post.html": b"<p>It was a dark and stormy night.\n" * 100,
    "css/site.css": b"p { color: green }\n" * 100,
    "files/digits.txt": b"0123456789",
    "files/empty.txt": b"",
    "files/long.txt": b"all work and no play makes jack a dull boy\n" * 100,
    "files/data.json": b'{"numbers": [' + b"1, " * 500 + b"2]}",
    "files/noise.bin": zlib.compress(b"".join(b"%d" % number for number in range(9000))),
    "files/a name with spaces.txt": b"spaces",
    "files/caf\u00e9.txt": b"coffee",
    "files/1+1=2.txt": b"plus",
    "files/100%.txt": b"percent",
    "files/photo.JPG": b"\xff\xd8\xff\xe0 not much of a picture",
    "files/film.mp4": bytes(range(256)) * 40,
    "files/no-extension": b"no extension",
    "v1.2/index.html": b"a folder with a dot",
    "\u00e9t\u00e9 1/index.html": b"a folder with an odd name",
    "a'b&c;d=e(f)/index.html": b"a folder with an odder name",
    ".well-known/security.txt": b"Contact: mailto:someone@example.org\n",
}
# Both servers tell a file by its age and size, or by its content: an hour ago it was the same.
AGE = 3600


def write_site(folder: str) -> None:
    """Writes the site, an hour old."""
    then = time.time() - AGE
    for path, content in SITE.items():
        os.makedirs(os.path.dirname(f"{folder}/{path}"), exist_ok=True)
        with open(f"{folder}/{path}", "wb") as file:
            file.write(content)
        os.utime(f"{folder}/{path}", (then, then))


class Request(NamedTuple):
    """A request. In values, ETAG and DATE stand for what the server itself has said of the target."""

    method: str
    target: str
    headers: tuple[tuple[str, str], ...] = ()
    version: str = "HTTP/1.1"
    body: bytes = b""

    def has(self, name: str) -> bool:
        """Whether it has this field."""
        return any(field.lower() == name for field, _ in self.headers)

    def value(self, name: str) -> str:
        """All that it says in this field."""
        return ", ".join(value for field, value in self.headers if field.lower() == name)

    def text(self, etag: str, date: str) -> bytes:
        """Its bytes, for a server that has these of the target."""
        lines = [f"{self.method} {self.target} {self.version}"]
        lines += [f"{name}: {value}".replace("ETAG", etag).replace("DATE", date) for name, value in self.headers]
        return "\r\n".join(lines).encode() + b"\r\n\r\n" + self.body


TARGETS = """/ /index.html /about /about.html /blog /blog/ /blog/index.html /blog/first-post /css/site.css /css /css/
/files/digits.txt /files/empty.txt /files/long.txt /files/data.json /files/noise.bin /files/photo.JPG /files/film.mp4
/files/no-extension /files /v1.2 /v1.2/ /.well-known/security.txt /missing /missing/ /missing.css /blog/missing
/files/a%20name%20with%20spaces.txt /files/caf%C3%A9.txt /files/1+1=2.txt /files/1%2B1%3D2.txt /files/100%25.txt
/files/digits.txt/ /about/ /Files/digits.txt /files/DIGITS.TXT /files/100%.txt /files/%zz /files/%00 /files/caf%E9.txt
/files/café.txt /%C3%A9t%C3%A9%201 /été%201?a=b /%C3%A9t%C3%A9%201/ /a'b&c;d=e(f) /a%27b%26c%3Bd%3De%28f%29?x
http://site.example/blog http://other.example/files/digits.txt?a HTTP://site.example http://site.example?a
http://site.example:80/about""".split()
COMMON = ["/", "/files/digits.txt", "/files/long.txt", "/files/film.mp4", "/blog/first-post", "/css/site.css"]
DETOURS = ["/./", "//", "/x/../", "/%2e/", "/x/%2E%2e/", "/x/y/../../", "/../", "/x//../", "///", "/.//"]
QUERIES = ["?", "?a=b", "?a=/../b", "?%zz", "?a?b", "?q=caf%C3%A9", "??", "?a=b&c=%00"]
RANGES = """0-3 0-0 4- -4 -0 0- 3-2 0-99999 9-9 10- 100000- -100000 0-1,4-5 4-5,0-1 0-5,3-8 x-y 0-3x - +1-2
0-18446744073709551615 18446744073709551616- 0-,-1 ,0-1 0-1,""".split()
OLD = formatdate(0, usegmt=True)
CONDITIONS = {
    "If-None-Match": ["ETAG", "W/ETAG", '"other"', "*", '"a", ETAG, "b"', '"a,b",ETAG', "nonsense"],
    "If-Match": ["ETAG", "*", '"other"', '"a" , ETAG'],
    "If-Modified-Since": ["DATE", OLD, "nonsense"],
    "If-Unmodified-Since": ["DATE", OLD],
}
CODINGS = """gzip|GZIP|x-gzip|identity|gzip;q=0|gzip;q=0.5|gzip; q=1.0|*|*;q=0|identity;q=0, gzip|deflate|gzip, deflate
br;q=0, gzip;q=1|gzip;q=0.000|gzip;q=0.001|, gzip ,|nonsense|gzip;Q=0|compress, gzip;q=1.000""".replace(
    "\n", "|"
).split("|")
ODD = """X-Empty:|x-lower: 1|X-Tab: a\tb|X_Underscore: 1|X-UTF8: \u00e9|!#$%&'*+-.^_`~: all
Cookie: a=b; c=d
Connection: close|Connection: keep-alive|Connection: Keep-Alive, X-Thing|Connection: CLOSE|Connection: x, close
Upgrade: websocket|TE: trailers|Max-Forwards: 0|DNT: 1|Expect: 100-continue|Pragma: no-cache|Accept: image/webp
Cache-Control: only-if-cached|Origin: null|Content-Type: text/plain|Content-Length: 0|Authorization: Basic YTpi
From: a@example.org""".replace("\n", "|").split("|")


def requests(seed: int, count: int) -> Iterator[Request]:
    """So many requests, the same for a seed: each is an ordinary one with one to three things that are not."""
    random_ = random.Random(seed)
    for _ in range(count):
        yield _request(random_)


def _request(random_: random.Random) -> Request:
    choose = random_.choice
    method, target, version, body = "GET", choose(COMMON), "HTTP/1.1", b""
    headers: list[tuple[str, str]] = [("Host", "site.example")]
    changes = random_.sample(range(10), random_.randint(1, 3))
    for what in changes:
        if what in (0, 1):
            target = choose(TARGETS)
        elif what == 2:
            target = choose(DETOURS) + target[1:]
        elif what == 3:
            target += choose(QUERIES)
        elif what == 4:
            headers.append(("Range", "bytes=" + choose(RANGES)))
            if random_.random() < 0.4:
                headers.append(("If-Range", choose(["ETAG", "W/ETAG", '"other"', "DATE", "nonsense"])))
        elif what == 5:
            names = random_.choices(list(CONDITIONS), k=random_.randint(1, 2))
            headers += [(name, choose(CONDITIONS[name])) for name in names]
        elif what == 6:
            headers.append(("Accept-Encoding", choose(CODINGS)))
        elif what == 7:
            method = choose(
                ["HEAD", "HEAD", "HEAD", "OPTIONS", "POST", "PUT", "DELETE", "PATCH", "BREW", "get", "TRACE"]
            )
        elif what == 8:
            name, _, value = choose(ODD).partition(":")
            headers.append((name, value.strip()))
        else:
            version, headers, body = _framing(random_, headers)
    # A HEAD that is refused and parts of nothing have tests of their own.
    if method == "HEAD" and 9 in changes:
        method = "GET"
    if "empty" in target:
        headers = [(name, value) for name, value in headers if name != "Range"]
    return Request(method, target, tuple(headers), version, body)


def _framing(random_: random.Random, headers: list[tuple[str, str]]) -> tuple[str, list[tuple[str, str]], bytes]:
    """Another version, host or body."""
    return random_.choice(
        [
            ("HTTP/1.0", headers, b""),
            ("HTTP/1.0", headers[1:], b""),
            ("HTTP/1.0", [*headers, ("Connection", "keep-alive")], b""),
            ("HTTP/1.1", [("Host", random_.choice(["[::1]", "a:80", "10.0.0.1", "SITE.example."])), *headers[1:]], b""),
            ("HTTP/1.1", headers[1:], b""),
            ("HTTP/1.1", [*headers, ("Transfer-Encoding", "chunked")], b"3;a=b\r\nabc\r\n0\r\nX-Trailer: 1\r\n\r\n"),
            ("HTTP/1.1", [*headers, ("Transfer-Encoding", "Chunked")], b"0\r\n\r\n"),
            ("HTTP/1.1", [*headers, ("Content-Length", "5")], b"hello"),
        ]
    )
