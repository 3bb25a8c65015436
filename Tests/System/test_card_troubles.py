"""What can be wrong with a card, a plug or a network when a node starts; each with a card that has never been used."""

import json
import os
import re
import subprocess
import time

import pytest

from cards import BOOT, customized, failed_units, floating_address, image, page, serves, shows, watched
from dhcp import Dnsmasq
from guest import CARD_SIZE, Bench, Guest
from namespace import ip

pytestmark = pytest.mark.card
# How often its power is cut.
CUTS = 20


@pytest.fixture
def bench():
    """One guest that is off, with a new card."""
    with Bench(1, image()) as bench:
        yield bench


def test_offline_in_1970_it_serves_and_joins_when_a_cable_comes(bench):
    guest = bench.guests[0]
    guest.start("-rtc", "base=1970-01-02T00:00:00")
    guest.monitor("set_link", name="wire", up=False)
    guest.boot(BOOT)
    bench.wait_until(lambda: serves(guest), "it serves the page to itself", BOOT)
    assert failed_units(guest) == ""
    with Dnsmasq(bench):
        # A cable that comes and goes.
        for _ in range(5):
            for up in (True, False):
                guest.monitor("set_link", name="wire", up=up)
                time.sleep(2)
        guest.monitor("set_link", name="wire", up=True)
        address = bench.wait_until(lambda: next(iter(guest.status().states), ""), "it has asked for a floating address", BOOT)
        bench.wait_until(lambda: bench.http("/", address=address, timeout=10).status == 200, "the page is there", BOOT)


def test_no_dhcp_server_at_all(bench):
    """It says so, serves at its own link-local address, and goes on when a server comes."""
    guest = bench.guests[0]
    guest.start()
    guest.boot(BOOT)
    bench.wait_until(lambda: serves(guest), "it serves the page to itself", BOOT)
    assert failed_units(guest) == ""
    bench.wait_until(lambda: any("can't ask a DHCP server" in text for text in guest.status().report["warnings"]), "it says so", BOOT)
    own = re.findall(r"inet6 (fe80:\S+)/", guest.run("ip -6 -o address show dev eth0"))[0]
    # By the number of the client's interface: a name would be looked up here.
    number = json.loads(ip("-j", "link", "show", "dev", "eth0", inside=bench.client))[0]["ifindex"]
    assert b"This page stays." in bench.http("/", address=f"{own}%{number}", headers={"Host": "bramble"}, timeout=10).body
    with Dnsmasq(bench):
        address = bench.wait_until(lambda: next(iter(guest.status().states), ""), "it has asked for a floating address", BOOT)
        bench.wait_until(lambda: bench.http("/", address=address, timeout=10).status == 200, "the page is there", BOOT)


@pytest.fixture
def keyed(tmp_path):
    """The same with a cluster's key on the card: without one, the lights of a lone node say that it looks for others."""
    with Bench(1, customized(str(tmp_path / "card.img"), "--key", "new")) as bench:
        yield bench


BROKEN = "[floating]\nadresses = [\"auto\"]\n"


def test_a_broken_configuration_is_shown_at_the_first_start(bench):
    guest = bench.guests[0]
    guest.write_boot("bramble.toml", BROKEN)
    with Dnsmasq(bench):
        guest.start()
        guest.boot(BOOT)
        said = bench.wait_until(lambda: page(guest), "it answers", BOOT)
        assert "adresses" in said and "bramble.toml" in said, said
        assert "adresses" in guest.run("bramble status")
        bench.wait_until(lambda: guest.lights() == {"green": False, "yellow": False, "red": True}, "cannot serve", BOOT)


def test_a_broken_configuration_is_shown_later_and_the_node_serves_on(keyed):
    bench, guest = keyed, keyed.guests[0]
    with Dnsmasq(bench):
        guest.start()
        guest.boot(BOOT)
        address = bench.wait_until(lambda: next(iter(guest.status().states), ""), "it has asked for a floating address", BOOT)
        guest.kill()
        guest.write_boot("bramble.toml", BROKEN)
        guest.start()
        guest.boot(BOOT)
        bench.wait_until(lambda: bench.http("/", address=address, timeout=10).status == 200, "the page is there", BOOT)
        assert b"adresses" in bench.http("/.bramble/", address=address, timeout=10).body
        bench.wait_until(lambda: all(guest.lights().values()), "attention", BOOT)


def data_partition(guest) -> int:
    """The sector at which a card's data partition begins."""
    table = subprocess.run(["sfdisk", "--dump", guest.card], capture_output=True, text=True, check=True).stdout
    return int(table.splitlines()[-1].split("start=")[1].split(",")[0])


def partition(guest) -> None:
    """Starts a new card once, so that it has its data partition."""
    guest.start()
    guest.boot(BOOT)
    guest.run("fsfreeze --freeze /data")
    guest.kill()


def test_a_data_partition_that_is_not_one_is_made_anew(bench):
    guest = bench.guests[0]
    partition(guest)
    start = data_partition(guest)
    with open(guest.card, "r+b") as card:
        card.seek(start * 512)
        card.write(os.urandom(32 << 20))
        # e2fsck would repair it from a backup superblock. Those are at the starts of block groups, which have 128 MiB.
        for group in range(start * 512 + (128 << 20), CARD_SIZE, 128 << 20):
            card.seek(group)
            card.write(os.urandom(1 << 20))
    with Dnsmasq(bench):
        guest.start()
        guest.boot(BOOT)
        bench.wait_until(lambda: serves(guest), "it serves the page", BOOT)
        assert guest.run("findmnt -n -o FSTYPE /data") == "ext4"
        bench.wait_until(lambda: any("has been formatted" in warning for warning in guest.status().report["warnings"]), "it says so", BOOT)


def test_a_data_partition_whose_head_is_damaged_is_mended_or_made_anew(bench):
    guest = bench.guests[0]
    partition(guest)
    start = data_partition(guest)
    with open(guest.card, "r+b") as card:
        # All of the superblock but the number by which it is known.
        for offset, length in ((1024, 56), (1082, 900)):
            card.seek(start * 512 + offset)
            card.write(os.urandom(length))
    with Dnsmasq(bench):
        guest.start()
        guest.boot(BOOT)
        bench.wait_until(lambda: serves(guest), "it serves the page", BOOT)
        assert guest.run("findmnt -n -o FSTYPE /data") == "ext4"
        assert failed_units(guest) == ""


def test_a_card_that_fails_for_a_while_keeps_what_is_on_it(bench):
    """First one block can't be read, and its root folder is in it; then nothing can be written; then all is well again."""
    guest = bench.guests[0]
    whole = guest.drive
    with Dnsmasq(bench):
        guest.start()
        guest.boot(BOOT)
        identity = bench.wait_until(lambda: guest.status().node_id, "it runs", BOOT)
        guest.run("echo '<p>This is mine</p>' >/data/bramble/site/mine.html; systemctl reload bramble")
        bench.wait_until(lambda: "This is mine" in page(guest, "/mine.html"), "a new page is served", BOOT)
        block = int(guest.run("dumpe2fs /dev/vda4 2>/dev/null | sed -n '/Inode table at/{s/.*at \\([0-9]*\\).*/\\1/p;q}'"))
        # With nothing left in the journal, as a card has it that was not written when it failed.
        guest.run("fsfreeze --freeze /data")
        error = {"event": "none", "iotype": "read", "errno": 5, "sector": data_partition(guest) + block * 8, "once": "off"}
        unreadable = ",".join(["driver=raw,file.driver=blkdebug,file.image.driver=file", f"file.image.filename={guest.card}",
                               *(f"file.inject-error.0.{name}={value}" for name, value in error.items())])
        for drive, is_there, warning in ((unreadable, False, "can't be mounted"), (f"{whole},readonly=on", True, "can't be written"),
                                         (whole, True, "")):
            guest.kill()
            guest.drive = drive
            guest.start()
            guest.boot(BOOT)
            bench.wait_until(lambda: serves(guest), "it serves the first page", BOOT)
            status = bench.wait_until(guest.status, "it runs", BOOT)
            warnings = " ".join(status.report["warnings"])
            assert warning in warnings if warning else "partition" not in warnings, warnings
            # Where no starts can be counted, the machine could reset itself without end.
            assert guest.run("sysctl -n kernel.panic") == ("0" if warning else "10")
            assert ("This is mine" in page(guest, "/mine.html"), status.node_id == identity) == (is_there, is_there)
            # A node that has lost its site leads only while no other can.
            priority = 100 if is_there else 1
            bench.wait_until(lambda: [each["priority"] for each in guest.status().report["floating"]] == [priority],
                             f"its priority is {priority}", BOOT)


def test_a_card_that_is_flashed_again_forgets_its_data(bench):
    """The image ends long before the data partition."""
    guest = bench.guests[0]
    guest.start()
    guest.boot(BOOT)
    identity = bench.wait_until(lambda: guest.status().node_id, "it runs", BOOT)
    guest.run("touch /data/old; sync")
    guest.kill()
    subprocess.run(["dd", f"if={image()}", f"of={guest.card}", "bs=4M", "conv=notrunc", "status=none"], check=True)
    guest.start()
    guest.boot(BOOT)
    assert bench.wait_until(lambda: guest.status().node_id, "it runs", BOOT) != identity
    assert guest.run("findmnt -n -o FSTYPE /data; ls /data/old 2>/dev/null") == "ext4"


def test_no_room_for_a_data_partition(bench):
    """A node from memory is better than none."""
    guest = bench.guests[0]
    os.truncate(guest.card, 2 << 30)
    with Dnsmasq(bench):
        guest.start()
        bench.wait_until(guest.shell.is_there, "it has a shell", BOOT)
        bench.wait_until(lambda: serves(guest), "it serves the page", BOOT)
        bench.wait_until(lambda: any("too small" in warning for warning in guest.status().report["warnings"]), "it says so", BOOT)


def test_a_machine_that_resets_itself_again_and_again_is_left_alone(keyed):
    """Five starts that did not last; at the sixth it stays up, and its page says why."""
    bench, guest = keyed, keyed.guests[0]
    with Dnsmasq(bench):
        guest.start()
        # Two crashes, each as soon as the start is counted: nothing else is on the card then.
        for count in ("1", "2"):
            bench.wait_until(lambda: guest.shell.is_there() and guest.run("systemctl is-active bramble-boots") == "active", "the start is counted", BOOT)
            assert guest.run("cat /data/boots") == count
            guest.shell.line.sendall(b"echo c >/proc/sysrq-trigger\n")
            bench.wait_until(lambda: not guest.shell.is_there(2), "it is gone", 60)
        guest.boot(BOOT)
        assert guest.run("cat /data/boots") == "3"
        guest.run("echo 5 >/data/boots; sync")
        guest.kill()
        guest.start("-device", "i6300esb", "-action", "watchdog=reset")
        guest.boot(BOOT)
        bench.wait_until(lambda: any("lasted less than ten minutes" in warning for warning in guest.status().report["warnings"]), "it says so", BOOT)
        assert guest.run("sysctl -n kernel.panic") == "0"
        assert guest.run("systemctl show --value -p RuntimeWatchdogUSec") in ("0", "off")
        bench.wait_until(lambda: all(guest.lights().values()), "attention", BOOT)


def test_a_full_card(bench):
    guest = bench.guests[0]
    with Dnsmasq(bench):
        guest.start()
        guest.boot(BOOT)
        identity = bench.wait_until(lambda: guest.status().node_id, "it runs", BOOT)
        guest.run("dd if=/dev/zero of=/data/filler bs=1M; sync; df /data", BOOT)
        guest.run("echo hello >/data/bramble/site/new.html")
        for _ in range(2):
            bench.wait_until(lambda: serves(guest), "it serves the page", BOOT)
            guest.kill()
            guest.start()
            guest.boot(BOOT)
        assert guest.status().node_id == identity
        guest.run("rm /data/filler; echo '<p>There is room again' >/data/bramble/site/new.html")
        guest.run("systemctl reload bramble")
        bench.wait_until(lambda: "room again" in page(guest, "/new.html"), "it takes what is new", BOOT)


# The site and the store are written all the time.
WRITER = ("(while :; do head -c 200000 /dev/urandom | base64 >/data/bramble/site/big.txt; date >/data/bramble/site/now.txt; "
          "systemctl reload bramble; done) >/dev/null 2>&1 &")


@pytest.mark.longest((CUTS + 2) * 600)
def test_power_cuts_while_the_site_changes(keyed):
    """A page that was served once is served after each of them, and the node is the one that it was. Each page comes with a copy of
    the whole site, as the README has it: the store knows the others' content, and yet they must last."""
    bench, guest = keyed, keyed.guests[0]
    with Dnsmasq(bench):
        # The first comes while the first start has the card in its hands.
        guest.start()
        bench.wait_until(guest.shell.is_there, "it has a shell", BOOT)
        guest.kill()
        guest.start()
        guest.boot(BOOT)
        identity = bench.wait_until(lambda: guest.status().node_id, "it runs", BOOT)
        address = floating_address(bench)
        for cut in range(CUTS):
            guest.run(f"{WRITER} cd /data/bramble; rm -rf new; cp -r site new; echo '<p>This is page {cut}' >new/{cut}.html; "
                      "mv -T --exchange new site; systemctl reload bramble")
            bench.wait_until(lambda: f"This is page {cut}" in page(guest, f"/{cut}.html"), "a new page is served", BOOT)
            # Any moment is as good as another; each is a different one.
            time.sleep(cut * 0.37 % 5)
            guest.kill()
            guest.start()
            guest.boot(BOOT)
            bench.wait_until(lambda: serves(guest), f"it serves the page after cut {cut + 1}", BOOT)
            for earlier in range(cut + 1):
                assert f"This is page {earlier}" in page(guest, f"/{earlier}.html")
            assert guest.status().node_id == identity
            assert failed_units(guest) == ""
            assert "has been formatted" not in guest.run("journalctl -u bramble-card --no-pager -o cat")
            assert floating_address(bench) == address
            bench.wait_until(lambda: lights_of_one_that_is_alone(guest), "its lights say how it is", BOOT)


def lights_of_one_that_is_alone(guest: Guest) -> bool:
    """Whether they say that it leads, and nobody else is there; or, after five starts that have not lasted, that somebody is needed."""
    signal = guest.status().signal
    return signal in ("alone", "attention") and shows(watched(guest, 3), signal)
