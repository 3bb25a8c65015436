"""A cluster of emulated cards for the tests of updates, and what its owner sees and does."""

import base64
import contextlib
import json
import time
from collections.abc import Iterator

from card_updates import Workshop, slots
from cards import BOOT, customized, floating_address, page, switch_on
from dhcp import Dnsmasq
from guest import INTERVAL, Bench, Guest
from node import NoAnswer
from prober import Prober
from test_apps import PROGRAM, SETTINGS
from write_log import RecordedBench, Recording

PAGE = "Our own page"
ROLLOUT = 3600
# Nobody looks at the screen, and redrawing it takes a fifth of an emulated processor.
NO_SCREEN = "systemd.mask=bramble-screen.service"


class Cluster:
    """Running cards with a site, a setting, an app and a token."""

    def __init__(self, bench: Bench, downloads: list[str]) -> None:
        self.bench, self.guests, self.downloads = bench, bench.guests, downloads
        self.address = floating_address(bench)
        program = base64.b64encode(PROGRAM.encode()).decode()
        said = self.guests[0].run(
            f"mkdir /tmp/site /tmp/book && echo -n '{PAGE}' >/tmp/site/index.html && bramble publish /tmp/site"
            f" && echo {program} | base64 -d >/tmp/book/run && chmod +x /tmp/book/run"
            " && bramble app publish guestbook /tmp/book && bramble config set http.idle_timeout 31s"
            " && bramble token new --name laptop && echo All done",
            BOOT,
        )
        assert said.endswith("All done"), said
        for guest in self.guests:
            bench.wait_until(lambda guest=guest: '"starts"' in page(guest, "/guestbook/"), "the app answers", BOOT)
            bench.wait_until(lambda guest=guest: "laptop" in guest.run("bramble token list"), "it has the token", BOOT)
            guest.run("echo kept >/data/apps/guestbook/entry; sync")

    def client(self) -> Prober:
        """Emulated machines stand still for seconds, so only an error or no answer at all is a failure."""
        return Prober(self.bench, address=self.address, patience=120, pause=0.5)

    def start(self, guest: Guest, arguments: str) -> None:
        said = guest.run(f"bramble update {arguments} --no-wait; echo status $?", BOOT)
        assert said.endswith("status 0"), said

    def update(self, guests: list[Guest] | None = None) -> dict:
        """The update's status, from the first card that answers."""
        for guest in guests or self.guests:
            with contextlib.suppress(NoAnswer, json.JSONDecodeError):
                if guest.shell.is_there(20):
                    return json.loads(guest.run("bramble update status --json", BOOT))
        raise NoAnswer("no card tells the update's status")

    def wait_for_end(self, guests: list[Guest] | None = None) -> dict:
        def ended() -> dict | None:
            # Each question is a process under emulation, and takes the processor from the update.
            time.sleep(10)
            status = self.update(guests)
            print(time.strftime("%X"), status["state"], [node["phase"] for node in status["nodes"]])
            return status if status["state"] not in ("idle", "downloading", "running") else None

        return self.bench.wait_until(ended, "the update has ended", ROLLOUT)

    def wait_for_version(self, version: str) -> None:
        for guest in self.guests:

            def has_it(guest: Guest = guest) -> bool:
                time.sleep(5)
                status = slots(guest) if guest.shell.is_there() else {}
                return (status.get("version"), status.get("trial")) == (version, "no")

            self.bench.wait_until(has_it, f"{guest.port} has confirmed {version}", ROLLOUT)


def belongings(guest: Guest) -> list[str]:
    """What no update may change."""
    guest.lab.wait_until(lambda: '"starts"' in page(guest, "/guestbook/"), "the app answers", BOOT)
    commands = ["bramble key fingerprint", "bramble config get http.idle_timeout", "cat /data/apps/guestbook/entry"]
    found = [guest.run(command, BOOT) for command in commands]
    assert found[1:] == ["31s", "kept"] and "laptop" in guest.run("bramble token list", BOOT) and PAGE in page(guest)
    return [*found, guest.status().node_id, page(guest, "/.bramble/authority").partition("\n\n")[2]]


@contextlib.contextmanager
def running(count: int, workshop: Workshop) -> Iterator[Cluster]:
    """So many new cards, whose writes are recorded in the workshop's folder."""
    card = customized(str(workshop.folder / "card.img"), "--key", "new")
    with RecordedBench(count, card) as bench, Dnsmasq(bench), workshop.serving(bench) as downloads:
        for guest in bench.guests:
            workshop.prepare(guest)
            guest.recording = Recording(workshop.folder / f"{bench.prefix}-{guest.port}")
            # A card that starts or installs takes the processors from the others.
            guest.watchdog_seconds = 180
            guest.kernel_arguments = NO_SCREEN
            settings = guest.read_boot("bramble.toml").replace(INTERVAL, 'interval = "2s"')
            guest.write_boot("bramble.toml", settings + SETTINGS.replace("15s", "120s"))
        yield Cluster(switch_on(bench), downloads)
