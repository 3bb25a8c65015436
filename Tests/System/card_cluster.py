"""A cluster of emulated cards for the tests of updates, and what its owner sees and does."""

import base64
import contextlib
import json
import time
from collections.abc import Callable, Iterator

from card_updates import Bundle, Workshop, serving, slots
from cards import BOOT, customized, floating_address, page, switch_on
from dhcp import Dnsmasq
from guest import INTERVAL, Bench, Guest
from guestbook import PROGRAM, SETTINGS
from harness.waiting import wait_for
from node import NoAnswer
from prober import Prober
from write_log import RecordedBench, RecordedGuest, Recording

PAGE = "Our own page"
ROLLOUT = 7200
UNCONFIRMED = ("restarting", "checking", "trial", "reverting")
# Nobody looks at the screen, and redrawing it takes a fifth of an emulated processor.
NO_SCREEN = "systemd.mask=bramble-screen.service"


def succeed(guest: Guest, command: str) -> str:
    """The output of an idempotent command. It is retried, because its own timeouts are meant for a real Pi."""

    def output() -> str:
        said = guest.run(f'{command}; echo "status $?"', BOOT)
        if not said.endswith("status 0"):
            raise NoAnswer(said)
        return said

    return guest.lab.wait_until(output, f"`{command}` succeeds", BOOT).removesuffix("status 0").strip()


def tokens(guest: Guest) -> list[str]:
    """The names of a card's tokens. It reads JSON, because the text for an empty list has a name as an example."""
    return [token["name"] for token in json.loads(succeed(guest, "bramble token list --json"))]


def new_token(name: str) -> str:
    """An idempotent command that creates a token."""
    return f"bramble token list --json | grep -q {name} || bramble token new --name {name}"


def wait_filled(bench: Bench, guest: Guest) -> None:
    """Waits until a card has the cluster's app and token."""
    bench.wait_until(lambda: '"starts"' in page(guest, "/guestbook/"), "the app answers", BOOT)
    bench.wait_until(lambda: "laptop" in tokens(guest), "it has the token", BOOT)


class Cluster:
    """Running cards with a site, a setting, an app and a token."""

    def __init__(self, bench: Bench, downloads: list[str]) -> None:
        self.bench, self.guests, self.downloads = bench, bench.guests, downloads
        self.address = floating_address(bench)
        self._own = {guest: (set(guest.addresses()) - {self.address}).pop() for guest in self.guests}
        program = base64.b64encode(PROGRAM.encode()).decode()
        for command in (
            f"mkdir -p /tmp/site /tmp/book && echo -n '{PAGE}' >/tmp/site/index.html",
            f"echo {program} | base64 -d >/tmp/book/run && chmod +x /tmp/book/run",
            "bramble publish /tmp/site",
            "bramble app publish guestbook /tmp/book",
            "bramble config set http.idle_timeout 31s",
            new_token("laptop"),
        ):
            succeed(self.guests[0], command)
        for guest in self.guests:
            wait_filled(bench, guest)
            guest.run("echo kept >/data/apps/guestbook/entry; sync")

    def client(self) -> Prober:
        """Emulated machines stand still for seconds, so only an error or no answer at all is a failure."""
        return Prober(self.bench, address=self.address, patience=120, pause=0.5)

    def start(self, guest: Guest, arguments: str) -> None:
        said = guest.run(f"bramble update {arguments} --no-wait; echo status $?", BOOT)
        assert said.endswith("status 0"), said

    def report(self, guest: Guest) -> dict:
        """A card's status, by HTTP. A command would take seconds of an emulated processor from the update."""
        answer = self.bench.http("/.bramble/api/status", address=self._own[guest], timeout=20)
        if answer.status != 200:
            raise NoAnswer(f"{guest.port}: status {answer.status}")
        return json.loads(answer.body)

    def update(self, guests: list[Guest] | None = None) -> dict:
        """The update's status, from the first card that answers."""
        for guest in guests or self.guests:
            with contextlib.suppress(NoAnswer, KeyError):
                return self.report(guest)["update"]
        raise NoAnswer("no card tells the update's status")

    def wait_for_update(
        self, is_reached: Callable[[dict], bool], what: str, guests: list[Guest] | None = None
    ) -> dict:
        """Waits for a status of the update, and prints each change on the way."""
        last: list[object] = []

        def reached() -> dict | None:
            status = self.update(guests)
            summary = [status["state"], *((node["phase"], node.get("detail", "")) for node in status["nodes"])]
            if summary != last:
                print(time.strftime("%X"), *summary, flush=True)
                last[:] = summary
            return status if is_reached(status) else None

        return wait_for(self.bench, reached, what, ROLLOUT)

    def wait_for_end(self, bundle: Bundle, guests: list[Guest] | None = None) -> dict:
        """Waits until the update to this bundle has ended, in whichever way."""

        def has_ended(status: dict) -> bool:
            # A download that has failed has no version.
            is_this = status.get("version", bundle.version) == bundle.version
            return is_this and status["state"] not in ("idle", "downloading", "running", "asking")

        return self.wait_for_update(has_ended, "the update has ended", guests)

    def wait_for_version(self, version: str) -> None:
        """Waits until all cards run this version, and have confirmed its slot."""
        for guest in self.guests:

            def has_it(guest: Guest = guest) -> bool:
                report = self.report(guest)
                nodes = {node["id"]: node for node in report.get("update", {}).get("nodes", [])}
                own = nodes.get(report["node"]["id"], {})
                if own.get("version") != version or own["phase"] in UNCONFIRMED:
                    return False
                status = slots(guest)
                return (status["version"], status["trial"]) == (version, "no")

            self.bench.wait_until(has_it, f"{guest.port} has confirmed {version}", ROLLOUT)


def belongings(guest: Guest) -> list[str]:
    """What no update may change."""
    guest.lab.wait_until(lambda: '"starts"' in page(guest, "/guestbook/"), "the app answers", BOOT)
    commands = ["bramble key fingerprint", "bramble config get http.idle_timeout", "cat /data/apps/guestbook/entry"]
    found = [succeed(guest, command) for command in commands]
    names, home = tokens(guest), page(guest)
    assert found[1:] == ["31s", "kept"] and "laptop" in names and PAGE in home, (guest.port, found, names, home)
    node_id = json.loads(page(guest, "/.bramble/api/status").partition("\n\n")[2])["node"]["id"]
    # Blank cards create their CA only after pairing has closed.
    guest.lab.wait_until(lambda: "Bramble cluster" in page(guest, "/.bramble/authority"), "it has a CA", BOOT)
    return [*found, node_id, page(guest, "/.bramble/authority").partition("\n\n")[2]]


def set_long_timeouts(guest: Guest, more_settings: str) -> None:
    """For a card that runs while another one starts or installs, which takes the processors from it."""
    guest.watchdog_seconds = 180
    guest.kernel_arguments = NO_SCREEN
    settings = guest.read_boot("bramble.toml").replace(INTERVAL, 'interval = "2s"')
    guest.write_boot("bramble.toml", settings + more_settings)


@contextlib.contextmanager
def running(count: int, workshop: Workshop) -> Iterator[Cluster]:
    """So many new cards, whose writes are recorded in the workshop's folder."""
    card = customized(str(workshop.folder / "card.img"), "--key", "new")
    bench = RecordedBench(count, card)
    with bench, Dnsmasq(bench), serving(workshop.folder, bench) as downloads:
        for guest in bench.guests:
            assert isinstance(guest, RecordedGuest)
            workshop.prepare(guest)
            guest.recording = Recording(workshop.folder / f"{bench.prefix}-{guest.port}")
            set_long_timeouts(guest, SETTINGS.replace("15s", "120s"))
        yield Cluster(switch_on(bench), downloads)
