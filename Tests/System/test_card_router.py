"""Cards whose owner replaces the router."""

import pytest
from cards import customized, floating_address, switch_on
from dhcp import NEW_POOL, POOL, Dnsmasq
from guest import Bench
from multicast import NAME, Names
from namespace import ip_batch

pytestmark = pytest.mark.card


def test_the_address_and_the_name_follow_into_a_new_subnet(tmp_path):
    with Bench(2, customized(str(tmp_path / "card.img"), "--key", "new")) as bench:
        at_router, behind_switch = bench.guests
        behind_switch.kernel_arguments = "systemd.setenv=ROUTER_SILENCE_SECONDS=20"
        with Dnsmasq(bench, POOL, "--no-ping", lifetime="24h"):
            floating_address(switch_on(bench))
        ip_batch(bench.client, "address del 10.77.0.200/24 dev eth0", "address add 10.78.0.200/24 dev eth0")
        at_router.monitor("set_link", name="wire", up=False)
        bench.wait_until(lambda: not at_router.addresses(), "one card has lost its link")
        with Dnsmasq(bench, NEW_POOL, "--no-ping", lifetime="24h"), Names(bench, "10.78.0.200") as names:
            at_router.monitor("set_link", name="wire", up=True)
            bench.wait_until(
                lambda: all("via 10.78.0.200" in guest.run("ip -4 route") for guest in bench.guests), "both follow", 300
            )
            address = floating_address(bench)
            assert address.startswith("10.78.")
            bench.wait_until(
                lambda: {found for found, _ in names.ask(NAME, seconds=2)} == {address}, "the name follows", 300
            )
