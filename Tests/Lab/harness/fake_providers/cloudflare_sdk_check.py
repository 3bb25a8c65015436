"""Uses the stand-in through Cloudflare's own SDK, which validates each response against Cloudflare's schema.

Standard input has the URL and the token, as JSON. The test has set small pages. The first three requests fail.
"""

import json
import sys
from collections.abc import Callable

import cloudflare
import httpx
from cloudflare.types.dns import record_response


def refusal(kind: type[cloudflare.APIStatusError], call: Callable[[], object]) -> cloudflare.APIStatusError:
    """The error of a call that must fail."""
    try:
        call()
    except kind as problem:
        return problem
    raise AssertionError(f"no {kind.__name__}")


def main() -> None:
    """Makes each kind of request that Bramble makes."""
    url, token = json.load(sys.stdin)
    options = {"max_retries": 0, "http_client": httpx.Client(trust_env=False), "_strict_response_validation": True}
    client = cloudflare.Cloudflare(api_token=token, base_url=url, **options)
    assert refusal(cloudflare.RateLimitError, client.zones.list).response.headers["Retry-After"] == "3"
    refusal(cloudflare.InternalServerError, client.zones.list)
    assert refusal(cloudflare.PermissionDeniedError, client.zones.list).errors[0].code == 10000

    (zone,) = client.zones.list(name="example.org")
    records, name = client.dns.records, "www.example.org"
    posts: list[dict] = [{"name": name, "type": "A", "content": f"192.0.2.{n}", "ttl": 60} for n in range(3)]
    posts.append({"name": name, "type": "AAAA", "content": "2001:db8::1", "ttl": 1, "proxied": True})
    posts.append({"name": name, "type": "TXT", "content": '"text"', "ttl": 60, "comment": "mine"})
    created = records.batch(zone_id=zone.id, posts=posts).posts
    assert isinstance(created[0], record_response.ARecord) and isinstance(created[4], record_response.TXTRecord)

    def listed() -> list[str]:
        return sorted(record.content for record in records.list(zone_id=zone.id, name={"exact": name}))

    assert len(records.list(zone_id=zone.id, name={"exact": name}).result) == 2
    assert listed() == sorted(post["content"] for post in posts)
    duplicate = refusal(cloudflare.BadRequestError, lambda: records.batch(zone_id=zone.id, posts=posts[:1]))
    assert duplicate.errors[0].code == 81058

    patch = posts[1] | {"id": created[1].id, "content": "192.0.2.9"}
    records.batch(zone_id=zone.id, deletes=[{"id": created[0].id}], patches=[patch])
    deletes = [{"id": created[2].id}, {"id": created[0].id}]
    refusal(cloudflare.NotFoundError, lambda: records.batch(zone_id=zone.id, deletes=deletes))
    assert listed() == ['"text"', "192.0.2.2", "192.0.2.9", "2001:db8::1"]


if __name__ == "__main__":
    main()
