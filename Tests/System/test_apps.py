"""Programs that were published for apps, run by systemd: each as a user of its own, who sees nothing of the node's."""

import json
from pathlib import Path

import pytest
from machine import Machine
from node import toml

SETTINGS = '[[app]]\nname = "guestbook"\npath = "/guestbook"\nport = 8000\nmemory = "100MB"\nstart_timeout = "15s"\n'
# All that it says is JSON.
PROGRAM = r"""#!/usr/bin/perl
use IO::Socket::INET;
$| = 1;
my $door = IO::Socket::INET->new(LocalAddr => "127.0.0.1", LocalPort => $ENV{PORT}, Listen => 9,
    ReuseAddr => 1) or die;
open(my $own, ">>", "$ENV{STATE_DIRECTORY}/starts") or die; print $own "x"; close $own;
my $starts = -s "$ENV{STATE_DIRECTORY}/starts";
my @places = qw(/var/lib/bramble/peers /etc/bramble /run/bramble /root);
my @secrets = grep { opendir(my $x, $_) || open(my $y, "<", $_) } @places;
my $writes = open(my $z, ">", "new") ? 1 : 0;
while (my $visitor = $door->accept) {
    while (my $line = <$visitor>) { last if $line eq "\r\n" }
    my $text = sprintf('{"version": "VERSION", "user": %d, "starts": %d, "secrets": "%s", "writes": %d}',
        $<, $starts, "@secrets", $writes);
    printf $visitor "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", length $text, $text;
    close $visitor;
}
"""


def publish(machine: Machine, version: str, program: str = PROGRAM) -> tuple[int, str]:
    """Does so on the machine itself, and answers what it said."""
    folder = Path(machine.path(f"/root/{version}"))
    folder.mkdir()
    (folder / "run").write_text(program.replace("VERSION", version), encoding="ascii")
    (folder / "run").chmod(0o700)
    done = machine.run("bramble", "app", "publish", "guestbook", f"/root/{version}", timeout=200)
    return done.returncode, done.stdout + done.stderr


def asked(machine: Machine) -> dict:
    """What the program says."""
    answer = machine.lab.http("/guestbook/", address=machine.address)
    assert answer.status == 200, answer
    return json.loads(answer.body)


@pytest.mark.short
def test_a_program_runs_as_nobody_else(installed: Machine) -> None:
    installed.write_configuration(toml(installed.configuration) + SETTINGS)
    installed.systemctl("restart", "bramble.service")
    installed.lab.wait_until(lambda: installed.status().report["apps"], "it knows the app")
    assert publish(installed, "one") == (0, "guestbook is release " + release(installed) + " on 1 node\n")
    said = asked(installed)
    assert said["version"] == "one" and said["user"] > 1000 and said["starts"] == 1
    assert (said["secrets"], said["writes"]) == ("", 0)
    assert installed.systemctl("show", "--value", "--property=MemoryMax", "bramble-app@guestbook") == str(100 << 20)

    assert publish(installed, "two")[0] == 0
    assert (asked(installed)["version"], asked(installed)["starts"]) == ("two", 2), "its own data stays"
    status, text = publish(installed, "broken", "#!/bin/sh\necho 'It hurts.'\nexit 1\n")
    assert status == 1 and "-u bramble-app@guestbook" in text
    assert asked(installed)["version"] == "two"
    assert "It hurts." in installed.run("journalctl", "--output=cat", "-u", "bramble-app@guestbook").stdout

    # The node's end is not the app's.
    installed.systemctl("restart", "bramble.service")
    installed.lab.wait_until(lambda: installed.lab.http("/guestbook/", installed.address).status == 200, "it is routed")
    installed.lab.wait_until(lambda: asked(installed)["version"] == "two", "it goes on")
    starts = asked(installed)["starts"]
    installed.systemctl("stop", "bramble.service")
    assert installed.systemctl("is-active", "bramble-app@guestbook") == "active"
    installed.systemctl("start", "bramble.service")
    installed.lab.wait_until(lambda: installed.lab.http("/guestbook/", installed.address).status == 200, "it is routed")
    installed.lab.wait_until(lambda: asked(installed)["starts"] == starts, "it's the same one")

    assert installed.run("bramble", "app", "remove", "guestbook").returncode == 0
    installed.lab.wait_until(lambda: not runs(installed), "it ends")
    assert publish(installed, "three")[0] == 0 and runs(installed)
    installed.run("apt-get", "-q", "-y", "remove", "bramble", check=True)
    assert not runs(installed), "it ends with the package"


def runs(machine: Machine) -> bool:
    """Whether the program's unit is there and does something."""
    return machine.run("systemctl", "is-active", "bramble-app@guestbook").stdout.strip() not in ("inactive", "failed")


def release(machine: Machine) -> str:
    """The first digits of the release that the nodes are to run."""
    return machine.status().report["apps"][0]["release"]
