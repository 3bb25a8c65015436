"""Wi-Fi, with the radio that Linux plays (mac80211_hwsim): a card that was customised finds its network."""

import pytest

from access_point import ACCESS_POINT, PASSPHRASE
from cards import BOOT, customized, floating_address, switch_on
from dhcp import POOL, Dnsmasq
from guest import Bench
from namespace import ip_batch

pytestmark = pytest.mark.card

# The access point runs inside the guest, and reaches the switch through a second NIC.
UPLINK = ("-netdev", "tap,id=uplink,ifname=uplink,script=no,downscript=no", "-device", "virtio-net-pci,netdev=uplink,romfile=")
BRIDGE = """
ip link set eth1 netns ap
ip -n ap link add br0 up type bridge mcast_snooping 0
ip -n ap link set eth1 master br0 up
ip -n ap link set wlan1 master br0
"""


def test_a_card_with_a_network_joins_it_and_prefers_its_cable(tmp_path):
    secret = tmp_path / "passphrase"
    secret.write_text(PASSPHRASE + "\n", encoding="utf-8")
    card = customized(str(tmp_path / "card.img"), "--wifi", "Home", "--country", "DE", "--passphrase-file", str(secret))
    with Bench(1, card) as bench, Dnsmasq(bench, POOL, "--no-ping", lifetime="24h"):
        ip_batch(bench.switch, "tuntap add uplink mode tap")
        guest = switch_on(bench, *UPLINK).guests[0]
        said = guest.run(ACCESS_POINT)
        bench.wait_until(lambda: "SSID: Home" in guest.run("iw dev wlan0 link"), f"it has joined: {said}", BOOT)
        assert guest.run("iw dev wlan0 get power_save") == "Power save: off"
        # systemd-networkd may still be configuring the link, which removes addresses that it doesn't know.
        ping = "ip address replace 10.78.0.2/24 dev wlan0; ping -c 1 -W 2 10.78.0.1"
        bench.wait_until(lambda: "1 received" in guest.run(ping), "packets pass", BOOT)
        # The lab's test_wifi.py shows what the card's files do. Here they must apply to a real wireless interface.
        for interface, name in (("wlan0", "50-bramble-wifi"), ("eth0", "50-bramble")):
            state = guest.run(f"cat /run/systemd/netif/links/$(cat /sys/class/net/{interface}/ifindex)")
            assert f"/{name}.network" in state
        assert guest.run("sysctl -n net.ipv4.conf.all.arp_ignore net.ipv4.conf.all.arp_announce").split() == ["1", "2"]

        address = floating_address(bench)
        assert guest.run(BRIDGE) == ""
        ip_batch(bench.switch, "link set uplink master br0 up")
        # Ends the DHCP client's backoff.
        guest.run("networkctl reconfigure wlan0")
        bench.wait_until(lambda: "inet 10.77.0." in guest.run("ip -4 address show wlan0"), "Wi-Fi has a lease", 180)

        def answers():
            return bench.http(address=address, timeout=10).status == 200

        # Afterwards Wi-Fi has the older lease, whose routes would win with equal metrics.
        for is_plugged in (False, True):
            guest.monitor("set_link", name="wire", up=is_plugged)
            bench.wait_until(lambda: bool(guest.addresses()) == is_plugged, "the cable's lease follows its link", 180)
            bench.wait_until(lambda: (f" {address}/" in guest.run("ip -4 address show wlan0")) != is_plugged and answers(),
                             f"the site answers over {'the cable' if is_plugged else 'Wi-Fi'}", 180)
        ip_batch(bench.switch, "link set uplink nomaster")
        bench.wait_until(answers, "the site answers while Wi-Fi is silent", 20)
        assert all(answers() for _ in range(12))
        assert "inet 10.77.0." in guest.run("ip -4 address show wlan0")
