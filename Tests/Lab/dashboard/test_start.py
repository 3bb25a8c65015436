"""The first five minutes: from new cards to your own site with only a browser, while the leader is unplugged."""

import re

import pytest
from dashboard.start import choose_password, drop_site, expect_progress, make_it_yours, see_site
from dhcp import Dnsmasq
from harness.dashboard import PASSWORD, browser, expect
from harness.dashboard_access import new_cluster, power_on
from harness.leases import lease


@pytest.mark.short
def test_the_first_five_minutes(tmp_path):
    with new_cluster(3) as lab, Dnsmasq(lab):
        for node in lab.nodes:
            power_on(node)
        lab.wait_until(lambda: all(len(node.status().alive) == 3 for node in lab.nodes), "the nodes have paired")
        address = lab.wait_until(lambda: lease(lab.nodes[0]).get("address"), "the router has given an address")
        # New nodes share the visitors, so any of them may answer.
        lab.wait_until(lambda: lab.http("/", address).status == 200, "the welcome page is there")
        with browser(lab, address) as dashboard:
            page = dashboard.page
            make_it_yours(dashboard)

            page.get_by_label("New password").fill(PASSWORD)
            page.get_by_label("The same again").fill("a typing error")
            dashboard.button("Set the password").click()
            expect(page.get_by_role("alert")).to_contain_text("differ")
            dashboard.check("first-password")
            choose_password(dashboard)

            [leader] = lab.holders(address)
            dashboard.wait_live(leader)
            lab.pull(leader)
            # The drop doesn't wait for the page to notice.
            drop_site(dashboard, tmp_path)
            for node in lab.backups(leader):
                expect_progress(dashboard, f"{node.name} has it")
            expect_progress(dashboard, f"{leader.name} gets it when it's back")
            lab.replug(leader)
            expect_progress(dashboard, f"{leader.name} has it")
            dashboard.check("published")
            see_site(dashboard)

            page.get_by_role("link", name="Your own name").click()
            expect(page.get_by_role("heading", level=1)).to_have_text(re.compile("name"))
            dashboard.go("overview")
            expect(page.locator("#verdict")).to_have_text("All is well.")
