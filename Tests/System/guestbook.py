"""The sample app that tests publish on machines and cards."""

import io
import json
import tarfile
from pathlib import Path

from machine import Machine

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


def packed_program(padding: int = 0) -> bytes:
    """An archive with the program, which also logs a greeting, and a file of so many zeros."""
    program = PROGRAM.replace("$| = 1;", '$| = 1; print "Hello from ", `hostname`;')
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w:gz") as archive:
        for name, content in {"run": program.encode(), "padding": bytes(padding)}.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(content), 0o755
            archive.addfile(entry, io.BytesIO(content))
    return output.getvalue()
