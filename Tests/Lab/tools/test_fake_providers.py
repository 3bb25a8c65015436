"""The stand-ins for DNS providers themselves: the providers' own SDKs accept them, and Knot mirrors them."""

import json
import subprocess

import pytest
from harness.dns_providers import FakeProvider

pytestmark = pytest.mark.homes


def run_check(fake, script, *arguments):
    fake.configure(page_size=2)
    typed = json.dumps([fake.url, *arguments])
    done = subprocess.run(fake.command(script), input=typed, capture_output=True, text=True, check=False, timeout=300)
    assert done.returncode == 0, done.stderr


def test_cloudflares_sdk_accepts_the_stand_in_with_strict_validation(internet):
    host = internet.add_host("cloudflare")
    with FakeProvider("cloudflare", host.namespace, host.address) as fake:
        for kind in ("throttle", "error", "denied"):
            fake.fail(kind)
        run_check(fake, "cloudflare_sdk_check.py", fake.credentials["token"])
        assert fake.records("www.example.org") == ["192.0.2.2", "192.0.2.9"]


def test_boto3_accepts_the_route53_stand_in_which_refuses_what_route53_refuses(internet):
    host = internet.add_host("route53")
    with FakeProvider("route53", host.namespace, host.address) as fake:
        run_check(fake, "route53_sdk_check.py", fake.credentials)
        assert fake.records("*.example.org") == ["192.0.2.2"]


def test_resolvers_see_the_records_of_a_stand_in(internet):
    with FakeProvider.on(internet, "duckdns") as fake:
        update = f"{fake.url}/update?domains=mine&txt=hello&token="
        assert internet.visitor.get(update + "wrong").body == b"KO"
        assert internet.visitor.get(update + fake.credentials["token"]).body == b"OK"
        assert internet.visitor.resolve("_acme-challenge.mine.duckdns.org", "TXT") == ["hello"]
