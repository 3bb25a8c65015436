"""From flashed cards to your own site, with only a browser. The cards have no SSH key.

Booting is slow, so one test does all steps. It uses the guests' shells only to check results."""

from pathlib import Path

import pytest
from cards import BOOT, failed_units, image, leader, switch_on
from dashboard.start import choose_password, drop_site, expect_progress, make_it_yours, see_site
from dhcp import Dnsmasq
from guest import Bench, Guest
from guestbook import packed_program
from harness.api_client import call, result
from harness.dashboard import PASSWORD, PORT, Dashboard, browser, expect

pytestmark = pytest.mark.card

NEW_PASSWORD = "I forgot the other one"
# More than the daemon's /var/tmp holds, which is in memory.
PROGRAM_SIZE = 50 << 20


def name_of(guest: Guest) -> str:
    return guest.run("hostname")


def test_the_first_five_minutes_a_restart_and_a_forgotten_password(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr("harness.dashboard.TIMEOUT", 300_000)
    monkeypatch.setattr("harness.api_client.TIMEOUT", 300)
    with Bench(2, image()) as bench, Dnsmasq(bench):
        # A restart ends QEMU, so that one boot serves for it and for the file on the card.
        switch_on(bench, "-no-reboot")
        address, first, (second,) = leader(bench)
        with browser(bench, address) as dashboard:
            make_it_yours(dashboard)
            choose_password(dashboard)
            first.monitor("set_link", name="wire", up=False)
            drop_site(dashboard, tmp_path)
            expect_progress(dashboard, f"{name_of(second)} has it")
            first.monitor("set_link", name="wire", up=True)
            expect_progress(dashboard, f"{name_of(first)} has it")
            see_site(dashboard)
            for guest in bench.guests:
                assert "sshd" not in guest.run("ps -e")

            token = result(call(bench, "POST", "/api/session", body={"password": PASSWORD}, address=address))["token"]
            check_vitals(bench, address, token)
            check_app_and_logs(bench, address, token, dashboard)
            restart_with_password_file(first, dashboard)

            expect(dashboard.button("Sign in")).to_be_visible()
            assert call(bench, "POST", "/api/session", body={"password": PASSWORD}, address=address).status == 401
            dashboard.sign_in(NEW_PASSWORD)
            dashboard.go("nodes")
            expect(dashboard.main).to_contain_text("2 of 2 are in service")
        assert first.run("ls /boot/firmware | grep -c password") == "0"
        assert first.run("grep -czF 'I forgot' /dev/vda1", BOOT) == "0"
        assert [failed_units(guest) for guest in bench.guests] == ["", ""]


def check_vitals(bench: Bench, address: str, token: str) -> None:
    """The daemon reads /proc, /sys and the lights from inside its sandbox. QEMU has no sensor for heat or voltage."""

    def complete() -> list[dict]:
        nodes = result(call(bench, "GET", "/api/vitals", token, address=address))["nodes"]
        return nodes if all(node.get("card") for node in nodes) else []

    nodes = {node["name"]: node for node in bench.wait_until(complete, "both report their vitals", BOOT)}
    for guest in bench.guests:
        vitals = nodes[name_of(guest)]
        assert vitals["memory"]["total_bytes"] == int(guest.run("free --bytes").split()[7])
        assert vitals["card"]["total_bytes"] == int(guest.run("df --block-size=1 --output=size /data").split()[1])
        assert vitals["card_errors"] == 0 and vitals["lights"] and vitals["problems"] == []


def check_app_and_logs(bench: Bench, address: str, token: str, dashboard: Dashboard) -> None:
    """An uploaded program is packed on the data partition, and its lines come from the journal of each card."""
    edit = {"path": "app.guestbook", "value": {"path": "/guestbook", "port": 8000, "start_timeout": "5min"}}
    result(call(bench, "PATCH", "/api/settings", token, {"edits": [edit]}, address))
    headers, program = {"Authorization": f"Bearer {token}"}, packed_program(PROGRAM_SIZE)
    result(bench.http("/api/apps/guestbook/program", address, "POST", headers, PORT, BOOT, program))
    dashboard.go("events")
    dashboard.page.get_by_role("link", name="Logs", exact=True).click()
    log = dashboard.page.get_by_role("log")
    for guest in bench.guests:
        expect(log).to_contain_text(f"node {name_of(guest)} (")
    dashboard.page.get_by_label("Log of").select_option("app guestbook")
    for guest in bench.guests:
        expect(log).to_contain_text(f"Hello from {guest.run('hostname')}")


def restart_with_password_file(guest: Guest, dashboard: Dashboard) -> None:
    dashboard.go("nodes")
    dashboard.button(f"Restart {name_of(guest)}").click()
    dashboard.button("Restart").click()
    guest.process.wait(BOOT)
    assert "reboot: Restarting system" in Path(guest.serial).read_text(encoding="utf-8", errors="replace")
    guest.write_boot("admin-password.txt", NEW_PASSWORD + "\r\n")
    guest.start()
    guest.boot(BOOT)
