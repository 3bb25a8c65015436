"""Clusters of cards that were flashed with one image: more of them, copies of used ones, and cards of another cluster."""

import re
import shutil
import subprocess
from pathlib import Path

import pytest

from cards import BOOT, customized, floating_address, image, leader, lights_agree, switch_on
from dhcp import Dnsmasq
from guest import Bench, Guest
from multicast import NAME, Names

pytestmark = pytest.mark.card


@pytest.fixture
def cards(tmp_path):
    """Two cards of one cluster, and a third of another."""
    key = str(tmp_path / "key")
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    ours = customized(str(tmp_path / "ours.img"), "--key", "new", "--ssh-key", key + ".pub")
    theirs = customized(str(tmp_path / "theirs.img"), "--key", "new")
    with Bench(3, ours) as bench, Dnsmasq(bench):
        bench.guests[2].insert(theirs)
        yield bench, key


def ssh(bench: Bench, key: str, address: str) -> subprocess.CompletedProcess:
    """Asks a node for its name as its owner does."""
    return subprocess.run(
        ["nsenter", f"--net=/run/netns/{bench.client}", "--", "ssh", "-i", key, "-o", "BatchMode=yes", "-o", "ConnectTimeout=60",
         "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", f"root@{address}", "hostname"],
        capture_output=True, text=True, timeout=300, check=False)


def test_a_key_on_the_card_joins_those_who_have_it_and_nobody_else(cards):
    """And the copy of a card that is in use is a node of its own."""
    bench, key = cards
    first, second, third = switch_on(bench).guests
    address = floating_address(bench, [first, second])
    other = floating_address(bench, [third])
    assert address != other
    for guest in (first, second):
        assert len(guest.status().alive) == 2 and guest.status().report["pairing"]["standing"] == "closed"
    assert len(third.status().alive) == 1
    assert third.status().signal == "other_key"
    name = ssh(bench, key, first.addresses()[0])
    assert (name.returncode, name.stdout.strip()) == (0, first.run("hostname")), name.stderr
    assert ssh(bench, key, third.addresses()[0]).returncode != 0 and "sshd" not in third.run("ps -e")
    # The third gets a copy of the second's card.
    identity = second.status().node_id
    for guest in (second, third):
        guest.run("sync")
        guest.kill()
    shutil.copyfile(second.card, third.card)
    for guest in (second, third):
        guest.start()
        guest.boot(BOOT)
    assert floating_address(bench) == address
    identities = {guest.status().node_id for guest in bench.guests}
    assert len(identities) == 3 and identity in identities
    assert len({guest.run("hostname") for guest in bench.guests}) == 3
    assert identity_to_ssh(bench, second) != identity_to_ssh(bench, third)


def identity_to_ssh(bench: Bench, guest: Guest) -> str:
    """The node's public key, once it is its own: a copied card has brought another's."""
    return bench.wait_until(lambda: re.findall(r"^ssh-ed25519 (\S+) " + guest.run("hostname"), guest.run("cat /data/ssh/*.pub")),
                            "it has a key of its own", BOOT)[0]


def test_ssh_keys_reach_a_blank_card_and_a_removed_one_stays_out(tmp_path):
    ann, bob, eve = (str(tmp_path / name) for name in ("ann", "bob", "eve"))
    for key in (ann, bob, eve):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", Path(key).name, "-f", key], check=True)
    public = {key: Path(key + ".pub").read_text(encoding="ascii") for key in (ann, bob, eve)}

    def expect(guest: Guest, key: str, is_accepted: bool) -> None:
        # After a few failed logins, sshd drops all connections for a while (PerSourcePenalties). That isn't a refusal.
        def is_as_expected() -> bool:
            logins = [ssh(bench, key, address) for address in guest.addresses()[:1]]
            return any(login.returncode == 0 if is_accepted else "Permission denied" in login.stderr for login in logins)

        bench.wait_until(is_as_expected, f"{guest.port} {'accepts' if is_accepted else 'refuses'} {Path(key).name}", BOOT)

    def restart(guest: Guest, keys: str) -> None:
        guest.run("sync")
        guest.kill()
        guest.write_boot("authorized_keys", keys)
        guest.start()
        guest.boot(BOOT)

    with Bench(2, customized(str(tmp_path / "card.img"), "--key", "new")) as bench, Dnsmasq(bench):
        first, blank = switch_on(bench).guests
        floating_address(bench)
        assert "sshd" not in blank.run("ps -e")
        restart(first, public[ann] + public[bob])
        expect(blank, ann, True)
        expect(blank, bob, True)
        assert "is in force" in blank.run("bramble ssh-key remove bob")
        for guest in (first, blank):
            expect(guest, ann, True)
            expect(guest, bob, False)
        # The file still has bob's key.
        restart(first, public[bob] + public[eve])
        for guest in (blank, first):
            expect(guest, eve, True)
            expect(guest, ann, False)
            expect(guest, bob, False)
        # Without its daemon, a card keeps the cluster's keys, and takes a new file of its own.
        blank.run("systemctl stop bramble")
        expect(blank, eve, True)
        blank.run(f"mount -o remount,rw /boot/firmware && echo '{public[ann].strip()}' >/boot/firmware/authorized_keys")
        expect(blank, ann, True)


def test_five():
    with Bench(5, image()) as bench, Dnsmasq(bench, lifetime="12h"):
        # Gossip has a fixed probe interval. At full speed, five emulated cards spend all of two cores on it.
        bench.slow_clocks(3)
        # Without the hardware watchdog, whose clock isn't slowed down.
        for guest in bench.guests:
            guest.start()
        for guest in bench.guests:
            guest.boot(BOOT)
        bench.wait_until(lambda: all(len(guest.status().alive) == 5 for guest in bench.guests), "all know all", BOOT)
        address, holder, rest = leader(bench)
        lights_agree(bench)
        holder.kill()
        assert floating_address(bench, rest) == address
        lights_agree(bench, rest)
        with Names(bench) as names:
            bench.wait_until(lambda: address in {found for found, _ in names.ask(NAME, seconds=2)}, "the name leads to it", BOOT)
