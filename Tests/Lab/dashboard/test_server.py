"""The dashboard's ports, its stream, and the pages that lead to it."""

import itertools
import socket

from harness.api_client import call, connect, stream
from harness.cluster_settings import config, refusal, run, wait_warning, warnings, write_file
from harness.dashboard import PORT, browser, expect, set_password
from harness.dashboard_access import sign_in
from lab import FLOATING, Lab
from namespace import socket_in
from sample import SITE


def first(events, predicate):
    """The first status that passes, of the next hundred events."""
    return next(data for name, data in itertools.islice(events, 100) if name == "status" and predicate(data))


def test_every_node_serves_it_and_says_where(formed):
    lab, leader = formed
    for node in lab.nodes:
        assert {call(lab, "GET", "/", address=address).status for address in (node.address, node.address6)} == {200}
    assert leader.status().report["dashboard"] == {"url": f"http://{FLOATING}:{PORT}", "port": PORT, "https_port": 7381}
    assert f"http://{FLOATING}:{PORT}" in run(leader, "status").stdout
    assert "is the dashboard's" in refusal(leader, "set", "http.port", str(PORT))
    config(leader, "set", "dashboard.port", "7400")
    for host in (FLOATING, "bramble.local:80", "[fd77::11]"):
        location = lab.http("/.bramble/dashboard", headers={"Host": host}).headers["location"]
        assert location == f"http://{host.removesuffix(':80')}:7400/"
    config(leader, "set", "dashboard.enabled", "false")
    assert lab.http("/.bramble/dashboard").status == 404 and b"dashboard" not in lab.http("/.bramble/").body
    assert "dashboard" not in leader.status().report


def test_a_port_that_is_taken_is_only_a_warning(single):
    node = single.nodes[0]
    with socket_in(node.namespace, socket.AF_INET, socket.SOCK_STREAM) as other:
        other.bind(("0.0.0.0", PORT))
        other.listen()
        single.start()
        single.wait_formed()
        wait_warning(node, f"The dashboard can't use port {PORT}, because another program has it.")
        assert single.http("/").status == 200
        assert node.status().report["dashboard"]["url"] == f"https://{FLOATING}:7381"
    single.wait_until(lambda: call(single, "GET", "/").status == 200, "the dashboard has its port")
    single.wait_until(lambda: "dashboard" not in warnings(node), "the warning is gone")


def test_an_app_from_before_the_dashboard_keeps_its_port(single):
    node = single.nodes[0]
    write_file(node, f'[[app]]\nname = "shop"\npath = "/shop"\nport = {PORT}\n')
    node.start(write=False)
    wait_warning(node, "because it is the port for the app shop")
    with socket_in(node.namespace, socket.AF_INET, socket.SOCK_STREAM) as app:
        app.bind(("0.0.0.0", PORT))
    single.wait_until(lambda: single.http("/").status == 200, "the site is served")
    page = single.http("/.bramble/").body.decode()
    assert "<h3>shop</h3><b>down</b>" in page and "<h3>n1</h3>" in page


def test_no_app_gets_the_port_once_there_is_a_password(formed):
    lab, node = formed
    set_password(node)
    assert "is the dashboard's" in refusal(node, "set", "app.shop", f'{{ path = "/shop", port = {PORT} }}')
    assert call(lab, "GET", "/").status == 200


def test_the_stream_has_changes_and_ends_with_the_session(formed):
    lab, leader = formed
    set_password(leader)
    token, other = sign_in(leader), lab.backups(leader)[0]
    with stream(lab, token) as events:
        assert first(events, bool)["node"]["name"] == leader.name
        other.kill()
        first(events, lambda status: "dead" in [member["state"] for member in status["cluster"]["members"]])
        assert ("", None) in events
        assert call(lab, "DELETE", "/api/session", token).status == 200
        name, data = list(events)[-1]
        assert (name, data["error"]["code"]) == ("end", "unauthorized")


def test_an_open_dashboard_moves_with_the_address_and_holds_up_no_drain():
    with Lab(2, {"http": {"drain_timeout": "600s"}}) as lab:
        lab.start()
        leader = lab.wait_settled()
        set_password(leader)
        token = sign_in(leader)
        with stream(lab, token) as events, stream(lab, token, leader.address) as own, connect(lab) as idle:
            assert first(events, bool)["node"]["name"] == leader.name
            assert call(lab, "POST", f"/api/nodes/{leader.name}/drain", token).status == 200
            assert list(events)[-1][0] == "end" and idle.recv(1) == b""
            lab.wait_until(lambda: FLOATING not in lab.addresses_on(leader), "the address has left")
            # A drained node still has its dashboard, or it couldn't be resumed there.
            first(own, lambda status: status["node"]["draining"])
        with stream(lab, token) as events:
            assert first(events, bool)["node"]["name"] != leader.name
        with stream(lab, token, leader.address) as own:
            assert leader.stop() == 0
            assert list(own)[-1][0] == "end"


def test_the_welcome_page_and_the_overview_lead_to_the_dashboard():
    with Lab(3, site=SITE) as lab:
        lab.start()
        lab.backups(lab.wait_settled())[0].kill()
        lab.wait_until(lambda: b"<b>gone</b>" in lab.http("/.bramble/").body, "the overview shows the dead node")
        with browser(lab) as dashboard:
            for name, path, link in (("welcome", "/", "Make it yours"), ("plain", "/.bramble/", "Open the dashboard")):
                dashboard.page.goto(f"http://{FLOATING}{path}")
                if name == "welcome":
                    expect(dashboard.page.locator("header")).to_contain_text("bookmark the dashboard")
                dashboard.check(name)
                dashboard.page.get_by_role("link", name=link).click()
                dashboard.page.wait_for_url(dashboard.origin + ("/#/start" if name == "welcome" else "/"))
                expect(dashboard.page.locator("h1")).to_be_visible()
