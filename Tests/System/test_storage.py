"""The storage helper in its unit: the state of an app that has a dynamic user, and backups in a folder."""

import json
from pathlib import Path

import pytest
from guestbook import SETTINGS, asked, publish
from machine import Machine
from node import toml

# Sends a line and its standard input to the helper, and prints the response.
CLIENT = (
    'use IO::Socket::UNIX; my $helper = IO::Socket::UNIX->new("/run/bramble-storage.sock") or die "$!\\n";'
    'undef $/; print $helper "$ARGV[0]\\n", <STDIN>; $helper->shutdown(1); print <$helper>'
)


def ask(machine: Machine, line: str, source: str = "true", user: str = "bramble") -> str:
    """The helper's response to a user in the group bramble, who sends the output of the command `source`."""
    client = ["setpriv", f"--reuid={user}", "--regid=bramble", "--clear-groups", "perl", "-e", CLIENT, line]
    done = machine.run("sh", "-c", f'{source} | "$@"', "sh", *client)
    return (done.stdout + done.stderr).strip()


def replace_state(machine: Machine, starts: int) -> None:
    """The app counts its starts in the size of a file, which it can only open if it is the owner."""
    source = f"(cd $(mktemp -d) && truncate -s {starts} starts && chmod 600 starts && tar c .)"
    assert ask(machine, "state-stage guestbook", source) == "status ok"
    assert ask(machine, "state-commit guestbook") == "status ok"


@pytest.mark.short
def test_an_app_owns_the_state_that_it_gets_and_a_backup_has_it(installed: Machine) -> None:
    assert ask(installed, "state-sizes", user="65534") == "Permission denied"
    replace_state(installed, 40)
    installed.write_configuration(toml(installed.configuration) + SETTINGS)
    installed.systemctl("restart", "bramble.service")
    installed.lab.wait_until(lambda: installed.status().report.get("apps"), "it knows the app")
    assert publish(installed, "one")[0] == 0
    assert asked(installed)["starts"] == 41
    replace_state(installed, 70)
    installed.lab.wait_until(lambda: installed.lab.http("/guestbook/", installed.address).status == 200, "it runs")
    assert asked(installed)["starts"] == 71

    installed.run("mkdir", "/srv/backups", check=True)
    for words in ("config set backup.folder /srv/backups", "config set backup.to folder", "backup key"):
        key = installed.run("bramble", *words.split(), check=True).stdout
    Path(installed.path("/root/key")).write_text(key, encoding="ascii")
    installed.run("bramble", "backup", "key", "--saved", check=True)
    made = json.loads(installed.run("bramble", "backup", "now", "--json", check=True, timeout=200).stdout)
    assert made["complete"], made
    opened = installed.run("sh", "-c", f"age -d -i /root/key /srv/backups/{made['name']} | tar t", check=True)
    assert "/guestbook/" in opened.stdout
    assert ask(installed, "list - stick") == "status missing there is no USB stick"
    assert "storage@" not in installed.run("journalctl", "--output=cat").stdout, "each request would add lines"
