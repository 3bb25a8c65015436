"""The pages Nodes, and Events and logs, in Chromium."""

import os
import zipfile

from dashboard.nodes import ESCAPED, HOSTILE, member, with_helpers
from harness.dashboard import expect, open_dashboard
from harness.pairing import KEYLESS, close, one_cluster, pairing
from harness.programs import SETTINGS
from lab import Lab
from node import PROJECT

WELCOME_SITE = os.path.join(PROJECT, "overlays/rootfs/usr/share/bramble/site")


def test_each_action_while_the_leader_is_unplugged_in_between(lab):
    with with_helpers(lab) as helpers:
        leader = lab.wait_settled()
        with open_dashboard(lab) as dashboard:

            def row(node):
                return dashboard.main.get_by_role("listitem").filter(
                    has=dashboard.page.get_by_role("heading", name=node.name)
                )

            second = lab.backups(leader)[0]
            dashboard.go("nodes")
            expect(row(leader)).to_contain_text("Leader")
            dashboard.button(f"Drain {second.name}").click()
            expect(row(second)).to_contain_text("Drained")
            dashboard.check("nodes-drained")
            dashboard.button(f"Identify {second.name}").click()
            expect(dashboard.toasts).to_contain_text("can't blink")

            lab.pull(leader)
            (third,) = [node for node in lab.backups(leader) if node is not second]
            dashboard.wait_live(third)
            expect(row(leader)).to_contain_text("No answer")
            for action in ("Drain", "Restart"):
                dashboard.button(f"{action} {third.name}").click()
                expect(dashboard.dialog).to_contain_text(f"{third.name} is the last node that serves your site")
                dashboard.button("Cancel").click()
            assert not third.status().report["node"]["draining"] and not helpers[third].commands
            row(second).get_by_role("button", name="Resume").click()
            expect(row(second)).to_contain_text("In service")

            # The node that serves the page restarts.
            dashboard.button(f"Restart {third.name}").click()
            expect(dashboard.dialog).not_to_contain_text("last node")
            dashboard.button("Restart").click()
            expect(dashboard.toasts).to_contain_text(f"{third.name} is restarting")
            third.process.wait(60)
            dashboard.wait_live(second)
            helpers[third].start_node()
            expect(row(third)).to_contain_text("In service")

            dashboard.button(f"Switch off {third.name}").click()
            expect(dashboard.dialog).to_contain_text("pull its plug")
            dashboard.check("nodes-switch-off")
            dashboard.button("Switch off").click()
            expect(row(third)).to_contain_text("Stopped")
            assert helpers[third].commands == ["reboot", "poweroff"] and member(second, third)["state"] == "left"
            row(leader).get_by_role("button", name="Forget").click()
            dashboard.button("Forget").click()
            expect(row(leader)).to_have_count(0)


def test_a_new_pi_shows_its_fingerprint_and_is_admitted():
    with Lab(3, KEYLESS, site=WELCOME_SITE) as lab:
        first, second, new = lab.nodes
        lab.start(first, second)
        lab.wait_until(lambda: one_cluster(lab, first, second), "two are a cluster")
        close(lab, first, second)
        with open_dashboard(lab, first.address) as dashboard:
            dashboard.go("nodes")
            dashboard.button("Add a Pi").click()
            expect(dashboard.dialog).to_contain_text("Waiting for a new Pi")
            dashboard.check("nodes-add")
            new.start()
            expect(dashboard.dialog).to_have_count(0)
            dashboard.check("nodes-asking")
            dashboard.button(f"Admit {new.name}").click()
            fingerprint = pairing(new)["fingerprint"]
            expect(dashboard.dialog).to_contain_text(fingerprint)
            dashboard.check("nodes-admit")
            with dashboard.page.context.expect_page() as opened:
                dashboard.dialog.get_by_role("link", name=new.address).click()
            expect(opened.value.locator(".fingerprint")).to_have_text(fingerprint)
            opened.value.close()
            dashboard.button("It's mine: admit it").click()
            expect(dashboard.main).to_contain_text("3 of 3 are in service")


def test_events_and_logs_follow_through_a_takeover_and_stay_text(lab):
    with with_helpers(lab, SETTINGS) as helpers:
        leader = lab.wait_formed()
        second = lab.backups(leader)[0]
        helpers[second].add_line("app guestbook", HOSTILE, priority=3)
        with open_dashboard(lab) as dashboard:
            page, log = dashboard.page, dashboard.page.get_by_role("log")
            dashboard.go("events")
            lab.pull(leader)
            gone = dashboard.main.get_by_role("listitem").filter(has_text="Warning").filter(has_text=leader.name)
            expect(gone.first).to_be_visible()
            dashboard.check("events")
            page.get_by_label("Search").fill("no such event")
            expect(dashboard.main).to_contain_text("No event matches")

            page.get_by_role("link", name="Logs", exact=True).click()
            expect(dashboard.main).to_contain_text(f"No lines from {leader.name}")
            expect(log).to_contain_text(f"node {second.name} (")
            dashboard.check("logs")
            page.get_by_label("Search").fill(f"node {leader.name} (")
            expect(dashboard.main).to_contain_text("No line matches")
            lab.replug(leader)
            expect(log).to_contain_text(f"node {leader.name} (")

            page.get_by_label("Search").fill("")
            page.get_by_label("Log of").select_option("app guestbook")
            expect(log).to_contain_text(ESCAPED)
            assert log.locator("img").count() == 0
            helpers[leader].add_line("app guestbook", "a later line")
            expect(log).to_contain_text("a later line")
            page.get_by_label("Level").select_option("error")
            expect(log).not_to_contain_text("a later line")

            dashboard.button("Support file").click()
            with page.expect_download() as download:
                dashboard.button("Download").click()
            with zipfile.ZipFile(download.value.path()) as archive:
                assert sum(name.endswith("/log.txt") for name in archive.namelist()) == 3
