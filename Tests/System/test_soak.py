"""A container with a database, with a fault and a new release in each round. ROUNDS=120 also judges growth."""

import os
import random
import statistics
import time
from pathlib import Path

import pytest
from databases import SEED, data_site, hang, power_cut, split
from prober import Prober
from tools import soak_resources

ROUNDS = int(os.environ.get("ROUNDS") or 7)
ROUND_SECONDS = 60
# The daemon evicts unused code at this interval. Right after a fault and a release, it has 8 MB more.
TRIM_SECONDS = 30
PROGRAM = """import http.server, os, psycopg2

class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        body = b"VERSION"
        if self.path == "/visit":
            link = psycopg2.connect(connect_timeout=3, tcp_user_timeout=3000)
            try:
                with link, link.cursor() as cursor:
                    cursor.execute("insert into visits default values returning n")
                    body = b"%d" % cursor.fetchone()
            finally:
                link.close()
        self.send_response(200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)

http.server.ThreadingHTTPServer(("", int(os.environ["PORT"])), Handler).serve_forever()
"""


def crash_of(unit):
    def crash(site, machine):
        machine.systemctl("kill", "--signal=KILL", unit)
        yield

    crash.__name__ = f"crash of {unit}"
    return crash


def drain(site, machine):
    site.bramble("drain", machine.name)
    yield
    site.bramble("resume", machine.name)


# A restart would hide a leak, so the first node's daemon is spared these.
FATAL = [power_cut, crash_of("bramble"), hang]
FAULTS = [*FATAL, split, drain, crash_of("bramble-app@shop"), crash_of("bramble-engine-postgres")]


def publish(site, version):
    site.bramble("app", "publish", "shop", site.folder("shop", {"shop.py": PROGRAM.replace("VERSION", version)}))
    site.wait_live("shop")
    for machine in site.machines:
        site.rack.wait_until(
            lambda it=machine: site.rack.http("/shop/", it.address).body == version.encode(), "it is new"
        )


def leftovers(machine):
    """What a container that has ended may leave behind."""
    lists = {
        "mounts": "findmnt -n",
        "processes": "ls -d /proc/[0-9]*",
        "files": "find /var/lib/bramble-containers -xdev",
    }
    return {name: len(machine.run("sh", "-c", command).stdout.splitlines()) for name, command in lists.items()}


def check_visits(site, visitor):
    """Returns how many visits were confirmed."""
    confirmed = [int(each.body) for each in list(visitor.fetched)]
    stored = site.rack.wait_until(lambda: site.sql("shop", "select n from visits"), "the rows are read")
    assert len(set(confirmed)) == len(confirmed), "two visitors got the same row"
    assert not set(confirmed) - set(map(int, stored.split())), "confirmed rows are lost"
    return len(confirmed)


@pytest.mark.longest(900 + 300 * ROUNDS)
@pytest.mark.parametrize("rounds", [ROUNDS])
def test_a_container_with_a_database_loses_nothing_and_nothing_grows(deb, rounds):
    print(f"SEED={SEED}")
    chance, usage, left = random.Random(SEED), [], []
    with data_site(3, deb) as site:
        first = site.first
        site.registry.push("django", "docker.io/library/django:latest")
        site.add_engines()
        site.add("shop", image="django", command="python3 shop.py", database="postgres")
        publish(site, "0")
        site.wait_copies()
        site.sql("shop", "create table visits (n serial primary key)")
        daemon, began = first.daemon, time.monotonic()
        with Prober(site.rack, "/shop/visit", patience=10, pause=0.2) as visitor:
            for number, fault in enumerate(chance.sample((FAULTS * rounds)[:rounds], rounds), 1):
                victim = chance.choice(site.machines[1:] if fault in FATAL else site.machines)
                for _ in fault(site, victim):
                    time.sleep(chance.uniform(0, 20))
                site.wait_copies()
                site.wait_live("shop")
                publish(site, str(number))
                goal = len(visitor.fetched) + 10
                site.rack.wait_until(lambda goal=goal: len(visitor.fetched) >= goal, "visits work", 120)
                time.sleep(max(TRIM_SECONDS, began + number * ROUND_SECONDS - time.monotonic()))
                assert first.daemon == daemon
                usage.append(soak_resources.usage(daemon, Path(first.path("/var/lib/bramble"))))
                left.append(leftovers(first))
                visits = f"{check_visits(site, visitor)} visits, {visitor.failures} failed"
                print(f"{number}: {fault.__name__} on {victim.name}; {visits}; {usage[-1]}, {left[-1]}", flush=True)
    if rounds >= soak_resources.MIN_SAMPLES:
        assert soak_resources.growth(usage) == []
        quarter = rounds // 4
        for name in left[0]:
            early, late = (
                statistics.median(it[name] for it in part) for part in (left[quarter : 2 * quarter], left[-quarter:])
            )
            assert late <= early + 10, name
