"""What the system's tests share."""

import contextlib
import os
import sys
from pathlib import Path

import pytest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), "Lab")]

from bounds import ends_within  # noqa: E402
from cards import IMAGE  # noqa: E402
from computer import Computer  # noqa: E402
from guest import Bench  # noqa: E402
from harness import results  # noqa: E402
from machine import ROOT, Machine, Rack, package  # noqa: E402


def pytest_addoption(parser: pytest.Parser) -> None:
    results.add_options(parser)


def pytest_configure(config: pytest.Config) -> None:
    if os.geteuid() != 0:
        pytest.exit("machines are booted as root: sudo, or `make system-test`", returncode=1)
    config.addinivalue_line("markers", "card: the image in QEMU, run by `make card-test`")
    config.addinivalue_line("markers", "pi: the image on a Pi that QEMU plays")
    config.addinivalue_line("markers", "short: run by SHORT=1, too")
    config.addinivalue_line("markers", "longest(seconds): a time limit in place of the usual one")
    results.register(config, [IMAGE, package()])


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """Adds the daemon's journal to a failure, because the teardown deletes the cards."""
    report = (yield).get_result()
    if call.when != "call" or not hasattr(report.longrepr, "addsection"):
        return
    for bench in {value for value in item.funcargs.values() if isinstance(value, Bench)}:
        for guest in bench.guests:
            # A guest may be off or hung.
            with contextlib.suppress(Exception):
                if guest.shell.is_there():
                    journal = guest.run("journalctl --boot --unit=bramble --lines=60 --no-pager", 60)
                    report.longrepr.addsection(f"journal of {guest.port}", journal)


# Seconds, twice and more what the longest test without its own limit takes. An emulated start takes minutes.
LONGEST = 420
LONGEST_OF_CARDS = 4800


@pytest.fixture(autouse=True)
def bounded(request):
    """A test that hangs fails, and the others go on."""
    usual = LONGEST_OF_CARDS if request.node.get_closest_marker("card") else LONGEST
    own = request.node.get_closest_marker("longest")
    with ends_within(own.args[0] if own else usual):
        yield


@pytest.fixture
def deb() -> str:
    """The package's path."""
    path = package()
    if not os.path.isdir(ROOT) or not path:
        pytest.fail("there is no root file system or no package: run `make system-test`")
    return path


@pytest.fixture
def plain():
    """One machine that runs plain Debian."""
    with Rack(1) as rack:
        rack.boot()
        yield rack.nodes[0]


@pytest.fixture
def installed(plain, deb):
    """One machine with the package, which runs as it does after its installation, but for an address that floats."""
    plain.write_configuration()
    plain.install(deb)
    return plain


@pytest.fixture
def computer(installed: Machine, tmp_path: Path) -> Computer:
    """Somebody's computer, with a site in the folder `public`. The machine has sudo, which asks for no password."""
    sudo = Path(installed.path("/usr/bin/sudo"))
    sudo.write_text('#!/bin/sh\nexec "$@"\n', encoding="utf-8")
    sudo.chmod(0o755)
    (tmp_path / "public").mkdir()
    (tmp_path / "public" / "index.html").write_text("<title>The first</title>", encoding="utf-8")
    return Computer(tmp_path, installed)


@pytest.fixture
def three(deb):
    """Three machines with the package, as one cluster; and the leader among them."""
    with Rack(3) as rack:
        rack.boot()
        for machine in rack.nodes:
            machine.write_configuration()
            machine.install(deb)
        yield rack, rack.wait_formed()
