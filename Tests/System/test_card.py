"""The image for all cards, started as it is on computers that have never seen it: `make image` before."""

import re
import signal

import pytest

from cards import BOOT, failed_units, floating_address, image, leader, lights_agree, switch_on
from dhcp import Dnsmasq
from guest import Bench
from multicast import NAME, Names

pytestmark = pytest.mark.card


@pytest.fixture(scope="module")
def three():
    """Three guests from one image on one wire with a DHCP server, booted."""
    with Bench(3, image()) as bench, Dnsmasq(bench):
        yield switch_on(bench)


@pytest.mark.short
def test_each_of_many_identical_cards_is_a_node_of_its_own(three):
    for what in ("cat /etc/machine-id", "hostname"):
        said = [guest.run(what) for guest in three.guests]
        assert len(set(said)) == 3 and all(said), said
    assert len({guest.status().node_id for guest in three.guests}) == 3
    assert all(re.fullmatch(r"bramble-[0-9a-f]{6}", guest.run("hostname")) for guest in three.guests)


@pytest.mark.short
def test_nothing_failed(three):
    for guest in three.guests:
        assert failed_units(guest) == ""


def test_the_kernel_has_debians_settings_and_the_cards_own(three):
    names = "fs.protected_regular vm.min_free_kbytes net.ipv4.conf.eth0.rp_filter"
    assert three.guests[0].run(f"sysctl -n {names}").split() == ["2", "16384", "2"]


@pytest.mark.short
def test_they_find_each_other_and_serve_the_page_at_an_address_from_the_network(three):
    address = floating_address(three)
    assert three.http("/", address=address, timeout=10).body.count(b"This page stays.") == 1
    for guest in three.guests:
        assert len(guest.status().alive) == 3
    assert [address in guest.addresses() for guest in three.guests].count(True) == 1


@pytest.mark.short
def test_their_names_lead_to_the_address_and_to_each_of_them(three):
    """The holder alone says `bramble.local`, and each its own name."""
    address, holder, _ = leader(three)
    with Names(three) as names:
        own = {guest: next(each for each in guest.addresses() if each != address) for guest in three.guests}
        three.wait_until(lambda: names.ask(NAME, seconds=2) == {(address, own[holder])}, "the holder says the name", BOOT)
        for guest, its in own.items():
            name = f"{guest.run('hostname')}.local"
            three.wait_until(lambda: names.ask(name, seconds=2) == {(its, its)}, f"{guest.port} says {name}", BOOT)
            if guest is not holder:
                lookup = f"systemd-run --quiet --pipe -p DynamicUser=yes getent ahosts {name} </dev/null | cat"
                three.wait_until(lambda: its in holder.run(lookup).split(), f"a sandbox resolves {name}", BOOT)


@pytest.mark.short
def test_the_lights_say_so_as_seen_from_outside(three):
    lights_agree(three)


@pytest.mark.short
def test_the_screen_shows_all_of_them(three):
    names = [guest.run("hostname") for guest in three.guests]
    for guest in three.guests:
        three.wait_until(lambda: all(name in guest.run("tr -cd '[:print:]' </dev/vcs1") for name in names), f"{guest.port} shows them", BOOT)


@pytest.mark.short
def test_the_network_knows_them_by_their_hardware_addresses(three):
    """So a Pi keeps its address when its card is flashed again."""
    clients = {client for _, _, client in Dnsmasq(three).leases()}
    assert {f"01:{guest.mac}" for guest in three.guests} <= clients, clients


@pytest.mark.short
def test_the_root_is_never_written_and_the_data_partition_is_as_large_as_the_card(three):
    guest = three.guests[0]
    assert "squashfs" in guest.run("findmnt -n -o FSTYPE /run/bramble-root/card")
    assert guest.run("findmnt -n -o FSTYPE /") == "overlay"
    assert "ext4" in guest.run("findmnt -n -o FSTYPE,SOURCE /var/lib/bramble")
    assert int(guest.run("df --output=size -BM /data | tail -n 1").strip().rstrip("M")) > 1200
    assert guest.run("findmnt -n -o OPTIONS /boot/firmware").startswith("ro")
    journals = guest.run("journalctl --header | sed -n 's/^File path: //p'").split("\n")
    assert all(path.startswith("/run/log/") for path in journals), journals


@pytest.mark.short
def test_memory_of_an_idle_node(three):
    guest = three.guests[0]
    used = {line.split(":")[0]: int(line.split()[1]) for line in guest.run("cat /proc/meminfo").splitlines()}
    # MemAvailable would also count the kernel's reserve of free pages as used.
    total = (used["MemTotal"] - sum(used[name] for name in ("MemFree", "Active(file)", "Inactive(file)", "KReclaimable"))) / 1024
    daemon = int(guest.run("grep VmRSS /proc/$(systemctl show -P MainPID bramble)/status").split()[1]) / 1024
    print(f"in use: {total:.0f} MiB, of which the daemon has {daemon:.0f}")
    assert total - daemon < 90 and 0 < daemon < 55, used


def test_the_page_stays_when_its_holder_is_killed_or_hangs(three):
    for number in (signal.SIGKILL, signal.SIGSTOP):
        address, holder, others = leader(three)
        before = holder.run("systemctl show --value -p MainPID bramble")
        holder.run(f"kill -{int(number)} {before}")
        three.wait_until(lambda: any(guest.status().states.get(address) == "active" for guest in others), "another has the address", 60)
        assert three.http("/", address=address, timeout=10).status == 200
        three.wait_until(lambda: holder.run("systemctl show --value -p MainPID bramble") not in ("0", before), "it is started again", 120)
        three.wait_until(lambda: len(holder.status().alive) == 3, "it is a member again", BOOT)


@pytest.mark.short
def test_dark_means_dead(three):
    """What a hung daemon has lit goes dark as soon as systemd gives it up."""
    _, _, others = leader(three)
    guest = others[0]
    three.wait_until(lambda: guest.status().signal == "member", "it is a member", BOOT)
    before = guest.run("systemctl show --value -p MainPID bramble")
    guest.run(f"kill -STOP {before}")
    three.wait_until(lambda: not any(guest.lights().values()), "its lights are dark", 120)
    three.wait_until(lambda: guest.run("systemctl show --value -p MainPID bramble") not in ("0", before), "it is started again", 120)
    three.wait_until(lambda: guest.status().signal == "member", "it is a member again", BOOT)


@pytest.mark.parametrize("fault", ["panic", "panic that does not end"])
def test_a_panic_ends_in_a_restart(three, fault):
    """The second is the hardware watchdog's, for the kernel is told to stay as it is."""
    address, holder, others = leader(three)
    identity, name = holder.status().node_id, holder.run("hostname")
    if fault != "panic":
        # Its driver comes when udev gets to it, and systemd feeds it from then on.
        three.wait_until(lambda: holder.run("cat /sys/class/watchdog/watchdog0/{identity,state}").split("\n") == ["i6300ESB timer", "active"],
                         "its watchdog runs", BOOT)
        holder.run("sysctl -q kernel.panic=0")
    holder.shell.line.sendall(b"echo c >/proc/sysrq-trigger\n")
    three.wait_until(lambda: any(guest.status().states.get(address) == "active" for guest in others), "another has the address", 60)
    assert three.http("/", address=address, timeout=10).status == 200
    three.wait_until(lambda: not holder.shell.is_there(2), "it is gone", 60)
    holder.boot(BOOT)
    three.wait_until(lambda: len(holder.status().alive) == 3, "it is a member again", BOOT)
    assert (holder.status().node_id, holder.run("hostname")) == (identity, name)
