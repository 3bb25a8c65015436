"""The page Updates in Chromium, on nodes with stand-in cards."""

import re
from pathlib import Path

from harness.dashboard import Dashboard, expect, open_dashboard
from harness.dashboard_uploads import drop
from updates.card import bundle, cards, write_bundle
from updates.cluster import ONE_NODE, cluster, start
from updates.server import release_server


def wait_for(dashboard: Dashboard, verdict: str) -> None:
    expect(dashboard.page.locator("#verdict")).to_have_text(verdict, timeout=1500 * ONE_NODE)


def test_a_dropped_bundle_updates_all_nodes_and_a_rollback_can_be_cancelled(tmp_path):
    with cluster(2) as (lab, both):
        with open_dashboard(lab) as dashboard:
            dashboard.go("updates")
            systems = dashboard.main.get_by_role("table", name="Systems")
            wait_for(dashboard, "No update is running.")
            expect(dashboard.button("Roll back")).to_have_count(0)

            for name, words in {"bramble.img.xz": "for flashing a card", "foreign.raucb": "from a key"}.items():
                (tmp_path / name).write_bytes(bundle("2.0", key=b"another key"))
                drop(dashboard, tmp_path / name)
                expect(dashboard.main.locator(".upload")).to_contain_text(words)

            for card in both:
                card.install_time = 20
            path = Path(write_bundle(str(tmp_path), "2.0"))
            drop(dashboard, path)
            expect(systems.get_by_role("row").filter(has_text="Installing").get_by_role("progressbar")).to_be_visible()
            dashboard.go("overview")
            expect(dashboard.main).to_contain_text(re.compile(r"n\d is updating\."))
            expect(dashboard.main.get_by_role("button", name="Resume")).to_have_count(0)
            dashboard.go("updates")
            dashboard.check("updates-running")
            # Both nodes restart meanwhile, so also the one that serves the page.
            wait_for(dashboard, "The update to 2.0 is done.")
            assert [card.confirmed_version for card in both] == ["2.0", "2.0"]

            dashboard.button("Roll back").click()
            dashboard.button("Roll back").click()
            wait_for(dashboard, "The rollback to 1.0 is running.")
            lab.wait_until(lambda: any(card.system.version == "1.0" for card in both), "a card starts its other slot")
            expect(dashboard.main.get_by_role("table", name="Blocked versions")).to_contain_text("It was rolled back.")
            dashboard.button("Cancel the update").click()
            dashboard.button("Stop").click()
            wait_for(dashboard, "The rollback to 1.0 was cancelled.")


def test_a_single_pi_asks_first_and_the_page_comes_back_with_the_reason_of_a_failure(single):
    with cards(single) as (card,):
        Path(card.node.site_path, "bramble.raucb").write_bytes(bundle("2.0", "root"))
        start(single, [card])
        with open_dashboard(single) as dashboard:

            def download(name: str) -> None:
                dashboard.page.get_by_label("Address of the update").fill(f"http://{card.node.address}/{name}")
                dashboard.button("Download and install").click()

            dashboard.go("updates")
            download("bramble.deb")
            expect(dashboard.main).to_contain_text("which apt installs")
            download("missing.raucb")
            expect(dashboard.main).to_contain_text("404")

            download("bramble.raucb")
            wait_for(dashboard, "The update to 2.0 waits for you.")
            assert not card.boots
            dashboard.button("Continue anyway").click()
            wait_for(dashboard, "The update to 2.0 has failed.")
            assert card.boots == ["2.0", "1.0"]
            blocked = dashboard.main.get_by_role("table", name="Blocked versions")
            expect(blocked).to_contain_text("didn't come up")
            expect(dashboard.button("Roll back")).to_have_count(0)
            dashboard.check("updates-failed")
            dashboard.button("Cancel the update").click()
            wait_for(dashboard, "The update to 2.0 was cancelled.")

            download("bramble.raucb")
            expect(dashboard.main).to_contain_text("To try it again, switch on “Allow a blocked version”.")
            dashboard.page.get_by_label("Allow a blocked version").check()
            download("bramble.raucb")
            wait_for(dashboard, "The update to 2.0 waits for you.")
            expect(blocked).to_have_count(0)


def test_the_daily_look_is_set_up_and_its_offer_is_installed(single):
    with cards(single) as (card,), release_server(single) as server:
        server.release("2.0", bundle("2.0"))
        start(single, [card])
        with open_dashboard(single) as dashboard:
            dashboard.go("updates")
            dashboard.page.locator('[name="update.from"]').fill(server.feed)
            dashboard.button("Save").click()
            expect(dashboard.button("Install it")).to_be_visible()
            dashboard.go("overview")
            expect(dashboard.condition("update_available")).to_contain_text("Version 2.0", timeout=1500 * ONE_NODE)
            dashboard.page.get_by_role("link", name="Show the update").click()
            dashboard.button("Install it").click()
            wait_for(dashboard, "The update to 2.0 waits for you.")


def test_the_read_only_password_sees_the_systems_and_no_controls(single):
    with cards(single) as (card,):
        start(single, [card])
        with open_dashboard(single, read_only=True) as dashboard:
            dashboard.go("updates")
            expect(dashboard.main.get_by_role("table", name="Systems")).to_contain_text("1.0")
            expect(dashboard.main.locator("button, input")).to_have_count(0)


def test_a_cluster_without_cards_is_sent_to_apt(single):
    single.start()
    single.wait_formed()
    with open_dashboard(single) as dashboard:
        dashboard.go("updates")
        expect(dashboard.main).to_contain_text("sudo apt upgrade")
        expect(dashboard.main.locator(".upload")).to_have_count(0)
