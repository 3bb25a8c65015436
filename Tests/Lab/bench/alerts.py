"""The time from an outage to its alert, with the default settings for alerts and checks.

The outages are rows of the lab's table of faults, each in a new home. The time runs from the start of the fault until a
webhook in the LAN has the alert. Prints a table and writes .build/bench/alerts.json. A figure that misses its target is
no failure of this program.
"""

import argparse
import contextlib
import os
import random
import sys
import time

from bench import table
from bench.demands import demand
from bench.progress import say
from conditions.rows import Fault
from conditions.scene import Scene
from conditions.tables import FAULTS
from harness.internet import Internet
from node import BRAMBLE, PROJECT

OUTPUT = os.path.join(PROJECT, ".build", "bench", "alerts.json")
TARGET_SECONDS = 60
TIMEOUT = 300
# Seconds. A random pause of up to this length keeps the fault out of phase with the periodic checks.
MAX_PAUSE = 20
OUTAGES = {
    "app": FAULTS["the_only_copy_of_an_app_crashes"],
    "service": FAULTS["a_service_has_no_node"],
    "address": FAULTS["nobody_holds_the_address_because_a_device_has_it"],
    "firewall": FAULTS["a_firewall_blocks_visitors"],
    "tunnel": FAULTS["the_tunnel_is_down"],
    "router": FAULTS["one_unplugged_router_is_one_message"],
    "forwards": FAULTS["the_router_forgets_its_port_forwards"],
}


def measure(fault: Fault) -> float:
    """The seconds until the fault's alert arrives."""
    # The tunnels' harness prints their journals.
    with contextlib.redirect_stdout(None), Internet() as internet, Scene(internet, fault.nodes) as scene:
        steps = fault.steps(scene)
        next(steps)
        scene.home.bramble("config", "unset", "internet.check_interval")
        scene.wait_visitors(200)
        scene.wait_green()
        scene.configure("alert.hook", scene.services.fields("json"))
        time.sleep(random.uniform(0, MAX_PAUSE))
        began = time.monotonic()
        next(steps)
        scene.home.wait_until(lambda: (fault.code, "raised") in sum(scene.messages(), []), "the alert arrives", TIMEOUT)
        return scene.services.of("json")[-1].time - began


def main() -> int:
    """Measures, and prints the table."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=OUTAGES, default=list(OUTAGES), help="the outages (all)")
    parser.add_argument("--runs", type=int, default=3, help="of each outage, 1 to 100 (3)")
    parser.add_argument("--output", default=OUTPUT, help="where the JSON goes")
    options = parser.parse_args()
    if not 1 <= options.runs <= 100:
        parser.error("there must be 1 to 100 runs")
    demand("bench-alerts", "knotd", "unbound", "turnserver")
    measured: dict[str, list[float]] = {name: [] for name in options.only}
    rows = []
    for name, times in measured.items():
        for run in range(options.runs):
            times.append(measure(OUTAGES[name]))
            say(f"{name} {run + 1}/{options.runs}: {times[-1]:.1f} s")
        rows += table.median_and_max(f"{name} ({OUTAGES[name].code})", [times], TARGET_SECONDS, TARGET_SECONDS, "s")
    table.write(options.output, ["bramble"], rows, {"binary": BRAMBLE, "measured": measured})
    print(f"\n{table.text(['bramble'], rows)}\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
