"""Conditions and their buttons, on the Overview and on their own pages, in Chromium."""

from dashboard.fake_stream import condition, replace_stream
from harness.dashboard import PORT, expect, open_dashboard
from harness.pairing import KEYLESS, close, one_cluster
from lab import FLOATING, Lab


def test_advice_leaves_all_well_and_can_be_dismissed(formed):
    lab, leader = formed
    node = lab.backups(leader)[0]
    assert node.run_command("drain", "--config", node.config_path).returncode == 0
    with open_dashboard(lab) as dashboard:
        advice, title = dashboard.condition("drained"), f"{node.name} is out of service"
        expect(advice).to_contain_text(title)
        expect(dashboard.main.locator(".summary.good #verdict")).to_have_text("All is well.")
        dashboard.check("overview-advice")
        dashboard.go("nodes")
        dashboard.button(f"Dismiss: {title}").click()
        expect(advice).to_have_count(0)
        dashboard.go("overview")
        dashboard.main.get_by_text("Dismissed advice").click()
        dashboard.button(f"Show again: {title}").click()
        expect(dashboard.button(f"Dismiss: {title}")).to_be_visible()


def test_one_click_admits_two_new_pis():
    with Lab(3, KEYLESS) as lab:
        first, *new = lab.nodes
        first.start()
        lab.wait_until(first.status, "it runs")
        close(lab, first)
        with open_dashboard(lab, first.address) as dashboard:
            lab.start(*new)
            expect(dashboard.condition("join_request")).to_contain_text("Two new Pis want to join")
            dashboard.button("Admit them").click()
            lab.wait_until(lambda: one_cluster(lab, *lab.nodes), "all are one cluster", timeout=60)


def test_the_pages_follow_the_conditions_fields_and_not_their_text(single):
    single.start()
    status = single.wait_formed().status().report
    members, other = status["cluster"]["members"], "2" * 32
    members.append(members[0] | {"id": other, "name": "n2", "address": "192.0.2.2:7370", "self": False})
    status["warnings"] = ["Only for scripts."]
    status["pairing"] = {"asking": [
        {"name": "n3", "address": "192.0.2.3", "fingerprint": "abcd", "has_private_pages": True}]}
    status["conditions"] = [
        condition("tunnel_down", "outage", "tunnels", "The tunnel cloudflare is down",
                  details="The server says: no certificate, see `bramble dns`."),
        condition("settings_removed", "risk", "settings", "Settings are missing on n2",
                  fix={"action": "confirm_settings", "targets": [other], "label": "Confirm"}),
        condition("newer", "newer", "newer", "A newer version has a problem"),
        condition("join_request", "advice", "nodes", "A new Pi wants to join",
                  fix={"action": "admit", "targets": ["abcd"], "label": "Admit it"}),
    ]
    status["addresses"] = [
        {"kind": "lan", "name": FLOATING, "url": f"http://{FLOATING}/", "state": "works"},
        {"kind": "public", "name": "www.example.org", "state": "unknown", "details": "Try it with a phone."},
        {"kind": "tunnel", "name": "cloudflare", "state": "down"},
    ]
    with open_dashboard(single) as dashboard:
        main, tunnel = dashboard.main, dashboard.condition("tunnel_down")
        replace_stream(dashboard, status=status, vitals={"nodes": []})
        expect(main.locator(".summary.bad #verdict")).to_have_text("The tunnel cloudflare is down.")
        expect(tunnel).to_contain_text("Noticed 5 minutes ago")
        for text in ("Your site is up", "Only for scripts"):
            expect(main).not_to_contain_text(text)
        expect(main.get_by_role("button", name="Dismiss")).to_have_count(1)
        expect(main.get_by_role("link", name="Confirm on n2")).to_have_attribute("href", f"http://192.0.2.2:{PORT}/")
        expect(main.get_by_role("list", name="Addresses").locator(".badge")).to_have_text(["Works", "Unknown", "Down"])
        dashboard.check("overview-outage")
        dashboard.button("Admit it").click()
        expect(dashboard.dialog).to_contain_text("It has private pages")
        dashboard.button("Cancel").click()

        tunnel.get_by_role("link", name="Show it").click()
        expect(dashboard.button("Add Cloudflare")).to_be_visible()
        expect(tunnel).not_to_contain_text("Show it")
        dashboard.check("tunnels-outage")
        for fragment, codes in {"sites": [], "settings/toml": ["settings_removed"], "settings/tunnels": ["tunnel_down"],
                                "nodes": ["newer", "join_request"]}.items():
            dashboard.go(fragment)
            assert [item.get_attribute("data-code") for item in main.locator("[data-code]").all()] == codes
        dashboard.check("nodes-conditions")

        # An older node has no conditions, which doesn't mean that all is well.
        dashboard.go("overview")
        del status["conditions"]
        replace_stream(dashboard, status=status, vitals={"nodes": []})
        expect(main.locator("#verdict")).to_have_text("Reload this page.")
