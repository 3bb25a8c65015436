"""Made-up requests have the same answers by HTTP/2 as by HTTP/1.1."""

from harness.http2_wire import Connection, headers
from harness.raw_http import exchange, replies
from web.conformance import start
from web.made_up import Request, requests, write_site

# What HTTP/2 has no field for, or says itself (RFC 9113 §8.2.2).
OF_HTTP1 = ("connection", "keep-alive", "transfer-encoding", "upgrade", "expect", "content-length", "host", "te")
ONCE = ("date", "connection")


def is_plain(request: Request) -> bool:
    """Whether it means the same in both, and HTTP/1.1 has no reason to refuse it."""
    return request.has("host") and not request.body and request.target[0] == "/" and request.target.isascii()


def by_http2(request: Request) -> list[tuple[str, str]]:
    """Its fields in HTTP/2."""
    pseudo = {"method": request.method, "scheme": "https", "path": request.target, "authority": request.value("host")}
    fields = [(name.lower(), value.strip()) for name, value in request.headers if name.lower() not in OF_HTTP1]
    return [(f":{name}", value) for name, value in pseudo.items()] + fields


def test_both_versions_of_http_have_the_same_answers(single):
    write_site(single.nodes[0].site_path)
    start(single)
    address = single.nodes[0].address
    different = []
    asked = [request for request in requests(3, 800) if is_plain(request)]
    assert len(asked) > 400
    with Connection(single.client, address) as connection:
        for number, request in enumerate(asked):
            known = single.http(request.target, address=address).headers.get("etag", '"none"')
            fields = tuple((name, value.replace("ETAG", known)) for name, value in request.headers)
            request = Request(request.method, request.target, (*fields, ("Connection", "close")))
            [old] = replies(exchange(single.client, (address, 80), request.text("", "")), [request.method])
            connection.send(headers(2 * number + 1, by_http2(request)))
            new, body = connection.answer(2 * number + 1)
            expected = {":status": str(old.status)} | {k: v for k, v in old.headers.items() if k not in ONCE}
            found = {name: value for name, value in new.items() if name not in ONCE}
            if (expected, old.body) != (found, body):
                different.append(f"{request}: {set(expected.items()) ^ set(found.items())}")
    assert not different, "\n".join(different)
