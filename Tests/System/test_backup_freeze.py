"""Backups of an app that keeps writing to a SQLite database with a rollback journal."""

import contextlib
import json
import os
import signal
import sqlite3
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from guestbook import publish
from harness.crowd import crowd
from harness.programs import well
from machine import Machine, Rack

# Each transaction changes rows all over a file of 20 MB, and keeps their sum at 0. It is slow to stop and to start.
PROGRAM = """#!/usr/bin/python3
import http.server, os, random, signal, sqlite3, threading, time
signal.signal(signal.SIGTERM, lambda *_: (time.sleep(4), os._exit(0)))
time.sleep(2)
db = sqlite3.connect(os.environ["STATE_DIRECTORY"] + "/db")
db.execute("create table if not exists accounts (id integer primary key, amount, padding)")
db.executemany("insert or ignore into accounts values (?, 0, zeroblob(4000))", zip(range(5000)))
db.commit()
class Page(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b'HTTP/1.0 200 OK\\r\\n\\r\\n{"app": "VERSION"}')
    do_POST = do_GET
server = http.server.ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Page)
threading.Thread(target=server.serve_forever).start()
while True:
    amount = random.randrange(1000)
    for change in (amount, -amount) * 3:
        db.execute("update accounts set amount = amount + ? where id = ?", (change, random.randrange(5000)))
    db.commit()
    time.sleep(0.005)
"""
STATE = "/var/lib/private/bramble-app/guestbook"


def start(machines: list[Machine]) -> None:
    for machine in machines:
        machine.run("mount", "--mkdir", "-t", "tmpfs", "-o", "mode=700,size=1G", "x", "/var/lib/private", check=True)
    first = machines[0]
    first.lab.wait_formed()
    first.run("bramble", "config", "set", "app.guestbook", '{ path = "/guestbook", port = 8000 }', check=True)
    assert publish(first, "one", PROGRAM)[0] == 0
    first.run("sh", "-c", "bramble backup key >/root/key && bramble backup key --saved", check=True)
    first.lab.wait_until(lambda: well(first) == len(machines), "all copies answer")


def is_frozen(machine: Machine) -> bool:
    events = machine.path(r"/sys/fs/cgroup/system.slice/system-bramble\x2dapp.slice/bramble-app@guestbook.service")
    with contextlib.suppress(OSError):
        return "frozen 1" in Path(events, "cgroup.events").read_text(encoding="ascii")
    return False


def count_sound_databases(machine: Machine, folder: Path) -> int:
    """Makes a backup, and checks every database in it."""
    file = f"/root/{folder.name}.age"
    made = machine.run("bramble", "backup", "create", file, "--json", check=True, timeout=300)
    folder.mkdir()
    unpack = ["sh", "-c", 'age -d -i "$0" "$1" | tar x', machine.path("/root/key"), machine.path(file)]
    subprocess.run(unpack, cwd=folder, check=True)
    copies = list(folder.glob("bramble-backup/state/guestbook/*"))
    for copy in copies:
        subprocess.run("cat ./*.part | tar x", shell=True, cwd=copy, check=True)
        with contextlib.closing(sqlite3.connect(copy / "db")) as db:
            assert db.execute("pragma integrity_check").fetchall() == [("ok",)]
            assert db.execute("select count(*), sum(amount) from accounts").fetchone() == (5000, 0)
    assert not json.loads(made.stdout)["warnings"]
    return len(copies)


@contextlib.contextmanager
def stalled_backup(machine: Machine, frozen: Machine) -> Iterator[subprocess.Popen]:
    """A backup that nobody reads, on a card without room for a spool file."""
    frozen.run("mount", "-o", "remount,size=100M", "/var/lib/private", check=True)
    # A recent kernel lets a receive buffer grow to 32 MB, which would hold the whole database.
    machine.run("sysctl", "net.ipv4.tcp_rmem=4096 131072 1048576", check=True)
    command = machine.command("backup", "create", "-")
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
        machine.lab.wait_until(lambda: is_frozen(frozen), "the app is frozen")
        yield process


def test_a_lone_pi_pauses_its_app_for_a_bounded_time(installed: Machine, tmp_path: Path) -> None:
    start([installed])
    with crowd(installed.lab, visitors=1, method="POST") as seen:
        for number in range(3):
            assert count_sound_databases(installed, tmp_path / str(number)) == 1
        with stalled_backup(installed, installed) as process:
            installed.lab.wait_until(lambda: not is_frozen(installed), "the pause ends")
            written = os.stat(installed.path(f"{STATE}/db")).st_mtime_ns
            installed.lab.wait_until(lambda: os.stat(installed.path(f"{STATE}/db")).st_mtime_ns > written, "it writes")
            assert b"inconsistent" in process.communicate()[1]
    assert not seen.failures, seen.failures[:3]
    with stalled_backup(installed, installed):
        daemon = installed.daemon
        os.kill(daemon, signal.SIGSTOP)
        installed.lab.wait_until(lambda: not is_frozen(installed), "it thaws while the daemon hangs")
        with contextlib.suppress(ProcessLookupError):
            os.kill(daemon, signal.SIGKILL)


def test_two_backups_and_a_rollout_take_one_copy_at_a_time(three: tuple[Rack, Machine], tmp_path: Path) -> None:
    rack, leader = three
    start(rack.nodes)
    fewest = []
    with crowd(rack, visitors=1, method="POST") as seen, ThreadPoolExecutor() as pool:
        rollout = pool.submit(publish, leader, "two", PROGRAM)
        backups = [pool.submit(count_sound_databases, rack.nodes[0], tmp_path / name) for name in "ab"]

        def is_done() -> bool:
            fewest.append(well(leader))
            return rollout.done() and all(backup.done() for backup in backups)

        rack.wait_until(is_done, "all has ended", timeout=250)
    assert min(fewest) == 2 and not seen.failures, seen.failures[:3]
    assert rollout.result()[0] == 0 and [backup.result() for backup in backups] == [3, 3]


def test_a_long_pause_ends_when_anything_fails(three: tuple[Rack, Machine]) -> None:
    rack, _ = three
    first, *others = rack.nodes
    start(rack.nodes)

    def kill_helper() -> None:
        listed = first.systemctl("list-units", "--plain", "--no-legend", "--state=running", "bramble-storage@*")
        for line in listed.splitlines():
            first.run("systemctl", "kill", "--signal=KILL", line.split()[0])

    def stop_other_copies() -> None:
        for machine in others:
            machine.systemctl("stop", "bramble-app@guestbook")

    for fault in (kill_helper, lambda: os.kill(first.daemon, signal.SIGKILL), stop_other_copies):
        rack.wait_until(lambda: well(first) == well(others[0]) == 3, "all copies answer")
        with stalled_backup(others[0], first):
            rack.stays_true(lambda: is_frozen(first), "the other copies allow a long pause", seconds=6)
            fault()
            rack.wait_until(lambda: not is_frozen(first), "the app thaws")


def test_a_frozen_app_does_not_hold_up_a_shutdown(installed: Machine) -> None:
    start([installed])
    with stalled_backup(installed, installed) as backup:
        installed.run("systemctl", "poweroff", "--no-block")

        def is_off() -> bool:
            # systemd's last step briefly stops every process. nsenter then stops itself, and never reaps the command.
            backup.send_signal(signal.SIGCONT)
            return not installed.running

        # systemd would wait 90 seconds for a frozen process.
        installed.lab.wait_until(is_off, "it is off", timeout=80)
