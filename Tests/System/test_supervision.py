"""systemd and the service: each link of the chain is tested by breaking it."""

import os
import re
import signal
import time

import pytest

from machine import Machine

# The unit's WatchdogSec and RestartSec, and time for a machine that is busy.
WATCHDOG = 10 + 1 + 30


def formed_again(rack, machine: Machine, before: int) -> None:
    """Waits until another process than `before` has taken up the machine's work, and all are one cluster."""
    rack.wait_until(lambda: machine.daemon != before, f"{machine.name} has a new process", timeout=WATCHDOG)
    rack.wait_formed()


@pytest.mark.short
def test_three_machines_are_one_cluster(three):
    rack, leader = three
    assert rack.holders() == [leader]
    assert rack.http("/").served_by in {machine.name for machine in rack.nodes}
    for machine in rack.nodes:
        assert machine.systemctl("is-system-running") in ("running", "degraded")
        assert machine.shown("NRestarts") == "0"


@pytest.mark.short
def test_a_killed_leader_comes_back_and_the_page_stays(three):
    rack, leader = three
    before = leader.hit(signal.SIGKILL)
    rack.wait_until(lambda: rack.http("/").status == 200, "the page is there")
    formed_again(rack, leader, before)
    assert leader.shown("NRestarts") == "1"


@pytest.mark.short
def test_a_hung_leader_loses_the_address_and_is_ended_by_the_watchdog(three):
    rack, leader = three
    before = leader.hit(signal.SIGSTOP)
    rack.wait_until(lambda: leader not in rack.holders() and rack.holders(), "another has the address", timeout=10)
    formed_again(rack, leader, before)
    assert "watchdog" in leader.run("journalctl", "--no-pager", "--unit=bramble.service").stdout.lower()


def test_what_a_killed_one_leaves_is_removed_by_systemd(three):
    rack, leader = three
    # The lease's second would do the same: an address without an end is there beside it, as an old kernel might leave one.
    leader.hit(signal.SIGSTOP)
    leader.run("ip", "address", "replace", "10.77.0.250/32", "dev", "eth0", check=True)
    leader.hit(signal.SIGKILL)
    rack.wait_until(lambda: "removed 10.77.0.250 from eth0" in leader.journal(), "systemd has tidied up")
    rack.wait_formed()


def test_a_file_that_is_no_good_is_no_reason_to_start_again_and_again(installed):
    installed.lab.wait_until(lambda: installed.status().report, "it runs")
    installed.write_configuration('[cluster]\nkey = "nonsense"\n')
    installed.systemctl("restart", "bramble.service")
    # It goes by what the file said when it was good last, and says so.
    installed.lab.wait_until(lambda: installed.lab.http("/", address=installed.address).status == 200, "it serves on")
    installed.lab.wait_until(lambda: b"bramble.toml" in installed.lab.http("/.bramble/", address=installed.address).body, "it says why")
    time.sleep(3)
    assert installed.shown("NRestarts") == "0" and installed.shown("ActiveState") == "active"
    installed.write_configuration()
    installed.systemctl("restart", "bramble.service")
    installed.lab.wait_until(lambda: installed.lab.holders() == [installed], "it has the address")


def test_a_daemon_that_ends_again_and_again_is_started_ever_later(installed):
    installed.systemctl("restart", "bramble.service")
    delays = []
    while "5s" not in delays:
        before = installed.hit(signal.SIGKILL)
        installed.lab.wait_until(lambda: installed.daemon != before, "it is started again")
        delays.append(installed.shown("RestartUSecNext"))
        assert len(delays) < 10, delays
    assert len(set(delays)) > 2, "it grows by steps"


def test_the_unit_is_hardened(installed):
    answer = installed.run("systemd-analyze", "security", "--no-pager", "bramble.service")
    level = float(re.search(r"exposure level for bramble.service: ([0-9.]+)", answer.stdout).group(1))
    assert level <= 2.5, answer.stdout
    verified = installed.run("systemd-analyze", "verify", "bramble.service")
    assert verified.returncode == 0 and "bramble" not in verified.stderr, verified.stderr


def test_within_the_sandbox_a_hook_runs_without_privileges(installed):
    script = "/var/lib/bramble/tell"
    with open(installed.path(script), "w", encoding="utf-8") as file:
        file.write("#!/bin/sh\ngrep ^Cap /proc/self/status >/var/lib/bramble/told\n")
    os.chmod(installed.path(script), 0o755)
    installed.configuration["hooks"] = {"on_leader": [script]}
    installed.write_configuration()
    installed.systemctl("restart", "bramble.service")
    told = installed.path("/var/lib/bramble/told")
    installed.lab.wait_until(lambda: os.path.exists(told) and os.path.getsize(told), "the hook has run")
    with open(told, encoding="utf-8") as file:
        rights = dict(line.split() for line in file)
    # Inheritable ones count only for files that have some, and no_new_privs rules those out.
    assert {int(rights[kind + ":"], 16) for kind in ("CapEff", "CapPrm", "CapAmb")} == {0}, rights


def test_within_the_sandbox_the_address_can_have_a_mac_address_of_its_own(installed):
    installed.configuration["floating"]["virtual_mac"] = True
    installed.write_configuration()
    installed.systemctl("restart", "bramble.service")
    link = installed.lab.wait_until(
        lambda: installed.run("ip", "address", "show", "dev", "bramble-v4-51").stdout, "there is the interface")
    assert "00:00:5e:00:01:33" in link
    installed.lab.wait_until(lambda: installed.lab.http("/").status == 200, "the page is there")
    installed.hit(signal.SIGKILL)
    installed.lab.wait_until(lambda: "removed the interface bramble-v4-51" in installed.journal(), "it was removed")
    installed.lab.wait_until(lambda: installed.lab.http("/").status == 200, "the page is there again")


@pytest.mark.short
def test_within_the_sandbox_all_machines_answer(three):
    rack, _ = three

    def restart(**floating) -> None:
        for machine in rack.nodes:
            machine.configuration["floating"].update(floating)
            machine.write_configuration()
            machine.systemctl("restart", "bramble.service")

    names = {machine.name for machine in rack.nodes}
    restart(share=True, share_by="connection")
    try:
        rack.wait_until(lambda: {rack.http("/").served_by for _ in range(20)} == names, "all answer at one address")
        killed = rack.nodes[0]
        before = killed.hit(signal.SIGKILL)
        rack.wait_until(lambda: "answered together" in killed.journal(), "systemd has tidied up")
        rack.wait_until(lambda: killed.daemon != before, "it is started again")
        rack.wait_until(lambda: {rack.http("/").served_by for _ in range(20)} == names, "all answer again")
    finally:
        restart(share=False)
        rack.wait_formed()


@pytest.mark.short
def test_within_the_sandbox_a_site_gets_to_all_machines(three):
    rack, leader = three
    publisher = rack.backups(leader)[0]
    # The daemon may not look into root's home: the command hands it the files.
    publisher.run("sh", "-ec", "umask 77; mkdir /root/public; echo for all >/root/public/index.html", check=True)
    publisher.run("bramble", "publish", "/root/public", check=True)
    assert [rack.http("/", address=machine.address).body for machine in rack.nodes] == [b"for all\n"] * 3
    socket = publisher.run("stat", "-c", "%A %U %G", "/run/bramble/publish.sock", check=True)
    assert socket.stdout.strip() == "srw-rw---- bramble bramble"
