"""A folder is never damaged, never has two writers, and loses no more than its last snapshot lacks."""

import random
import time
from pathlib import Path

import pytest
from databases import FAULTS, SEED, ask_etcd, choose_faults, data_site, revoke_leases
from folders import Book


def power_cut(book, machine, writer):
    book.site.cut_power(machine)
    yield
    book.site.power_on(machine)


def split(book, machine, writer):
    book.rack.blackhole(machine)
    yield
    book.rack.unblackhole(machine)


def hang(book, machine, writer):
    writer.frozen.add(machine)
    Path(machine.cgroup, "cgroup.freeze").write_text("1")
    yield
    Path(machine.cgroup, "cgroup.freeze").write_text("0")
    book.rack.wait_until(lambda: book.wait_copies() is machine or not book.runs_on(machine), "its copy has stopped")
    writer.frozen.remove(machine)


def hung_daemon(book, machine, writer):
    machine.systemctl("kill", "--kill-whom=main", "--signal=STOP", "bramble")
    yield
    machine.run("systemctl", "kill", "--kill-whom=main", "--signal=CONT", "bramble")


def full_card(book, machine, writer):
    fill = "fallocate --length=$(df --output=avail -B1 /card | tail -1) /card/a; cat /dev/zero >/card/b"
    machine.run("sh", "-c", fill)
    book.rack.wait_until(lambda: book.run("head -c 5M /dev/urandom >filler && rm filler && echo ok") == "ok", "it fits")
    yield
    machine.run("sh", "-ec", "rm -f /card/a /card/b; sync -f /card", check=True)


def everything_off(book, machine, writer):
    book.site.cut_power(*book.site.machines)
    for other in book.site.machines:
        if other is not machine:
            book.site.power_on(other)
    yield
    book.site.power_on(machine)


def replacement(book, machine, writer):
    site = book.site
    site.machines.remove(machine)
    site.cut_power(machine)
    site.wait_for_condition("node_gone", "")
    writer.wait_for_writes()
    site.bramble("forget", machine.name)
    yield
    site.add_machine()
    site.remove_card(machine)


KINDS = [power_cut, split, hang, hung_daemon, full_card, everything_off, replacement]


@pytest.mark.longest(700 + 200 * FAULTS)
@pytest.mark.parametrize("kind", [*KINDS, pytest.param(None, id="mixed")])
def test_three_nodes_go_on_without_any_one(deb, kind):
    print(f"SEED={SEED}")
    chance = random.Random(SEED)
    with data_site(3, deb) as site:
        site.add_engines()
        book, lost = Book(site).add(), set()
        with book.writing() as writer:
            faults = [replacement] * 3 if kind is replacement else choose_faults(kind, KINDS, chance)
            for index, fault in enumerate(faults):
                owner = book.wait_copies()
                victim = owner if index % 2 == 0 else chance.choice(site.machines)
                victim = site.machines[0] if kind is replacement else victim
                site.first = next(machine for machine in site.machines if machine is not victim)
                time.sleep(chance.uniform(0, 5))
                saved = min(copy["time"] for copy in book.status()["copies"])
                start, steps = time.time(), fault(book, victim, writer)
                next(steps)
                # Every third fault ends at a random moment of the failover.
                time.sleep(chance.uniform(0, 20)) if index % 3 == 2 else writer.wait_for_writes()
                next(steps, None)
                writer.wait_for_writes()
                book.wait_copies()

                missing = set(writer.confirmed) - lost - book.rows()
                assert not missing & writer.rows_before(saved)
                if missing:
                    assert victim is owner or fault is everything_off
                    site.wait_for_condition("folder_lost", "" if fault is replacement else owner.name)
                if missing and fault is not replacement:
                    kept = site.rack.wait_until(lambda: book.versions("kept"), "the former owner keeps its folder")
                    assert missing <= set().union(*(book.rows(version["id"]) for version in kept))
                for version in book.versions("kept"):
                    site.bramble("folder", "delete", "book", version["id"], "--yes")
                lost |= missing
                role = "the owner" if victim is owner else "a copy"
                print(f"{fault.__name__} of {role}: {writer.longest_pause(start):.1f} s, {len(missing)} rows lost")


@pytest.mark.longest(900)
def test_a_revoked_lease_loses_no_row_and_never_runs_the_app_twice(deb):
    with data_site(3, deb) as site:
        site.add_engines()
        book = Book(site).add()
        with book.writing() as writer:
            for _ in range(3):
                book.wait_copies()
                started = writer.starts[-1]
                revoke_leases(site.first)
                site.rack.wait_until(lambda started=started: writer.starts[-1] != started, "the app restarts", 120)
        assert book.rows() >= set(writer.confirmed)


@pytest.mark.longest(900)
def test_a_successor_waits_for_the_fence_if_the_lease_of_a_cut_off_owner_is_revoked(deb):
    with data_site(3, deb) as site:
        site.add_engines()
        book = Book(site).add()
        with book.writing() as writer:
            owner = book.wait_copies()
            site.first = next(machine for machine in site.machines if machine is not owner)
            # An election in etcd would delay the revocation until the fence has nearly expired.
            status = ask_etcd(owner, "maintenance/status")
            if status["leader"] == status["header"]["member_id"]:
                target = ask_etcd(site.first, "maintenance/status")["header"]["member_id"]
                ask_etcd(owner, "maintenance/transfer-leadership", targetID=target)
            site.rack.blackhole(owner)
            revoke_leases(site.first)
            choose = ("folder", "choose", "book", site.first.name)
            site.rack.wait_until(lambda: "still choosing" in site.refusal(*choose), "the owner is told to wait", 30)
            writer.wait_for_writes()


@pytest.mark.longest(900)
def test_with_two_nodes_the_vote_follows_the_folder_and_the_owner_can_take_over(deb):
    with data_site(2, deb) as site:
        site.add_engines()
        book = Book(site).add()
        first = book.wait_copies()
        (second,) = (machine for machine in site.machines if machine is not first)
        book.post("1")
        site.bramble("drain", first.name)
        site.cut_power(first)
        time.sleep(15)
        book.post("2", second)
        site.power_on(first)
        site.bramble("resume", first.name)
        assert book.wait_copies() is second
        book.wait_saved()

        book.post("3")
        site.cut_power(second)
        site.wait_for_condition("folder_down", "bramble database force")
        assert site.rack.http("/").status == 200, "sites need no majority"
        site.bramble("database", "force", "--yes")
        assert book.wait_copies(first) is first
        site.wait_for_condition("folder_lost", "keeps such changes")
        assert book.rows() >= {1, 2}
        site.power_on(second)
        assert book.wait_copies() is first
        assert 3 in book.rows() or 3 in book.kept_rows()


@pytest.mark.longest(900)
def test_no_node_starts_without_a_copy_until_the_owner_says_so(deb):
    with data_site(1, deb) as site:
        site.add_engines()
        book = Book(site).add()
        book.post("1")
        old = site.first
        for _ in range(2):
            # These can vote, but have no room for the folder.
            machine = site.add_machine()
            machine.run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=1m", "small", "/var/lib/bramble-data/folders")
        site.rack.wait_until(
            lambda: "".join(it.journal() for it in site.machines).count("votes in") == 2, "three vote", 180
        )
        site.wait_for_condition("database_local", "more than the card has")
        site.wait_for_condition("folder_degraded", "Only one card has the latest changes")
        site.cut_power(old)
        for machine in site.machines[1:]:
            machine.run("umount", "/var/lib/bramble-data/folders", check=True)
        site.wait_for_condition("folder_down", f"Switch {old.name} on")
        assert site.rack.http("/book/", method="POST", body=b"2", timeout=70).status == 503

        site.bramble("folder", "choose", "book", site.first.name)
        site.rack.wait_until(lambda: book.post("3"), "it starts anew", 60)
        assert {"name": old.name, "state": "down"}.items() <= book.status()["copies"][0].items()
        site.power_on(old)
        book.wait_copies()
        assert book.rows() == {3}
        assert book.kept_rows() == {1}
