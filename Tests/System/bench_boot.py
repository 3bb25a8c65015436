"""How fast the image starts beside a stock Debian 13 with nginx, what it has in memory and what it writes, in one run on the same
virtual machine: `make bench-boot`."""

import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), "Lab")]

from cards import BOOT, IMAGE  # noqa: E402
from dhcp import Dnsmasq  # noqa: E402
from firmware import Boot  # noqa: E402
from guest import Bench, Guest  # noqa: E402
from node import PROJECT  # noqa: E402

STOCK = os.path.join(PROJECT, ".build", "system", "stock")


class StockGuest(Guest):
    """A computer whose disk has one file system, with the kernel beside it."""

    def insert(self, path: str) -> None:
        shutil.copyfile(path, self.card)

    def load(self, tryboot: bool) -> Boot:
        return Boot(STOCK + ".kernel", STOCK + ".initrd", "root=/dev/vda rw net.ifnames=0 rootwait quiet")


class StockBench(Bench):
    """A lab of such computers."""

    guest_type = StockGuest


def number(guest: Guest, what: str, unit: str = "") -> float:
    """A time of systemd's, in seconds since the kernel's start."""
    return int(guest.run(f"systemctl show --value -p {what} {unit}")) / 1e6


def start(guest: Guest, unit: str) -> dict[str, float]:
    """Starts a computer that is off, and measures until the unit is ready: that is when the page is served."""
    guest.start()
    guest.boot(BOOT)
    userspace = number(guest, "UserspaceTimestampMonotonic")
    ready = number(guest, "ActiveEnterTimestampMonotonic", unit)
    memory = {line.split(":")[0]: int(line.split()[1]) for line in guest.run("cat /proc/meminfo").splitlines()}
    return {"kernel_s": userspace, "page_s": ready - userspace, "all_s": number(guest, "FinishTimestampMonotonic") - userspace,
            "memory_mib": (memory["MemTotal"] - memory["MemAvailable"]) / 1024}


def proportional(guest: Guest, unit: str) -> float:
    """The memory of a unit's main process, its share of what others have in use, too, in MiB."""
    pid = guest.run(f"systemctl show --value -p MainPID {unit}")
    return int(guest.run(f"grep ^Pss: /proc/{pid}/smaps_rollup").split()[1]) / 1024


def written(guest: Guest) -> int:
    """Bytes that were written to the card since it was started."""
    return int(guest.run("cat /sys/block/vda/stat").split()[6]) * 512


def measure(runs: int, minutes: float) -> dict:
    """All figures."""
    found: dict[str, list[dict[str, float]]] = {"bramble": [], "stock": []}
    with Bench(1, IMAGE) as ours, Dnsmasq(ours), StockBench(1, STOCK + ".img") as stock, Dnsmasq(stock):
        # The first start of each makes what later ones find.
        for run in range(runs + 1):
            for name, bench, unit in (("bramble", ours, "bramble"), ("stock", stock, "nginx")):
                guest = bench.guests[0]
                figures = start(guest, unit)
                print(f"{name}, start {run}: {figures}", file=sys.stderr, flush=True)
                if run > 0:
                    found[name].append(figures)
                guest.run("sync", 60)
                guest.kill()
        guest = ours.guests[0]
        guest.start()
        guest.boot(BOOT)
        medians = {name: {key: statistics.median(each[key] for each in all_of) for key in all_of[0]} for name, all_of in found.items()}
        medians["bramble"]["pss_mib"] = proportional(guest, "bramble")
        medians["bramble"] |= writes(ours, guest, minutes)
    return medians


def writes(bench: Bench, guest: Guest, minutes: float) -> dict[str, float]:
    """What an idle node writes in an hour, once pairing is over."""
    bench.wait_until(lambda: guest.status().signal == "asking", "it is idle", BOOT)
    guest.run("sync", 60)
    before, uptime = written(guest), float(guest.run("cut -d ' ' -f 1 /proc/uptime"))
    guest.run(f"sleep {minutes * 60:.0f}; sync", minutes * 60 + 120)
    hours = (float(guest.run("cut -d ' ' -f 1 /proc/uptime")) - uptime) / 3600
    return {"written_mb_per_hour": (written(guest) - before) / 1e6 / hours, "written_over_minutes": hours * 60}


def table(figures: dict) -> str:
    """The figures as people read them."""
    ours, stock = figures["bramble"], figures["stock"]
    rows = [f"| {title} | {ours[key]:.1f} | {stock[key]:.1f} | {ours[key] / stock[key]:.2f} |" for key, title in (
        ("page_s", "kernel's hand-over to page served, s"), ("all_s", "to the end of the start, s"), ("memory_mib", "memory in use, MiB"))]
    return "\n".join(["| | image | Debian 13 with nginx | ratio |", "|---|---|---|---|", *rows, "",
                      f"bramble: {ours['pss_mib']:.1f} MiB; written by an idle node: {ours['written_mb_per_hour']:.2f} MB an hour, "
                      f"{ours['written_mb_per_hour'] * 24:.0f} MB a day "
                      f"(over {ours['written_over_minutes']:.0f} minutes)"])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--runs", type=int, default=3, help="starts of each, beside the first (3)")
    parser.add_argument("--minutes", type=float, default=20, help="how long an idle node's writes are counted (20)")
    options = parser.parse_args()
    subprocess.run([os.path.join(HERE, "stock")], check=True)
    figures = measure(options.runs, options.minutes)
    path = os.path.join(PROJECT, ".build", "bench", "boot.json")
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        json.dump(figures, file, indent=2)
    print(table(figures))


if __name__ == "__main__":
    main()
