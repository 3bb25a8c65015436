"""An app's database on three machines, beside Patroni with HAProxy as their manuals set them up.

The peer runs on the same machines and disks, with the same programs, and also confirms a commit on two of them.
"""

import contextlib
import json
import os
import re
import statistics
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import psycopg2
from apps.patroni import binaries
from databases import DataSite, Writer, data_site
from lab import FLOATING
from machine import Machine, package
from namespace import within
from node import NoAnswer

ROUNDS, SECONDS, FAULTS, IDLE_SECONDS = 5, 5, 3, 600
# A new database is vacuumed, and then written out in three checkpoints that are five minutes apart.
SETTLE_SECONDS = 1000
PARTS = (os.environ.get("ONLY") or "idle speed").split()
PEER_PORT = 5000
# From Patroni's haproxy.cfg.
HAPROXY = """defaults
    mode tcp
    retries 2
    timeout client 30m
    timeout connect 4s
    timeout server 30m
    timeout check 5s
listen primary
    bind *:5000
    option httpchk
    http-check expect status 200
    default-server inter 3s fall 3 rise 2 on-marked-down shutdown-sessions
"""


def start_peer(site: DataSite, machine: Machine) -> None:
    url, addresses = f"http://{machine.address}", [each.address for each in site.machines]
    login = {"username": "postgres", "password": "secret"}
    patroni = {
        "scope": "peer",
        "name": machine.name,
        "restapi": {"listen": "0.0.0.0:8008", "connect_address": f"{machine.address}:8008"},
        "etcd3": {"hosts": [f"{address}:2379" for address in addresses]},
        "bootstrap": {
            "dcs": {
                "synchronous_mode": "quorum",
                "synchronous_mode_strict": True,
                "postgresql": {"use_pg_rewind": True},
            },
            "initdb": [{"encoding": "UTF8"}, "data-checksums"],
        },
        "postgresql": {
            "listen": "0.0.0.0:5433",
            "connect_address": f"{machine.address}:5433",
            "data_dir": "/data/postgres",
            "pgpass": "/data/pgpass",
            "authentication": {"superuser": login, "replication": login},
            "pg_hba": ["host all all all md5", "host replication all all md5"],
            "parameters": {"unix_socket_directories": "/data", "jit": "off"},
        },
    }
    machine.run("install", "-d", "-o", "nobody", "/card/peer", check=True)
    Path(machine.path("/card/peer/patroni.yml")).write_text(json.dumps(patroni))
    Path(machine.path("/card/peer/hosts")).write_text("127.0.0.1 localhost\n")
    peers = ",".join(f"{each.name}=http://{each.address}:2380" for each in site.machines)
    etcd = (
        f"etcd --name {machine.name} --data-dir /data/etcd --initial-cluster {peers} --log-level error "
        f"--listen-peer-urls {url}:2380 --initial-advertise-peer-urls {url}:2380 "
        f"--listen-client-urls {url}:2379 --advertise-client-urls {url}:2379"
    )
    root = "/run/bramble-data/client.root"
    site.rack.wait_until(lambda: machine.run("test", "-d", f"{root}/usr").returncode == 0, "the engines are mounted")
    properties = ("User=nobody", f"RootDirectory={root}", "MountAPIVFS=yes")
    mounts = (
        "BindPaths=/card/peer:/data",
        "BindReadOnlyPaths=/etc/passwd /card/peer/hosts:/etc/hosts",
        "TemporaryFileSystem=/dev/shm:mode=1777",
    )
    options = [f"--property={each}" for each in (*properties, *mounts)]
    options += ["--setenv=PATH=/usr/postgresql/bin:/usr/bin", "--setenv=TMPDIR=/data"]
    command = f"{etcd} & exec patroni /data/patroni.yml"
    machine.run("systemd-run", "--unit=peer", *options, "/bin/sh", "-c", command, check=True)


@contextlib.contextmanager
def haproxy(site: DataSite, namespace: str) -> Iterator[None]:
    path = Path(site.rack.directory, f"{namespace}.cfg")
    servers = (f"    server {it.name} {it.address}:5433 check port 8008\n" for it in site.machines)
    path.write_text(HAPROXY + "".join(servers))
    with subprocess.Popen(["ip", "netns", "exec", namespace, "haproxy", "-q", "-f", path]) as process:
        try:
            yield
        finally:
            process.kill()


def move_peer(site: DataSite, target: Machine) -> None:
    """Returns once `target` has the peer's primary, and the others are synchronous."""

    def is_there() -> bool:
        members = json.loads(site.rack.http("/cluster", target.address, port=8008).body).get("members", [])
        roles = {member["name"]: member["role"] for member in members}
        if sorted(roles.values()) != ["leader", "quorum_standby", "quorum_standby"]:
            return False
        if roles[target.name] != "leader":
            leader = next(name for name, role in roles.items() if role == "leader")
            body = json.dumps({"leader": leader, "candidate": target.name}).encode()
            with contextlib.suppress(NoAnswer):
                site.rack.http("/switchover", target.address, "POST", port=8008, timeout=60, body=body)
        return roles[target.name] == "leader"

    site.rack.wait_until(is_there, f"{target.name} has the peer's primary", 300)


def pgbench(site: DataSite, url: str, *options: str) -> float:
    command = ["ip", "netns", "exec", site.rack.client, f"{binaries()}/pgbench", *options, f"{url}?sslmode=disable"]
    output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    return float((re.findall(r"tps = ([\d.]+)", output) or [0])[0])


def idle_cost(site: DataSite) -> tuple[float, float]:
    """Returns the highest memory of the engines on a node, and the most that a node writes in a day, both in MB."""

    def written(machine: Machine) -> int:
        device = machine.run("findmnt", "--noheadings", "--output=SOURCE", "/card").stdout.strip()
        return 512 * int(Path("/sys/block", Path(device).name, "stat").read_text().split()[6])

    time.sleep(SETTLE_SECONDS)
    before = [written(machine) for machine in site.machines]
    time.sleep(IDLE_SECONDS)
    most = max(written(machine) - start for machine, start in zip(site.machines, before, strict=True))
    script = """for pid in $(cat /sys/fs/cgroup/system.slice/bramble-engine-*/cgroup.procs); do
        awk '/^Pss:/ { print $2 }' /proc/$pid/smaps_rollup; done"""
    memory = max(sum(map(int, it.run("sh", "-c", script, check=True).stdout.split())) for it in site.machines)
    return memory * 1024 / 1e6, most / 1e6 * 86400 / IDLE_SECONDS


def measure_pauses(site: DataSite, writers: list[Writer]) -> tuple[list[list[float]], list[list[float]]]:
    """Returns each writer's pauses in planned moves, and when the node with both primaries is unplugged."""

    def pauses(start: float) -> list[float]:
        for writer in writers:
            writer.wait_for_writes()
        return [writer.longest_pause(start) for writer in writers]

    planned, unplugged = [], []
    for _ in range(FAULTS):
        first = site.wait_copies()
        move_peer(site, first)
        pauses(0)
        start = time.monotonic()
        site.bramble("drain", first.name)
        site.bramble("resume", first.name)
        second = site.wait_copies()
        move_peer(site, second)
        planned.append(pauses(start))
        start = time.monotonic()
        site.cut_power(second)
        unplugged.append(pauses(start))
        site.power_on(second)
        start_peer(site, second)
    return planned, unplugged


def report(what: str, rounds: list[list[float]], target: str) -> None:
    ours, peer = (statistics.median(column) for column in zip(*rounds, strict=True))
    print(f"{what:<36}{ours:>9.1f}{peer:>9.1f}{ours / peer:>7.2f} x   target {target}")


def compare_speed(site: DataSite, primary: Machine) -> None:
    for machine in site.machines:
        start_peer(site, machine)
    move_peer(site, primary)
    site.bramble("config", "set", "database.port", "5432")
    ours = site.bramble("database", "url", "shop").strip()
    peer = f"postgresql://postgres:secret@%s:{PEER_PORT}/postgres"
    with haproxy(site, site.rack.holders()[0].namespace):
        # Until its checks have marked the replicas.
        time.sleep(12)
        urls = (ours, peer % FLOATING)
        for url in urls:
            pgbench(site, url, "--initialize")
        rates = [[pgbench(site, url, "--client=8", f"--time={SECONDS}") for url in urls] for _ in range(ROUNDS)]

    # The peer's HAProxy is on the client now, so that it never fails.
    with haproxy(site, site.rack.client), site.writing("shop") as writer:
        time.sleep(12)
        other = Writer(site.rack, peer % "127.0.0.1")
        link = within(site.rack.client, lambda: psycopg2.connect(other.url))
        with contextlib.closing(link), link:
            link.cursor().execute("create table rows (n int primary key)")
        threading.Thread(target=within, args=(site.rack.client, other.run), daemon=True).start()
        planned, unplugged = measure_pauses(site, [writer, other])
        other.is_stopped = True
    print(f"{'':<36}{'Bramble':>9}{'peer':>9}")
    report("unplugged, until writes work, s", unplugged, "<= 30, and <= 1 x")
    report("planned move, s", planned, "<= 5")
    report("pgbench, transactions/s", rates, ">= 0.95 x")


def main() -> None:
    with data_site(3, package(), prints_logs=False) as site:
        site.add_engines()
        site.add_database("shop")
        primary = site.wait_copies()
        if "idle" in PARTS:
            memory, daily = idle_cost(site)
            print(f"{'idle memory of the engines, MB':<36}{memory:>9.1f}{'':>21}target <= 120")
            print(f"{'idle writes, MB a day':<36}{daily:>9.1f}{'':>21}target <= 20")
        if "speed" in PARTS:
            compare_speed(site, primary)


if __name__ == "__main__":
    main()
