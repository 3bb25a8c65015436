"""The helper for restarts and the logs of apps. The machines are containers, whose restart ends only them."""

import json

import pytest
from guestbook import PROGRAM, SETTINGS, publish
from machine import Machine
from node import toml

# What systemd-nspawn exits with when the container asks for a restart, so that its service manager starts it again.
WANTS_RESTART = 133
# Sends a line to the helper, and prints the response.
CLIENT = (
    'use IO::Socket::UNIX; my $helper = IO::Socket::UNIX->new("/run/bramble-helper.sock") or die "$!\\n";'
    'print $helper "$ARGV[0]\\n"; print while <$helper>'
)


def ask_helper(machine: Machine, line: str, user: str = "bramble") -> str:
    """The helper's response to a user in the group bramble."""
    done = machine.run("setpriv", f"--reuid={user}", "--regid=bramble", "--clear-groups", "perl", "-e", CLIENT, line)
    return done.stdout + done.stderr


def test_the_daemon_reads_the_log_of_an_app_and_of_nothing_else(installed: Machine) -> None:
    installed.write_configuration(toml(installed.configuration) + SETTINGS)
    installed.systemctl("restart", "bramble.service")
    installed.lab.wait_until(lambda: installed.status().report.get("apps"), "it knows the app")
    lines = r'$| = 1; print "plain\n<3>bad\n\e[31mred\n", "x" x 5000, "\n";'
    assert publish(installed, "one", PROGRAM.replace("$| = 1;", lines))[0] == 0
    report = json.loads(installed.run("bramble", "logs", "--app", "guestbook", "--json", check=True).stdout)
    expected = [("info", "plain"), ("error", "bad"), ("info", "\\u{1b}[31mred"), ("info", "(a line of more than 4 KB)")]
    assert [entry for line in report["lines"] if (entry := (line["level"], line["message"])) in expected] == expected
    assert all(0 <= report["now_ms"] - line["time_ms"] < 420_000 for line in report["lines"])
    assert '"plain"' in ask_helper(installed, "log app guestbook 100 600")

    for line in ("log app * 10", "log ssh x 10", "log app guestbook 1001", "log app guestbook 10 --all", "halt", ""):
        assert ask_helper(installed, line).startswith("error "), line
    assert ask_helper(installed, "ping") == "ok\n"
    assert ask_helper(installed, "ping", user="65534") == "Permission denied\n"
    assert "systemd-journal" not in installed.run("id", "bramble").stdout
    assert "helper@" not in installed.run("journalctl", "--output=cat").stdout, "each request would add lines"


@pytest.mark.parametrize(("command", "exit_status"), [("reboot", WANTS_RESTART), ("poweroff", 0)])
def test_the_leaders_machine_goes_down_after_it_has_handed_over(three, command: str, exit_status: int) -> None:
    rack, leader = three
    other = rack.backups(leader)[0]
    other.run("bramble", command, leader.name, check=True)
    assert leader.process.wait(120) == exit_status
    # A node that had only vanished would be "dead".
    assert other.status().members[leader.name] == "left"
    (entry,) = [member for member in other.status().report["cluster"]["members"] if member["name"] == leader.name]
    assert not entry["draining"], "it would stay out of service"
    assert rack.http("/").status == 200
