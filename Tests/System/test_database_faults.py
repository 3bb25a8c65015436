"""No acknowledged commit is lost: a client writes numbered rows through the floating address during faults."""

import contextlib
import random
import time
from pathlib import Path

import pytest
from databases import FAULTS, SEED, choose_faults, data_site, hang, power_cut, revoke_leases, split
from namespace import ip


def full_card(site, machine):
    fill = "fallocate --length=$(df --output=avail -B1 /card | tail -1) /card/a; cat /dev/zero >/card/b"
    machine.run("sh", "-c", fill)
    # More than the log has room for.
    rows = "begin; create table filler as select repeat('x', 1000) from generate_series(1, 80000); rollback"
    site.rack.wait_until(lambda: site.sql("shop", rows), "a large write works")
    yield
    machine.run("sh", "-ec", "rm -f /card/a /card/b; sync -f /card", check=True)


def everything_off(site, machine):
    site.cut_power(*site.machines)
    for other in site.machines:
        if other is not machine:
            site.power_on(other)
    yield
    site.power_on(machine)


def replacement(site, machine):
    site.machines.remove(machine)
    site.cut_power(machine)
    site.wait_for_condition("node_gone", "")
    yield
    site.bramble("forget", machine.name)
    site.add_machine()
    site.remove_card(machine)


KINDS = [power_cut, split, hang, full_card, everything_off, replacement]


@pytest.mark.longest(700 + 200 * FAULTS)
@pytest.mark.parametrize("kind", [*KINDS, pytest.param(None, id="mixed")])
def test_three_nodes_go_on_without_any_one(deb, kind):
    print(f"SEED={SEED}")
    chance = random.Random(SEED)
    with data_site(3, deb) as site:
        site.add_engines()
        site.add_database("shop")
        with site.writing("shop") as writer:
            for index, fault in enumerate(choose_faults(kind, KINDS, chance)):
                primary = site.wait_copies()
                victim = primary if index % 2 == 0 else chance.choice(site.machines)
                site.first = next(machine for machine in site.machines if machine is not victim)
                time.sleep(chance.uniform(0, 2))
                start, steps = time.monotonic(), fault(site, victim)
                next(steps)
                # Every third fault ends at a random moment of the failover.
                time.sleep(chance.uniform(0, 25)) if index % 3 == 2 else writer.wait_for_writes()
                next(steps, None)
                writer.wait_for_writes()
                role = "primary" if victim is primary else "replica"
                print(f"{fault.__name__} of a {role}: no writes for {writer.longest_pause(start):.1f} s")
                site.check_rows("shop", writer)
            site.wait_copies()


@pytest.mark.longest(600)
def test_drain_and_reboot_move_the_primary_first_and_a_lost_etcd_joins_again(deb):
    with data_site(3, deb) as site:
        site.add_engines()
        site.add_database("shop")
        with site.writing("shop"):
            first = site.wait_copies()
            site.bramble("drain", first.name)
            assert site.copy(first, first)["state"] != "primary"
            site.bramble("resume", first.name)

            second = site.wait_copies()
            site.first = first
            site.bramble("reboot", second.name, "--yes")
            site.rack.wait_until(lambda: not second.running, "it goes down")
            assert "primary" in {site.copy(it)["state"] for it in site.machines if it is not second}
            site.wait_for_condition("node_gone", "")
            second.kill()
            site.power_on(second)
            site.wait_copies()

            second.systemctl("stop", "bramble-engine-etcd")
            second.run("sh", "-c", "rm -r /var/lib/bramble-data/*/etcd", check=True)
            site.rack.wait_until(lambda: "joins again" in second.journal(), "it notices", 180)
            site.rack.wait_until(lambda: site.engine_process(second, "etcd") != "0", "it runs etcd again")
            site.wait_copies()
            first.systemctl("kill", "--signal=STOP", "bramble-engine-postgres")
            site.wait_for_condition("database_degraded", first.name)
            first.systemctl("kill", "--signal=CONT", "bramble-engine-postgres")
            site.wait_copies()


@pytest.mark.longest(600)
@pytest.mark.parametrize("index", [0, 1])
def test_a_switchover_never_promotes_a_replica_that_lacks_a_commit(deb, index):
    with data_site(3, deb) as site:
        site.add_engines()
        site.add_database("shop")
        with site.writing("shop") as writer:
            primary = site.wait_copies()
            states = [copy for copy in site.data()["copies"] if copy["state"] == "replica"]
            name = sorted(states, key=lambda copy: copy["node"])[index]["name"]
            lagging = next(machine for machine in site.machines if machine.name == name)
            rule = f"to {lagging.address} ipproto tcp sport 7443 blackhole".split()
            ip("rule", "add", *rule, inside=primary.namespace)
            # This row only reaches the other replica.
            site.sql("shop", "insert into rows values (0)", primary)
            writer.confirmed[0] = time.monotonic()
            site.bramble("drain", primary.name)
            ip("rule", "delete", *rule, inside=primary.namespace)
            assert site.wait_copies() is not primary


@contextlib.contextmanager
def paused(engine, machines):
    """Stops only the unit's main process."""
    for machine in machines:
        machine.systemctl("kill", "--kill-whom=main", "--signal=STOP", f"bramble-engine-{engine}")
    yield
    for machine in machines:
        machine.systemctl("kill", "--kill-whom=main", "--signal=CONT", f"bramble-engine-{engine}")


@pytest.mark.longest(600)
def test_a_primary_that_has_hung_does_not_take_a_free_lock_from_its_successor(deb):
    with data_site(3, deb) as site:
        site.add_engines()
        site.add_database("shop")
        with site.writing("shop") as writer:
            former = site.wait_copies()
            others = [machine for machine in site.machines if machine is not former]
            site.first, process, steps = others[0], site.engine_process(former), hang(site, former)
            next(steps)
            writer.wait_for_writes()
            # The former primary wins the race for the lock, if it takes part.
            with paused("postgres", others):
                revoke_leases(site.first)
                next(steps, None)
                site.rack.wait_until(lambda: site.engine_process(former) != process, "the former primary exits")
            assert site.wait_copies() is not former


@pytest.mark.longest(600)
@pytest.mark.parametrize(("count", "engine"), [(3, "etcd"), (1, "postgres")])
def test_a_primary_is_not_restarted_if_no_other_can_have_taken_over(deb, count, engine):
    with data_site(count, deb) as site:
        site.add_engines()
        site.add_database("shop")
        with site.writing("shop") as writer:
            primary = site.wait_copies()
            process = site.engine_process(primary)
            with paused(engine, site.machines):
                # Twice the lock's TTL.
                time.sleep(40)
                assert site.engine_process(primary) == process
            time.sleep(10)
            writer.wait_for_writes()
            assert site.wait_copies() is primary and site.engine_process(primary) == process


@pytest.mark.longest(700)
@pytest.mark.parametrize("state", ["running", "starting"])
def test_a_replica_copies_the_primary_again_if_the_wal_that_it_needs_is_gone(deb, state):
    with data_site(3, deb) as site:
        site.add_engines()
        site.add_database("shop")
        with site.writing("shop"):
            site.first = primary = site.wait_copies()
            replica = next(machine for machine in site.machines if machine is not primary)
            assert replica.run("sh", "-c", "echo missing-wal | /usr/lib/bramble/data/helper").stdout == "ok\n"
            replica.systemctl("stop", "bramble", "bramble-engine-postgres")
            if state == "starting":
                # It can't become consistent without the primary's WAL, as can happen after a rewind.
                replica.run("sh", "-c", "rm /var/lib/bramble-data/*/postgres/pg_wal/0*", check=True)
            advance = "pg_replication_slot_advance(slot_name, pg_current_wal_lsn()) from pg_replication_slots"
            statements = ["select pg_switch_wal()", f"select {advance} where not active", "checkpoint"] * 6
            psql = ["/usr/lib/bramble/data/client", "--superuser", "psql", "--set=ON_ERROR_STOP=1"]
            primary.run(*psql, *(f"--command={statement}" for statement in statements), check=True)
            replica.systemctl("start", "bramble")
            site.rack.wait_until(lambda: "copies the primary again" in replica.journal(), "it notices", 180)
            assert site.wait_copies() is primary


@pytest.mark.longest(600)
def test_with_two_nodes_the_vote_follows_the_primary_and_the_owner_can_take_over(deb):
    with data_site(2, deb) as site:
        site.add_engines()
        site.add_database("shop")
        first = site.wait_copies()
        (second,) = (machine for machine in site.machines if machine is not first)
        assert "databases work" in site.refusal("database", "force", "--yes")
        with site.writing("shop") as writer:
            site.bramble("drain", first.name)
            site.cut_power(first)
            writer.wait_for_writes()
            site.power_on(first)
            site.bramble("resume", first.name)
            assert site.wait_copies() is second
            site.rack.wait_until(lambda: site.engine_process(first, "etcd") == "0", "only one votes")
            writer.wait_for_writes()

            site.cut_power(second)
            site.wait_for_condition("database_down", "bramble database force")
            assert site.rack.http("/").status == 200, "sites need no majority"
            assert "add --yes" in site.refusal("database", "force")
            assert f"{first.name} carries on" in site.bramble("database", "force", "--yes")
            writer.wait_for_writes()
            site.power_on(second)
            assert site.wait_copies() is first
            site.wait_for_condition("database_kept", "/var/lib/bramble-data/1-")
            assert len(second.run("sh", "-c", "ls /var/lib/bramble-data/*/postgres/PG_VERSION").stdout.split()) == 2

        site.cut_power(*site.machines)
        site.power_on(first)
        site.first = first
        first.run("sh", "-ec", "systemctl stop bramble 'bramble-engine-*'; rm -r /var/lib/bramble-data/*", check=True)
        first.systemctl("start", "bramble")
        site.wait_for_condition("database_down", "bramble database force")
        assert "--empty" in site.refusal("database", "force", "--yes")
        site.bramble("database", "force", "--yes", "--empty")
        assert site.rack.wait_until(lambda: site.sql("shop", "select to_regclass('rows') is null"), "it is new") == "t"


@pytest.mark.longest(1200)
def test_a_spare_node_takes_the_place_of_one_that_stays_off(deb):
    with data_site(3, deb) as site:
        site.add_engines()
        site.add_database("shop")
        with site.writing("shop"):
            gone = site.wait_copies()
            spare = site.add_machine()
            others = [machine for machine in site.machines if machine is not gone]
            site.first = others[0]
            site.cut_power(gone)
            site.wait_for_condition("node_gone", "")
            assert site.engine_process(spare) == "0"
            site.wait_copies(*others, timeout=800)
            site.power_on(gone)
            site.rack.wait_until(lambda: site.sql("shop", "select 1", gone), "it leads to the primary", 120)
            site.rack.wait_until(lambda: site.engine_process(gone) == "0", "it keeps no copy")
            assert site.wait_copies(*others)


@pytest.mark.longest(1200)
def test_all_nodes_are_replaced_one_by_one_and_then_swap_their_addresses_in_a_power_cut(deb):
    with data_site(1, deb) as site:
        site.add_engines()
        site.add_database("shop")
        with site.writing("shop") as writer:
            for _ in range(2):
                site.add_machine()
                site.wait_copies()
            for old in list(site.machines):
                site.machines.remove(old)
                site.cut_power(old)
                writer.wait_for_writes()
                site.wait_for_condition("node_gone", "")
                site.bramble("forget", old.name)
                site.wait_copies()
                site.add_machine()
                site.wait_copies()

            site.cut_power(*site.machines)
            addresses = [machine.address for machine in site.machines]
            for machine, address in zip(site.machines, addresses[1:] + addresses[:1], strict=True):
                ip("-4", "address", "flush", "dev", "eth0", inside=machine.namespace)
                ip("address", "add", f"{address}/24", "broadcast", "+", "dev", "eth0", inside=machine.namespace)
                machine.address = address
            for machine in site.machines:
                site.power_on(machine)
            site.wait_copies()


@pytest.mark.longest(600)
def test_the_first_start_is_repeated_after_a_power_cut(deb):
    with data_site(3, deb) as site:
        site.add_engines()
        site.add("shop", port=8100, database="postgres")

        def find_initdb():
            cards = {machine: Path(machine.path("/card/bramble-data")) for machine in site.machines}
            return next((machine for machine, card in cards.items() if any(card.glob("*/postgres/PG_VERSION"))), None)

        founder = site.rack.wait_until(find_initdb, "initdb has started", 180)
        founder.systemctl("kill", "--signal=STOP", "bramble-engine-postgres")
        founder.run("sync", "--file-system", "/card", check=True)
        site.cut_power(*site.machines)
        for machine in site.machines:
            site.power_on(machine)
        site.wait_copies(timeout=240)
        assert site.rack.wait_until(lambda: site.sql("shop", "select 1"), "shop has a database", 90) == "1"
        assert "was interrupted" in "".join(machine.journal() for machine in site.machines)
