"""The first five minutes: from new cards to your own site with only a browser, while the leader is unplugged."""

import re

import pytest
from dashboard import PASSWORD, browser, expect
from dashboard_access import new_cluster, power_on
from dhcp import Dnsmasq
from test_auto_address import wait_leased

pytestmark = pytest.mark.dashboard


def drop(dashboard, path):
    """Drags a file or folder onto the drop zone, as a file manager does."""
    box = dashboard.page.locator(".upload").bounding_box()
    place = {"x": box["x"] + box["width"] / 2, "y": box["y"] + 30}
    data = {"items": [], "files": [str(path)], "dragOperationsMask": 1}
    session = dashboard.page.context.new_cdp_session(dashboard.page)
    for kind in ("dragEnter", "dragOver", "drop"):
        session.send("Input.dispatchDragEvent", {"type": kind, "data": data, **place})


def test_the_first_five_minutes(tmp_path):
    (tmp_path / "garden/css").mkdir(parents=True)
    (tmp_path / "garden/index.html").write_text('<link rel="stylesheet" href="css/site.css"><h1>My garden</h1>')
    (tmp_path / "garden/css/site.css").write_text("h1 { color: rgb(0, 100, 0) }")
    with new_cluster(3) as lab, Dnsmasq(lab):
        for node in lab.nodes:
            power_on(node)
        lab.wait_until(lambda: all(len(node.status().alive) == 3 for node in lab.nodes), "the nodes have paired")
        address = wait_leased(lab)
        with browser(lab, address) as dashboard:
            page = dashboard.page
            page.goto(f"http://{address}/")
            page.get_by_role("link", name="Make it yours").click()

            page.get_by_label("New password").fill(PASSWORD)
            page.get_by_label("The same again").fill("a typing error")
            dashboard.button("Set the password").click()
            expect(page.get_by_role("alert")).to_contain_text("differ")
            dashboard.check("first-password")
            page.get_by_label("The same again").fill(PASSWORD)
            dashboard.button("Set the password").click()
            expect(dashboard.main).to_contain_text("Drop your site here")

            [leader] = lab.holders(address)
            dashboard.wait_live(leader)
            lab.pull(leader)
            # The drop doesn't wait for the page to notice.
            drop(dashboard, tmp_path / "garden")
            expect(dashboard.main).to_contain_text("Your site is live")
            pis = page.get_by_role("list", name="Pis")
            for node in lab.backups(leader):
                expect(pis).to_contain_text(f"{node.name} has it")
            expect(pis).to_contain_text(f"{leader.name} gets it when it's back")
            lab.replug(leader)
            expect(pis).to_contain_text(f"{leader.name} has it")
            dashboard.check("published")

            with page.context.expect_page() as opened:
                page.get_by_role("link", name="Open your site").click()
            expect(opened.value.get_by_role("heading", name="My garden")).to_have_css("color", "rgb(0, 100, 0)")
            opened.value.close()

            page.get_by_role("link", name="Your own name").click()
            expect(page.get_by_role("heading", level=1)).to_have_text(re.compile("name"))
            dashboard.go("overview")
            expect(page.locator("#verdict")).to_have_text("All is well.")
