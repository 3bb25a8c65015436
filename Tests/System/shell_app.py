"""An app that runs shell commands inside its sandbox."""

from pathlib import Path

from machine import Machine
from node import toml

# It runs the shell command that it receives, and answers with the output.
PROGRAM = r"""#!/usr/bin/perl
use IO::Socket::INET;
my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1", LocalPort => $ENV{PORT}, Listen => 9,
    ReuseAddr => 1) or die;
while (my $client = $server->accept) {
    my $command = <$client>;
    print $client `($command) 2>&1` if $command;
    close $client;
}
"""
CLIENT = """use IO::Socket::INET;
my $app = IO::Socket::INET->new("127.0.0.1:$ARGV[0]") or die; print $app "$ARGV[1]\\n"; print <$app>"""


class App:
    """An app that runs shell commands for the test."""

    def __init__(self, machine: Machine, name: str, port: int) -> None:
        self.machine, self.name, self.port = machine, name, port

    def run(self, command: str) -> str:
        """Runs a command as the app, and returns its output."""
        return self.machine.run("perl", "-e", CLIENT, str(self.port), command).stdout.strip()

    @property
    def process(self) -> str:
        """Its process ID in the machine."""
        return self.machine.systemctl("show", "--value", "--property=MainPID", f"bramble-app@{self.name}")


def start(machine: Machine, *names: str) -> list[App]:
    """Publishes an app for each name."""
    # systemd 257 uses an ID-mapped mount for a state directory if it can. It can on ext4 and tmpfs, but not on the
    # overlay that is this machine's root.
    machine.run("mount", "--mkdir", "-t", "tmpfs", "-o", "mode=700", "state", "/var/lib/private", check=True)
    apps = [App(machine, name, 8000 + index) for index, name in enumerate(names)]
    tables = (f'[[app]]\nname = "{app.name}"\npath = "/{app.port}"\nport = {app.port}\n' for app in apps)
    machine.write_configuration(toml(machine.configuration) + "".join(tables))
    machine.systemctl("restart", "bramble.service")
    machine.lab.wait_until(lambda: machine.status().report.get("apps"), "it knows the apps")
    program = Path(machine.path("/root/app/run"))
    program.parent.mkdir()
    program.write_text(PROGRAM, encoding="ascii")
    program.chmod(0o755)
    for name in names:
        machine.run("bramble", "app", "publish", name, "/root/app", check=True, timeout=200)
    return apps
