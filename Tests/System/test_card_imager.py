"""Cards as Raspberry Pi Imager prepares them. Nothing else is done to them."""

import os
import subprocess

import pytest
from access_point import ACCESS_POINT
from cards import BOOT, failed_units, floating_address, image, switch_on
from cluster.imager import NAME, PASSWORD, WIFI_KEY, written_by
from dhcp import Dnsmasq
from guest import Bench, Guest
from harness.api_client import call

pytestmark = pytest.mark.card


def flash(guest: Guest, version: str) -> None:
    """Writes the unchanged image, and then what this version of Imager adds."""
    size = os.path.getsize(guest.card)
    subprocess.run(["cp", "--sparse=always", image(), guest.card], check=True)
    os.truncate(guest.card, size)
    for name, text in written_by(version).items():
        guest.write_boot(name, text)


def test_cards_from_imager_become_one_cluster_with_its_settings(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("harness.api_client.TIMEOUT", 300)
    with Bench(2, image()) as bench, Dnsmasq(bench):
        for guest, version in zip(bench.guests, ("2.0.11", "1.9"), strict=True):
            flash(guest, version)
        address = floating_address(switch_on(bench))

        def sign_in(password: str) -> int:
            return call(bench, "POST", "/api/session", body={"password": password}, address=address).status

        bench.wait_until(lambda: sign_in(PASSWORD) == 200, "the user's password opens the dashboard", BOOT)
        assert sign_in("another password") == 401
        assert len({guest.run("hostname") for guest in bench.guests}) == 2
        for guest in bench.guests:
            bench.wait_until(lambda guest=guest: guest.status().report["mdns"].get("addresses") == [address],
                             "the name leads to the floating address", BOOT)
            assert guest.status().report["mdns"]["name"] == f"{NAME}.local"
            assert "bea@laptop" in guest.run("bramble ssh-key list")
            assert guest.run("systemctl is-active bramble-ssh") == "active"
            assert "TZ=WET0WEST" in guest.run("xargs -0 </proc/$(systemctl show --value -p MainPID bramble)/environ")
            assert "keyboard" in guest.run("bramble events")
            assert guest.run("ls -A /run/bramble-notices 2>/dev/null | grep -c imager") == "0"
            assert "cfg80211" not in guest.run("cat /proc/cmdline")
            # Not in free clusters either. Without -z, the zeros are one line that exceeds the memory.
            assert guest.run(f"grep -czF -e {WIFI_KEY} -e Qm3kTz8vLw1xNc5r -e h7Rk2pXw9c /dev/vda1", BOOT) == "0"
            assert failed_units(guest) == ""

        # After a restart, the key is only on the data partition. This card's country was only in cmdline.txt.
        guest = bench.guests[1]
        guest.kill()
        guest.start()
        guest.boot(BOOT)
        said = guest.run(ACCESS_POINT)
        bench.wait_until(lambda: "SSID: Home" in guest.run("iw dev wlan0 link"), f"it has joined: {said}", BOOT)
        assert "country PT" in guest.run("iw reg get")
