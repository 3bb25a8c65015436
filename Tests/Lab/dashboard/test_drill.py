"""The dialog "Test my cluster" in Chromium."""

import pytest
from harness.dashboard import expect, open_dashboard
from harness.internet_lines import nft


def start(dashboard):
    dashboard.go("nodes")
    dashboard.button("Test my cluster").click()
    dashboard.button("Start the test").click()
    expect(dashboard.dialog).to_contain_text("Now pull the power plug")


# A browser without enough CPU misses whole turns, and then says nothing about those Pis.
@pytest.mark.alone
def test_the_pi_that_serves_the_dashboard_is_unplugged(lab):
    lab.start()
    leader = lab.wait_settled()
    with open_dashboard(lab) as dashboard:
        start(dashboard)
        lab.pull(leader)
        leader.kill()
        names = ", ".join(node.name for node in lab.nodes)
        for text in ("3 of 3 Pis", "Visitors waited", "This browser waited", f"reached the site through {names}."):
            expect(dashboard.dialog).to_contain_text(text)
        dashboard.check("drill")
        expect(dashboard.dialog).to_contain_text("put the plug back")
        dashboard.page.keyboard.press("Escape")
        dashboard.button("Test my cluster").click()
        expect(dashboard.dialog).to_contain_text("The last test:")
        expect(dashboard.dialog).not_to_contain_text("put the plug back")


def test_turns_that_the_browser_did_not_see_are_no_problem(lab):
    lab.start()
    leader = lab.wait_settled()
    with open_dashboard(lab) as dashboard:
        dashboard.go("nodes")
        dashboard.button("Test my cluster").click()
        dashboard.button("Start the test").click()
        before = dashboard.button("Stop").bounding_box()
        # Blocks the page for more than a turn.
        dashboard.page.evaluate("() => { for (const end = Date.now() + 10000; Date.now() < end; ); }")
        expect(dashboard.dialog).to_contain_text(f"plug of {leader.name}")
        assert abs(dashboard.button("Skip this").bounding_box()["y"] - before["y"]) < 15
        dashboard.button("Skip this").click()
        expect(dashboard.dialog).to_contain_text("no problem was found")


def test_a_site_that_only_the_browser_cannot_reach_is_a_problem(lab):
    lab.start()
    lab.wait_settled()
    with open_dashboard(lab) as dashboard:
        nft(lab.client, "table inet wall { chain wall { type filter hook output priority 0; tcp dport 80 drop; }; }")
        start(dashboard)
        dashboard.button("Skip this").click()
        expect(dashboard.dialog).to_contain_text("The drill has found a problem")
        expect(dashboard.dialog).to_contain_text("This browser got no answer through")
