"""A page on the Internet can point its own name at a node. It must not get the status that way."""

import pytest
from lab import FLOATING, Lab

STATUS = "/.bramble/api/status"
PROMETHEUS = {"Accept": "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5,*/*;q=0.1"}


@pytest.mark.short
def test_the_status_is_only_shown_under_names_that_strangers_cannot_have():
    with Lab(1, {"http": {"status_names": ["pi.example.org"]}}) as lab:
        lab.start()
        lab.wait_formed()

        def status(host, path=STATUS, **headers):
            return lab.http(path, headers={"Host": host, **headers}).status

        for host in (FLOATING, "[fd77::11]:80", "n1", "Bramble.local.", "n1.fritz.box", "pi.example.org:80"):
            assert status(host) == 200, host
        for host in ("evil.example", "bramble.local.evil.example", "10.77.0.250.evil.example", "evil.example."):
            for path in (STATUS, "/.bramble/", "/.bramble/metrics", "/.bramble/authority"):
                assert status(host, path) == 403, (host, path)
            assert status(host, "/") == status(host, "/.bramble/health") == 200
        assert b"status_names" in lab.http(STATUS, headers={"Host": "evil.example"}).body
        assert status("nas.example.org", "/.bramble/metrics", **PROMETHEUS) == 200
        assert status("evil.example", STATUS, **PROMETHEUS) == 403
        assert status("evil.example", "/.bramble/metrics", **PROMETHEUS, **{"Accept-Language": ""}) == 403
