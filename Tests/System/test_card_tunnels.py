"""A card runs a tunnel's connector: a published script that starts the card's own `ssh -R`."""

import subprocess
from pathlib import Path

import pytest
from cards import BOOT, failed_units, floating_address, image
from dhcp import SERVER, Dnsmasq, Server
from guest import Bench
from node import NoAnswer

pytestmark = pytest.mark.card

TOKEN = "hunter2hunter2"
STATUS = "/.bramble/api/status"
CONNECTOR = """#!/bin/sh
echo "user $(id -un), token $TUNNEL_TOKEN $(cat token), $(grep CapBnd /proc/self/status | tr -d '\\t')"
for path in /boot/firmware/bramble.toml /data/bramble/store /var/lib/bramble/store /run/bramble/control.sock \\
    /etc/ssl/certs/ca-certificates.crt; do
    [ ! -r $path ] || echo "reads $path"
done
for path in "$PROGRAM" /etc/new "$HOME/new" "$TMPDIR/new"; do
    ! touch "$path" 2>/dev/null || echo "writes $path"
done
exec ssh -N -i key -o UserKnownHostsFile=known_hosts -o ExitOnForwardFailure=yes \\
    -R "8080:localhost:$PORT" root@vps.example.org
"""
# The keep-alives free the port after a power cut.
SSHD = """
HostKey {folder}/host
AuthorizedKeysFile {folder}/key.pub
AddressFamily inet
StrictModes no
PidFile none
LoginGraceTime 0
ClientAliveInterval 5
ClientAliveCountMax 60
"""


class Router(Dnsmasq):
    """Also the name server, which only knows the tunnel's far end."""

    def command(self) -> list[str]:
        """As `Dnsmasq.command`."""
        words = [word for word in super().command() if word != "--port=0"]
        return [*words, "--no-resolv", "--no-hosts", "--local=/#/", f"--host-record=vps.example.org,{SERVER}"]


class FarEnd(Server):
    """sshd, on the lab's client."""

    def __init__(self, bench: Bench) -> None:
        super().__init__(bench, "sshd")
        folder = Path(self.directory)
        for name in ("host", "key"):
            subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", folder / name], check=True)
        (folder / "config").write_text(SSHD.format(folder=folder), encoding="ascii")
        self.key = (folder / "key").read_text(encoding="ascii")
        self.known_hosts = "vps.example.org " + (folder / "host.pub").read_text(encoding="ascii")

    def command(self) -> list[str]:
        """Runs it with a /run of its own."""
        script = f"mount -t tmpfs tmpfs /run && mkdir /run/sshd && exec /usr/sbin/sshd -D -e -f {self.directory}/config"
        return ["unshare", "--mount", "--propagation=private", "sh", "-c", script]

    def status(self, path: str = "/") -> int | None:
        """The status of a request through the tunnel, which has no header of a proxy; None without an answer."""
        try:
            return self.lab.http(path, address="127.0.0.1", port=8080, timeout=30).status
        except NoAnswer:
            return None


def test_a_connector_is_sandboxed_ends_with_the_daemon_and_is_back_after_a_power_cut() -> None:
    with Bench(1, image()) as bench, Router(bench), FarEnd(bench) as far_end:
        (guest,) = bench.guests
        for name, text in (("connector", CONNECTOR), ("key", far_end.key), ("known_hosts", far_end.known_hosts)):
            guest.write_boot(name, text)
        guest.start()
        guest.boot(BOOT)
        address = floating_address(bench)

        add = "bramble tunnel add vps --no-wait --ask-token --program connector --file key --file known_hosts"
        said = guest.run(f"(cd /boot/firmware && echo {TOKEN} | {add} --command '$PROGRAM')", BOOT)
        assert "The nodes change to it" in said, said
        bench.wait_until(lambda: far_end.status() == 200, "the page comes through the tunnel", BOOT)
        assert bench.wait_until(lambda: far_end.status(STATUS), "the status page answers", BOOT) == 403
        assert bench.http(STATUS, address=address, timeout=30).status == 200

        journal = guest.run("journalctl --output=cat -u bramble-tunnel@vps").splitlines()
        assert f"user bramble-tunnel-vps, token <secret> <secret>, CapBnd:{'0' * 16}" in journal, journal
        assert {line for line in journal if line.startswith(("reads ", "writes "))} == {
            "reads /etc/ssl/certs/ca-certificates.crt",
            "writes /var/lib/bramble-tunnel/vps/new",
            "writes /var/tmp/new",
        }

        # systemd would start the daemon again at once.
        folder = "/run/systemd/system/bramble.service.d"
        guest.run(f"mkdir -p {folder} && printf '[Service]\\nRestart=no\\n' >{folder}/stay.conf", BOOT)
        guest.run("systemctl daemon-reload", BOOT)
        bench.wait_until(lambda: guest.run("pgrep -x ssh"), "the connector runs", BOOT)
        guest.run("systemctl kill --kill-whom=main --signal=KILL bramble")
        bench.wait_until(lambda: not guest.run("pgrep -x ssh"), "the connector has ended", BOOT)
        bench.stays_true(lambda: not guest.run("pgrep -x ssh"), "it doesn't start without the daemon", 10)

        guest.kill()
        guest.start()
        guest.boot(BOOT)
        bench.wait_until(lambda: far_end.status() == 200, "the page comes through the tunnel again", BOOT)
        assert not failed_units(guest)
