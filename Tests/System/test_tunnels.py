"""A tunnel's connector under systemd: its sandbox, and that it ends with a daemon that is killed, hangs or stops."""

import signal
from pathlib import Path

import pytest
from machine import Machine
from shell_app import PROGRAM, App

UNIT = "bramble-tunnel@own"
TOKEN = "hunter2hunter2"


def add(machine: Machine) -> App:
    """Adds a tunnel whose connector runs shell commands for the test."""
    Path(machine.path("/root/connector")).write_text(PROGRAM, encoding="ascii")
    Path(machine.path("/root/key")).write_text("a private key", encoding="ascii")
    words = "--program /root/connector --file /root/key --ask-token --command 'PORT=9000 $PROGRAM'"
    machine.run("sh", "-c", f"echo {TOKEN} | bramble tunnel add own {words}", check=True, timeout=200)
    return App(machine, "own", 9000)


@pytest.mark.short
def test_a_connector_is_sandboxed_and_ends_with_a_killed_daemon(installed):
    connector = add(installed)
    assert connector.run("id -un") == "bramble-tunnel-own"
    assert connector.run("stat -c %a key; cat key; echo; cat token") == f"600\na private key\n{TOKEN}"
    assert connector.run("grep CapBnd /proc/self/status").endswith("0" * 16)
    assert connector.run("ls /var/lib/bramble /var/lib/bramble/tunnels | xargs").endswith("tunnels: own")
    for path in ("/etc/bramble/bramble.toml", "/var/lib/bramble/settings", "/run/bramble/control.sock", "/etc/shadow"):
        assert connector.run(f"test -r {path} || echo closed") == "closed", path
    assert "cannot touch" in connector.run("touch $PROGRAM")

    member = ("setpriv", "--reuid=nobody", "--regid=bramble", "--clear-groups")
    search = f"grep -rlas -D skip {TOKEN} /var/lib/bramble /run/bramble-tunnel /run/bramble-apps /run/systemd/system"
    assert "/run/bramble-tunnel/own/token" in installed.run("sh", "-c", search).stdout
    assert installed.run(*member, "sh", "-c", search).stdout == ""
    assert installed.run(*member, "test", "-e", "/var/lib/bramble/tunnels/own/socket").returncode == 1
    shown = f"systemctl show {UNIT}; journalctl; ps axww; bramble config show; bramble status --json"
    assert TOKEN not in installed.run("sh", "-c", shown).stdout

    # systemd would start the daemon again at once.
    Path(installed.path("/run/systemd/system/bramble.service.d")).mkdir(parents=True, exist_ok=True)
    Path(installed.path("/run/systemd/system/bramble.service.d/stay.conf")).write_text("[Service]\nRestart=no\n")
    installed.systemctl("daemon-reload")
    installed.hit(signal.SIGKILL)
    installed.lab.wait_until(lambda: connector.run("echo up") == "", "the connector has ended")
    installed.lab.stays_true(lambda: connector.run("echo up") == "", "it doesn't start without the daemon", 3)
    installed.systemctl("start", "bramble.service")
    installed.lab.wait_until(lambda: connector.run("echo up") == "up", "it runs again")


def test_a_connector_runs_again_when_the_package_is_back(installed, deb):
    connector = add(installed)
    installed.run("env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "-q", "-y", "remove", "bramble", check=True)
    assert connector.run("echo up") == ""
    installed.install(deb)
    installed.lab.wait_until(lambda: connector.run("echo up") == "up", "it runs again")


def test_a_connector_ends_with_a_hung_or_stopped_daemon_and_with_its_tunnel(installed):
    connector = add(installed)
    installed.hit(signal.SIGSTOP)
    journal = ("journalctl", "--output=cat", "-u", UNIT)
    installed.lab.wait_until(lambda: "bramble doesn't answer" in installed.run(*journal).stdout, "the lease has ended")
    installed.lab.wait_until(lambda: connector.run("echo up") == "", "the connector has ended")
    installed.lab.wait_until(lambda: connector.run("echo up") == "up", "the watchdog has restarted the daemon", 120)

    installed.systemctl("stop", "bramble.service")
    assert connector.run("echo up") == ""
    installed.systemctl("start", "bramble.service")
    installed.lab.wait_until(lambda: connector.run("echo up") == "up", "it runs again")

    installed.run("bramble", "tunnel", "remove", "own", check=True)
    is_active = ("systemctl", "is-active", UNIT)
    installed.lab.wait_until(lambda: installed.run(*is_active).stdout.strip() in ("inactive", "failed"), "it's stopped")
    assert not Path(installed.path("/run/bramble-tunnel/own")).exists()
