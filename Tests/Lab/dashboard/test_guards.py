"""Who reaches the dashboard, and what a client can make it hold."""

import contextlib
import socket

import pytest
from harness.api_client import HTTPS_PORT, call, connect, connect_tls, error_code, result, stream
from harness.cluster_settings import config
from harness.dashboard import PASSWORD, PORT, set_password
from harness.dashboard_access import sign_in
from harness.outside_client import put_client_outside
from lab import FLOATING, Lab
from node import NoAnswer

GET = b"GET /api/openapi.json HTTP/1.1\r\nHost: n1\r\n"


@pytest.fixture(scope="module")
def lab():
    """One node. To its own addresses, the client talks from the Internet, and to the floating one from the LAN."""
    with Lab(1, {"http": {"status_names": ["pi.example.org"]}}) as lab:
        lab.start()
        set_password(lab.wait_formed())
        sign_in(lab.nodes[0])
        put_client_outside(lab)
        yield lab


def read_to_end(wire: socket.socket) -> bytes:
    data = b""
    with contextlib.suppress(ConnectionResetError):
        while chunk := wire.recv(65536):
            data += chunk
    return data


@pytest.mark.short
def test_proxies_unknown_names_and_other_origins_are_refused(lab):
    def sign_in_with(**headers):
        return call(lab, "POST", "/api/session", body={"password": PASSWORD}, headers=headers)

    for name in ("Forwarded", "X-Forwarded-For", "X-Real-IP", "CF-Connecting-IP", "Via"):
        assert error_code(sign_in_with(**{name: "10.77.0.200"})) == "foreign_network", name
    for host in ("evil.example", "bramble.local.evil.example", f"{FLOATING}.evil.example:{PORT}"):
        assert error_code(sign_in_with(Host=host, Origin=f"http://{host}")) == "unknown_host", host
        assert call(lab, "GET", "/", headers={"Host": host}).status == 403
    for origin in (f"http://{FLOATING}", "null", "https://evil.example"):
        assert error_code(sign_in_with(Origin=origin)) == "cross_origin", origin
        preflight = call(lab, "OPTIONS", "/api/setup", headers={"Origin": origin})
        assert preflight.status == 403 and not [name for name in preflight.headers if name.startswith("access-control")]
    assert sign_in_with(**{"Content-Type": "text/plain"}).status == 415
    assert sign_in_with(Host=f"pi.example.org:{PORT}", Origin=f"http://pi.example.org:{PORT}").status == 200

    page = call(lab, "GET", "/")
    assert page.status == 200 and page.headers["x-content-type-options"] == "nosniff"
    for rule in ("default-src 'none'", "frame-ancestors 'none'", "require-trusted-types-for 'script'"):
        assert rule in page.headers["content-security-policy"]


def test_a_connection_that_a_proxy_has_used_stays_refused(lab):
    with connect(lab) as wire:
        wire.sendall(GET + b"Via: 1.1 proxy\r\n\r\n" + GET + b"Connection: close\r\n\r\n")
        assert read_to_end(wire).count(b"HTTP/1.1 403") == 2


def test_other_networks_get_in_only_if_they_are_listed(lab):
    node = lab.nodes[0]

    def statuses():
        return [call(lab, "GET", "/", address=address).status for address in (node.address, node.address6, FLOATING)]

    try:
        assert statuses() == [403, 403, 200]
        with connect(lab, node.address, HTTPS_PORT) as wire:
            assert read_to_end(wire) == b""
        config(node, "set", "http.show_status_to", "everyone")
        assert statuses() == [403, 403, 200]
        config(node, "set", "http.show_status_to", '["203.0.113.0/24", "2001:db8:9::/48"]')
        assert statuses() == [200, 200, 200]
        token = result(call(lab, "POST", "/api/session", body={"password": PASSWORD}))["token"]
        with stream(lab, token, node.address) as events:
            config(node, "set", "http.show_status_to", "nobody")
            assert list(events)[-1][0] == "end"
        assert statuses() == [403, 403, 403]
    finally:
        config(node, "unset", "http.show_status_to")


def test_https_has_the_same_guards(lab):
    for host, status in ((FLOATING, b"200"), ("evil.example", b"403")):
        with connect_tls(lab) as wire:
            assert wire.selected_alpn_protocol() == "http/1.1"
            wire.sendall(f"GET / HTTP/1.1\r\nHost: {host}:{HTTPS_PORT}\r\n\r\n".encode())
            assert wire.recv(100).split()[1] == status


def test_malformed_and_oversized_requests_end_only_their_connection(lab):
    requests = [
        GET + b"Cookie: " + b"x" * 20_000 + b"\r\n\r\n",
        GET + b"A: b\r\n" * 200 + b"\r\n",
        b"\x16\x03\x01" + bytes(200),
        *(b"GET " + target + b" HTTP/1.1\r\nHost: n1\r\nConnection: close\r\n\r\n"
          for target in (b"*", b"/%", b"/\xff\xfe?\xc3", b"http://[:/%", b"/api/?&=&", b"/" + b"a" * 9000)),
        b"POST /api/session HTTP/1.1\r\nHost: n1\r\nContent-Type: application/json\r\nContent-Length: 9999999\r\n\r\n{",
        b"POST /api/tokens HTTP/1.1\r\nHost: n1\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nx\r\n",
    ]
    for request in requests:
        with connect(lab) as wire:
            wire.sendall(request)
            assert read_to_end(wire)[:10] in (b"HTTP/1.1 4", b""), request[:60]
    assert call(lab, "GET", "/").status == 200


def test_slow_clients_are_limited_and_closed_while_the_site_is_served(lab):
    with contextlib.ExitStack() as stack:
        wires = [stack.enter_context(connect(lab)) for _ in range(32)]
        for wire in wires:
            wire.sendall(GET)
        with pytest.raises(NoAnswer):
            call(lab, "GET", "/")
        assert lab.http("/").status == 200
        assert [read_to_end(wire) for wire in wires] == [b""] * 32
    assert call(lab, "GET", "/").status == 200
