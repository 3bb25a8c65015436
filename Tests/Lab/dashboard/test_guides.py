"""The page Alerts and the three guides, in Chromium."""

from harness.alert_services import SECRET, stand_ins
from harness.dashboard import Dashboard, expect, open_dashboard
from harness.internet_servers import Pebble
from harness.links import wait_linked
from harness.tunnels import LINK, LINK_SECRET, SITE, Cloudflare, add_cloudflare, systemd, token, wait_connected


def expect_done(dashboard: Dashboard, *numbers: int) -> None:
    """Waits until exactly these steps are done."""
    steps = dashboard.page.locator(".guide ol > li")
    for index in range(steps.count()):
        expect(steps.nth(index).get_by_role("img", name="Done:")).to_have_count(int(index + 1 in numbers))


def test_an_alert_is_added_tested_edited_and_removed(single):
    single.start()
    single.wait_formed()
    with stand_ins(single.client) as services, open_dashboard(single) as dashboard:
        dashboard.go("settings/alerts")
        expect(dashboard.main).to_contain_text("Nobody is told yet")
        dashboard.button("Add alert").click()
        dashboard.dialog.get_by_text("More", exact=True).click()
        dashboard.dialog.locator("[name=name]").fill("team")
        expect(dashboard.dialog.locator("[name=kind]")).to_have_value("ntfy")
        dashboard.dialog.locator("[name=kind]").select_option("slack")
        expect(dashboard.dialog.locator("[name=token]")).to_have_count(0)
        dashboard.dialog.locator("[name=url]").fill(services.fields("slack")["url"])
        dashboard.check("alerts-add")
        dashboard.button("Save").click()
        expect(dashboard.dialog).to_have_count(0)
        dashboard.button("Send a test to team").click()
        expect(dashboard.toasts).to_contain_text("The test for team was delivered.")
        assert services.texts("slack") == ["Bramble: This is a test. Alerts will arrive here."]
        services.failing = {"slack": (403, {}), "heartbeat": (404, {})}
        dashboard.button("Send a test to team").click()
        expect(dashboard.toasts).to_contain_text("The test for team failed. It answers with the status 403.")

        dashboard.main.locator("[name='alerts.heartbeat']").fill(services.heartbeat)
        dashboard.main.get_by_text("More", exact=True).click()
        dashboard.main.locator("[name='alerts.heartbeat_interval']").fill("1s")
        dashboard.button("Save").click()
        expect(dashboard.condition("heartbeat")).to_contain_text("It answers with the status 404.")
        assert SECRET not in dashboard.page.content()
        dashboard.check("alerts")
        services.failing = {}
        dashboard.button("Send a test to heartbeat").click()
        expect(dashboard.toasts).to_contain_text("The test for heartbeat was delivered.")

        dashboard.button("Edit team").click()
        dashboard.dialog.locator("[name=kind]").select_option("discord")
        dashboard.dialog.locator("[name=url]").fill(services.fields("discord")["url"])
        dashboard.button("Save").click()
        expect(dashboard.dialog).to_have_count(0)
        dashboard.button("Send a test to team").click()
        single.wait_until(lambda: services.texts("discord"), "the test arrives at the other service")
        dashboard.button("Remove team").click()
        expect(dashboard.dialog).to_be_visible()
        dashboard.button("Remove").click()
        expect(dashboard.main).to_contain_text("Nobody is told yet")


def test_the_guide_to_a_name_tests_the_record_the_ports_and_the_certificate(internet):
    internet.start_stun()
    internet.start_pebble()
    home = internet.add_home("home", configuration={"https": {"issuer": Pebble.directory}}, forward=())
    home.router.start_upnp()
    internet.start()
    with open_dashboard(home) as dashboard:
        dashboard.go("guides")
        dashboard.check("guides")
        dashboard.main.get_by_role("link", name="Your own name").click()
        dashboard.page.get_by_label("Your name").fill(f"https://{SITE}/")
        dashboard.button("Test the name").click()
        expect(dashboard.main).to_contain_text(f"{SITE} has no address")
        expect(dashboard.main).to_contain_text(f"an A record with {home.public_address}")
        expect_done(dashboard)
        dashboard.check("guide-name-failed")

        internet.dns.set(SITE, "A", home.public_address)
        internet.dns.flush_cache()
        dashboard.button("Test the name").click()
        expect_done(dashboard, 1)
        dashboard.button("Get the certificate").click()
        expect(dashboard.button("Ask again")).to_be_enabled()
        expect_done(dashboard, 1)

        dashboard.button("Ask my router").click()
        home.wait_until(lambda: home.router.mappings().keys() == {80, 443}, "the router forwards the ports", 120)
        # Like many routers, this one forwards only from outside. So it's the issuer that proves the port.
        with dashboard.page.expect_response("**/api/outside-check"):
            dashboard.button("Test the ports").click()
        expect(dashboard.main).to_contain_text("Port 80: it isn't known whether it is open.")
        dashboard.check("guide-name-refused")
        dashboard.main.get_by_text("What to do").click()
        expect(dashboard.main.get_by_text("Switch off the Wi-Fi on your phone").first).to_be_visible()
        dashboard.button("Ask again").click()
        expect(dashboard.main.get_by_role("link", name=f"Open {SITE}")).to_have_attribute("href", f"https://{SITE}/")
        expect_done(dashboard, 1, 2, 3)
        dashboard.check("guide-name-done")
        assert internet.visitor.get(f"https://{SITE}/").served_by == "n1"


def test_the_guide_to_a_tunnel_tests_the_connectors_and_the_name(internet):
    cloudflare, home = Cloudflare(internet), internet.add_home("home", 2, forward=())
    cloudflare.configure(service="http://localhost:7391")
    internet.start()
    with systemd(home), open_dashboard(home) as dashboard:
        dashboard.go("guides/tunnel")
        dashboard.check("guide-tunnel")
        dashboard.button("Paste the token").click()
        dashboard.dialog.get_by_label("Token").fill(token("revoked"))
        dashboard.button("Add").click()
        expect(dashboard.main.locator(".notice.bad")).to_contain_text("he tunnel cloudflare")
        expect_done(dashboard, 1)
        dashboard.check("guide-tunnel-refused")
        dashboard.button("Replace the token").click()
        dashboard.dialog.get_by_label("Token").fill(f"sudo cloudflared service install {token()}")
        dashboard.button("Add").click()
        expect(dashboard.main).to_contain_text("The tunnel is connected on 2 nodes.")
        dashboard.page.get_by_label("The public hostname").fill(SITE)
        dashboard.button("Test the name").click()
        expect(dashboard.main.locator(".notice:not(.good)")).to_contain_text(SITE)
        expect_done(dashboard, 1, 2)
        cloudflare.configure()
        dashboard.button("Test the name").click()
        expect(dashboard.main).to_contain_text("Your site is on the Internet")
        dashboard.check("guide-tunnel-done")


def test_the_guide_to_a_second_home_tests_the_port_the_link_and_the_copy(internet):
    internet.start_stun()
    home, parents = internet.add_home("home", hairpin=True), internet.add_home("parents", cgnat=True)
    internet.start()
    home.publish({"index.html": "from home"})
    with open_dashboard(home) as dashboard:
        dashboard.go("guides/home")
        dashboard.button("Test the port").click()
        expect_done(dashboard, 1)
        dashboard.button("Create a code").click()
        dashboard.dialog.get_by_label("What do you call the other home?").fill("parents")
        dashboard.dialog.get_by_label("Where can it reach this home?").fill(home.public_address)
        dashboard.button("Create the code").click()
        code = dashboard.dialog.locator(".copyable code").inner_text()
        dashboard.button("Done").click()
        expect(dashboard.main).to_contain_text("Waiting for parents to join.")
        dashboard.check("guide-home")
    with open_dashboard(parents) as dashboard:
        dashboard.go("guides/home")
        dashboard.main.get_by_role("link", name="This is the second").click()
        dashboard.button("Paste the code").click()
        dashboard.dialog.get_by_label("What is the invitation code?").fill(code)
        dashboard.button("Continue").click()
        expect(dashboard.dialog).to_contain_text("Join?")
        dashboard.button("Join").click()
        expect(dashboard.main).to_contain_text("Your site has a second home")
        parents.wait_until(lambda: parents.http("/").body == b"from home", "it serves the first home's site")
        dashboard.check("guide-home-done")
        home.nodes[0].kill()
        expect(dashboard.main).to_contain_text("The link to “home” is down.")
        expect_done(dashboard, 1)


def test_the_guide_links_two_homes_without_an_open_port(internet):
    cloudflare = Cloudflare(internet)
    home, parents = (internet.add_home(name, cgnat=True, forward=()) for name in ("home", "parents"))
    internet.start()
    home.publish({"index.html": "from home"})
    with systemd(home, parents), open_dashboard(home) as dashboard:
        add_cloudflare(home)
        dashboard.go("guides/home")
        dashboard.main.locator("[name=token]").fill(f"sudo cloudflared service install {token(LINK_SECRET)}")
        dashboard.button("Add the tunnel").click()
        expect(dashboard.main).to_contain_text("The tunnel is connected on 1 node.")
        service = dashboard.main.locator(".copyable code").inner_text()
        cloudflare.configure(service, (LINK_SECRET,), LINK)
        dashboard.page.get_by_label("The new hostname").fill(LINK)
        dashboard.button("Test and use the name").click()
        expect_done(dashboard, 1, 2)
        dashboard.check("guide-home-tunnel")

        dashboard.button("Create a code").click()
        dashboard.dialog.get_by_label("What do you call the other home?").fill("parents")
        address = dashboard.dialog.get_by_label("Where can it reach this home?")
        expect(address).to_have_value(LINK)
        address.fill(f"https://{SITE.upper()}/")
        dashboard.button("Create the code").click()
        expect(dashboard.dialog).to_contain_text("leads back to the home that asks")
        address.fill(LINK)
        dashboard.button("Create the code").click()
        parents.bramble("home", "join", dashboard.dialog.locator(".copyable code").inner_text(), "--yes")
        dashboard.button("Done").click()
        wait_connected(parents)
        parents.nodes[0].stop()
        parents.nodes[0].start(write=False)
        wait_linked(home, parents)
        expect(dashboard.main).to_contain_text("Your site has a second home")
        assert cloudflare.connectors("hostname").count(LINK) == 1
