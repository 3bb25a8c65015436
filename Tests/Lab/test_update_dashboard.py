"""The page Updates in Chromium, on nodes with stand-in cards."""

import re
from pathlib import Path

import pytest
from cluster_settings import config
from dashboard import Dashboard, expect, open_dashboard
from dashboard_uploads import drop
from lab import Lab
from test_update_command import wait_known
from update_card import bundle, cards, write_bundle

pytestmark = pytest.mark.update

# In milliseconds, many times what a rollout takes.
ROLLOUT = 400_000


def wait_for(dashboard: Dashboard, verdict: str) -> None:
    expect(dashboard.page.locator("#verdict")).to_have_text(verdict, timeout=ROLLOUT)


def test_a_dropped_bundle_updates_all_nodes_and_is_rolled_back(tmp_path):
    with Lab(2) as lab, cards(lab) as both:
        lab.start()
        wait_known(lab)
        with open_dashboard(lab) as dashboard:
            dashboard.go("updates")
            systems = dashboard.main.get_by_role("table", name="Systems")
            wait_for(dashboard, "No update is running.")
            expect(dashboard.button("Roll back")).to_have_count(0)
            dashboard.check("updates-idle")

            for name, words in {"bramble.img.xz": "for flashing a card", "foreign.raucb": "signature"}.items():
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
            wait_for(dashboard, "The rollback to 1.0 is done.")
            assert [card.confirmed_version for card in both] == ["1.0", "1.0"]
            expect(dashboard.main.get_by_role("table", name="Blocked versions")).to_contain_text("It was rolled back.")
            expect(dashboard.button("Roll back")).to_have_count(0)
            drop(dashboard, path)
            expect(dashboard.main.locator(".upload")).to_contain_text("Version 2.0 is blocked.")
            dashboard.check("updates-blocked")

            dashboard.page.get_by_label("Allow a blocked version").check()
            drop(dashboard, path)
            dashboard.button("Stop the update").click()
            dashboard.button("Stop").click()
            wait_for(dashboard, "The update to 2.0 was cancelled.")


def test_a_single_pi_asks_first_and_the_page_comes_back_after_its_restart(single):
    with cards(single) as (card,):
        Path(card.node.site_path, "bramble.raucb").write_bytes(bundle("2.0"))
        Path(card.node.site_path, "failing.raucb").write_bytes(bundle("3.0", "root"))
        single.start()
        wait_known(single)
        with open_dashboard(single) as dashboard:

            def download(name: str) -> None:
                dashboard.page.get_by_label("Address of the update").fill(f"http://{card.node.address}/{name}")
                dashboard.button("Download and install").click()

            dashboard.go("updates")
            dashboard.page.locator('[name="update.window"]').fill("01:00-02:00")
            dashboard.button("Save").click()
            single.wait_until(lambda: "01:00-02:00" in config(card.node, "get", "update.window"), "it is saved")
            download("bramble.deb")
            expect(dashboard.main).to_contain_text("which apt installs")
            download("missing.raucb")
            wait_for(dashboard, "The update has failed.")
            expect(dashboard.main).to_contain_text("404")

            download("bramble.raucb")
            wait_for(dashboard, "The update to 2.0 waits for you.")
            dashboard.check("updates-asking")
            assert not card.boots
            dashboard.button("Continue anyway").click()
            wait_for(dashboard, "The update to 2.0 is done.")
            assert card.confirmed_version == "2.0"

            download("failing.raucb")
            dashboard.button("Continue anyway").click()
            wait_for(dashboard, "The update to 3.0 has failed.")
            expect(dashboard.main.get_by_role("table", name="Blocked versions")).to_contain_text("didn't come up")
            dashboard.check("updates-failed")


def test_the_read_only_password_sees_the_systems_and_no_controls(single):
    with cards(single):
        single.start()
        wait_known(single)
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
