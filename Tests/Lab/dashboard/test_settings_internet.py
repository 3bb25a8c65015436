"""The sections of Settings that need the Internet, in Chromium: DNS, ACME, the outside check, tunnels and homes."""

from dashboard.nodes import Client
from dashboard.settings_page import fill, submit, unplug_leader
from harness.cluster_settings import get, values, wait_value
from harness.dashboard import expect, open_dashboard
from harness.dns_failover import NAME, at_fake, at_knot, two_homes
from harness.dns_providers import FakeProvider
from harness.internet_servers import Pebble
from harness.links import entries, wait_linked
from harness.tunnels import SITE, Cloudflare, systemd, token, wait_connected


def test_a_name_gets_its_record_and_its_certificate_and_is_checked(internet):
    internet.start_stun()
    internet.start_pebble()
    home = internet.add_home("home", configuration={"https": {"issuer": Pebble.directory}}, hairpin=True)
    internet.start()
    with open_dashboard(home) as dashboard:
        dashboard.go("settings/dns")
        provider = at_knot(internet)
        dashboard.page.locator('[name="dns.provider"]').select_option(provider["provider"])
        fill(dashboard, {f"dns.{key}": provider[key] for key in ("server", "key_id", "secret")} | {"dns.names": NAME})
        dashboard.button("Save").click()
        expect(dashboard.main.get_by_role("table")).to_contain_text(home.public_address)
        expect(dashboard.page.locator('[name="dns.secret"]')).to_have_value("<secret>")
        dashboard.check("settings-dns")

        dashboard.go("settings/certificates")
        fill(dashboard, {"https.names": NAME})
        dashboard.button("Save").click()
        home.wait_until(lambda: home.json("certificate")["names"] == [NAME], "there is a certificate", 120)
        first = home.json("certificate")["expires"]
        dashboard.button("Renew now").click()
        submit(dashboard, "Renew")
        home.wait_until(lambda: home.json("certificate")["expires"] != first, "there is a new one", 120)

        dashboard.go("settings/outside")
        dashboard.button("Check").click()
        expect(dashboard.main).to_contain_text(f"Visitors can reach {NAME}.")
        dashboard.check("settings-outside")
        dashboard.main.get_by_text("More", exact=True).click()
        fill(dashboard, {"internet.address": home.public_address})
        dashboard.button("Save").click()
        wait_value(home, "internet.address", f'"{home.public_address}"')


def test_route_53s_failover_is_set_up_and_removed(internet):
    with FakeProvider.on(internet, "route53") as fake:
        home, _ = two_homes(internet, at_fake(fake, names=[NAME]))
        with open_dashboard(home) as dashboard:
            dashboard.go("settings/dns")
            dashboard.button("Set up Route 53's failover").click()
            submit(dashboard, "Set up")
            expect(dashboard.toasts).to_have_text("Route 53 decides where the names point.")
            assert {record.get("Failover") for record in fake.details(NAME)} >= {"PRIMARY", "SECONDARY"}
            expect(dashboard.button("Remove Route 53's failover")).to_be_visible()
            dashboard.check("settings-route53")
            dashboard.button("Remove Route 53's failover").click()
            submit(dashboard, "Remove")
            assert not fake.health_checks()
            expect(dashboard.button("Set up Route 53's failover")).to_be_visible()


def test_a_tunnel_is_added_updated_and_removed(internet):
    cloudflare, home = Cloudflare(internet), internet.add_home("home", 2, forward=())
    internet.start()
    api, node = Client(home.nodes[0]), home.nodes[0]
    body = {"token": token(), "from": f"http://{home.nodes[1].address}/nothing"}
    assert "status 404" in api.error("PUT", "/api/tunnels/cloudflare", body)
    assert "tunnel.cloudflare" not in values(node)
    with systemd(home), open_dashboard(home) as dashboard:
        dashboard.go("settings/tunnels")
        dashboard.button("Add Cloudflare").click()
        fill(dashboard, {"token": f"sudo cloudflared service install {token()}"})
        submit(dashboard, "Add")
        wait_connected(home)
        expect(dashboard.main.get_by_text("connected", exact=True)).to_have_count(2)
        assert internet.visitor.get(f"https://{SITE}/").status == 200
        assert not [node for node in home.nodes if token()[20:] in node.log()]
        dashboard.check("settings-tunnels")

        unplug_leader(home, dashboard)
        cloudflare.release("2030.1.0")
        dashboard.button("Update cloudflare").click()
        submit(dashboard, "Update")
        home.wait_until(lambda: set(cloudflare.connectors("version")) == {"2030.1.0"}, "all have the new one", 180)
        dashboard.button("Remove cloudflare").click()
        submit(dashboard, "Remove")
        expect(dashboard.main).to_contain_text("No tunnel")
        home.wait_until(lambda: not cloudflare.connectors(), "the connectors have ended")

        dashboard.button("Add another kind").click()
        dashboard.dialog.get_by_text("More", exact=True).click()
        fill(dashboard, {"name": "own", "command": "sleep 1000"})
        dashboard.check("settings-tunnel-own")
        submit(dashboard, "Save")
        expect(dashboard.main.get_by_text("running", exact=True)).to_have_count(2)
        dashboard.button("Edit own").click()
        dashboard.dialog.get_by_text("More", exact=True).click()
        fill(dashboard, {"port": "7400"})
        submit(dashboard, "Save")
        expect(dashboard.main).to_contain_text("http://localhost:7400")
        assert get(node, "tunnel.own")["port"] == 7400
        dashboard.main.get_by_role("link", name="Log of own").click()
        expect(dashboard.main.locator("option:checked", has_text="own")).to_have_count(1)


def test_a_home_is_invited_joins_is_renamed_and_removed(internet):
    home, parents = internet.add_home("home", 2), internet.add_home("parents", cgnat=True)
    internet.start()
    with open_dashboard(home) as dashboard:
        dashboard.go("settings/homes")
        codes = {}
        for name in ("friend", "parents"):
            dashboard.button("Invite").click()
            fill(dashboard, {"name": name, "addresses": home.public_address})
            dashboard.button("Create the code").click()
            codes[name] = dashboard.dialog.locator(".copyable code").inner_text()
            submit(dashboard, "Done")
        dashboard.button("Withdraw: friend").click()
        submit(dashboard, "Withdraw")
        expect(dashboard.main).not_to_contain_text("friend")
    with open_dashboard(parents) as dashboard:
        dashboard.go("settings/homes")
        dashboard.button("Join").click()
        fill(dashboard, {"code": codes["parents"]})
        dashboard.button("Continue").click()
        expect(dashboard.dialog).to_contain_text("replace those of this home")
        submit(dashboard, "Join")
        wait_linked(home, parents)
    with open_dashboard(home) as dashboard:
        dashboard.go("settings/homes")
        expect(dashboard.main.get_by_text("Reachable", exact=True)).to_be_visible()
        dashboard.check("settings-homes")
        unplug_leader(home, dashboard)
        dashboard.button("Edit parents").click()
        fill(dashboard, {"name": "cottage"})
        submit(dashboard, "Save")
        home.wait_until(lambda: "cottage" in entries(parents.nodes[0]), "the new name arrives", 120)
        dashboard.button("Remove: cottage").click()
        submit(dashboard, "Remove")
        expect(dashboard.main).not_to_contain_text("cottage")


def test_a_home_leaves(internet):
    home, parents = internet.add_home("home"), internet.add_home("parents")
    internet.start()
    internet.link(home, parents)
    with open_dashboard(parents) as dashboard:
        dashboard.go("settings/homes")
        dashboard.button("Leave: parents").click()
        submit(dashboard, "Leave")
        expect(dashboard.button("Leave: parents")).to_have_count(0)
        home.wait_until(lambda: "parents" not in entries(home.nodes[0]), "the other home knows it", 120)
