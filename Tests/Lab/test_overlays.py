"""What is put on a Pi as it is, where a mistake would show on no other machine."""

import os
import re

from node import PROJECT


def test_the_hardware_watchdog_gets_a_time_that_every_kernel_sets_it_to():
    """Measured with bcm2835_wdt of Debian's 6.12.117: 14 s are 14, 303 are 15 again and again; 60 are 12, 64 none at all."""
    path = os.path.join(PROJECT, "overlays/rootfs/usr/lib/systemd/system.conf.d/50-bramble.conf")
    with open(path, encoding="utf-8") as file:
        times = {name: int(time) for name, time in re.findall(r"^(\w+WatchdogSec)=(\d+)s$", file.read(), re.MULTILINE)}
    assert set(times) == {"RuntimeWatchdogSec", "RebootWatchdogSec"}, "one that is left out has a time of systemd's"
    assert all(0 < time <= 15 or time % 16 == 15 for time in times.values()), times
    assert times["RebootWatchdogSec"] >= 300, "a slow card is given the time to write"


def test_the_unit_limits_memory_without_slowing_the_daemon_down():
    """Locked pages can't be reclaimed: above MemoryHigh the kernel would put the node thread to sleep."""
    unit = os.path.join(os.path.dirname(__file__), "../../overlays/rootfs/usr/lib/systemd/system/bramble.service")
    with open(unit, encoding="utf-8") as file:
        settings = [line.split("=")[0] for line in file if "=" in line and not line.startswith("#")]
    assert "MemoryMax" in settings and "MemoryHigh" not in settings


def test_a_connector_has_the_sandbox_of_an_app():
    def settings(kind: str) -> set[str]:
        path = f"{PROJECT}/overlays/rootfs/usr/lib/systemd/system/bramble-{kind}@.service"
        with open(path, encoding="utf-8") as file:
            sandbox = file.read().partition("DynamicUser=")[2].splitlines()
        lines = {line.replace(f"bramble-{kind}/", "").replace(f"/{kind}s/", "/") for line in sandbox}
        return {line for line in lines if not line.startswith(("#", "Environment=", "ExecPaths="))}

    assert "CapabilityBoundingSet=" in settings("app") and settings("app") <= settings("tunnel")
