"""What the dashboard needs from systemd: its ports stay reserved, and its child processes work in the sandbox."""

import os
import signal
from pathlib import Path

import pytest
from guestbook import SETTINGS, packed_program
from harness.api_client import HTTPS_PORT
from harness.dashboard import PASSWORD, PORT
from harness.dashboard_access import call, sign_in
from harness.dashboard_uploads import succeeds
from harness.tunnels import token
from machine import Machine
from node import toml
from shell_app import App, start

# Listens with each combination of the options that share a port, in IPv4 and IPv6, and prints the outcomes.
LISTEN = """
import itertools, socket, sys
outcomes = set()
for (family, address), address_option, port_option in itertools.product(
        [(socket.AF_INET, "0.0.0.0"), (socket.AF_INET, "127.0.0.1"), (socket.AF_INET6, "::")], (0, 1), (0, 1)):
    with socket.socket(family) as wire:
        wire.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, address_option)
        wire.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, port_option)
        try:
            wire.bind((address, int(sys.argv[1])))
            wire.listen()
            outcomes.add("listens")
        except OSError as error:
            outcomes.add(error.strerror)
print(*sorted(outcomes))
"""
TAKEN, FREE = "Address already in use", "listens"
# As large as the original.
CLOUDFLARED_SIZE = 40 << 20


def try_ports(app: App, *ports: int) -> set[str]:
    """What happens when the app listens on these ports."""
    Path(app.machine.path("/opt/listen.py")).write_text(LISTEN, encoding="ascii")
    return {app.run(f"python3 /opt/listen.py {port}") for port in ports}


def wait_for_dashboard(machine: Machine, port: int = PORT) -> None:
    machine.lab.wait_until(lambda: machine.lab.http("/", machine.address, port=port).status == 200, "it is open")


def session(machine: Machine) -> str:
    """Sets the admin password, and returns a bearer token."""
    machine.run("sh", "-c", f"echo {PASSWORD} | bramble password --admin", check=True)
    return sign_in(machine)


@pytest.mark.short
def test_an_app_cannot_take_the_dashboards_ports_while_the_daemon_is_away(installed: Machine) -> None:
    (app,) = start(installed, "shop")
    wait_for_dashboard(installed)
    assert try_ports(app, PORT, HTTPS_PORT) == {TAKEN}
    installed.hit(signal.SIGKILL)
    installed.systemctl("stop", "bramble.service")
    installed.systemctl("daemon-reload")
    assert try_ports(app, PORT, HTTPS_PORT) == {TAKEN}
    assert "refused" in installed.run("bash", "-c", f"</dev/tcp/127.0.0.1/{PORT}").stderr, "a browser would hang"

    installed.systemctl("start", "bramble.service")
    wait_for_dashboard(installed)
    installed.run("bramble", "config", "set", "dashboard.port", "7390", check=True)
    wait_for_dashboard(installed, 7390)
    installed.lab.wait_until(lambda: FREE in try_ports(app, PORT).pop(), "the old port is released")
    installed.systemctl("stop", "bramble.service")
    assert try_ports(app, 7390, HTTPS_PORT) == {TAKEN}


def test_at_boot_apps_start_after_the_ports_are_reserved(installed: Machine) -> None:
    (app,) = start(installed, "shop")
    # What a reboot clears.
    installed.systemctl("stop", "bramble.service", "bramble-app@shop")
    installed.systemctl("clean", "--what=fdstore", "bramble.service")
    installed.run("rm", "-r", "/run/bramble-apps", check=True)
    slow = Path(installed.path("/run/systemd/system/bramble.service.d/slow.conf"))
    slow.parent.mkdir(parents=True, exist_ok=True)
    slow.write_text("[Service]\nExecStartPre=sleep 5\n", encoding="ascii")
    installed.systemctl("daemon-reload")
    installed.systemctl("start", "--no-block", "multi-user.target")
    installed.lab.wait_until(lambda: app.run("echo up") == "up", "the app runs")
    assert try_ports(app, PORT, HTTPS_PORT) == {TAKEN}


def test_removing_the_package_releases_the_ports(installed: Machine) -> None:
    wait_for_dashboard(installed)
    installed.run("apt-get", "-q", "-y", "remove", "bramble", check=True)
    assert FREE in installed.run("python3", "-c", LISTEN, str(PORT)).stdout


def test_within_the_sandbox_an_uploaded_program_is_packed(installed: Machine) -> None:
    installed.write_configuration(toml(installed.configuration) + SETTINGS)
    installed.systemctl("restart", "bramble.service")
    succeeds(installed, session(installed), "POST", "/api/apps/guestbook/program", packed_program())
    installed.lab.wait_until(lambda: installed.lab.http("/guestbook/", installed.address).status == 200, "it runs")


@pytest.mark.short
def test_within_the_sandbox_cloudflared_is_downloaded(installed: Machine) -> None:
    # It prints its arguments. The rest compresses as a program does.
    program = Path(installed.path("/usr/bin/echo")).read_bytes() + os.urandom(CLOUDFLARED_SIZE // 2).hex().encode()
    name = "cloudflared-linux-" + installed.run("dpkg", "--print-architecture").stdout.strip()
    Path(installed.path("/srv"), name).write_bytes(program)
    installed.run("systemd-run", *"python3 -m http.server --bind 127.0.0.1 --directory /srv 8080".split(), check=True)
    connect = ("bash", "-c", "</dev/tcp/127.0.0.1/8080")
    installed.lab.wait_until(lambda: installed.run(*connect).returncode == 0, "the mirror listens")
    body = {"token": token(), "from": "http://127.0.0.1:8080"}
    status, answer = call(installed, "PUT", "/api/tunnels/cloudflare", session(installed), body)
    assert status == 200, answer
    log = ("journalctl", "--output=cat", "--unit=bramble-tunnel@cloudflare")
    installed.lab.wait_until(lambda: "--no-autoupdate" in installed.run(*log).stdout, "the connector has run")
    assert installed.shown("NRestarts") == "0"
