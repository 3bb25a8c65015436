"""What the lab's tests share."""

import fcntl
import functools
import os
import re
import shutil
import sys

import pytest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

from again import Again  # noqa: E402
from bench.arithmetic import MILLISECOND  # noqa: E402
from bench.weather import Weather  # noqa: E402
from bounds import ends_within  # noqa: E402
from harness import features, results  # noqa: E402
from harness.internet import Internet  # noqa: E402
from harness.published_programs import make_program  # noqa: E402
from lab import Lab  # noqa: E402
from node import BRAMBLE, BRAMBLE_OLD  # noqa: E402


# A daemon leaves it behind, for it is the system's: what the tests' daemons leave is removed at the end.
USUAL_FOLDER = "/run/bramble"
# Where tests run in several processes, the first knows, and tells the others by their environment.
HAD_USUAL_FOLDER = "BRAMBLE_LAB_HAD_USUAL_FOLDER"


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--feature", default="", help="run only these features, separated by spaces")
    results.add_options(parser)


def pytest_configure(config: pytest.Config) -> None:
    if os.geteuid() != 0:
        pytest.exit("the lab makes network namespaces and needs root: sudo, or `make lab`", returncode=1)
    if not os.access(BRAMBLE, os.X_OK):
        pytest.exit(f"there is no {BRAMBLE}: run `make build`, or name a binary in BRAMBLE", returncode=1)
    if not hasattr(config, "workerinput"):
        os.environ[HAD_USUAL_FOLDER] = "yes" if os.path.exists(USUAL_FOLDER) else ""
    config.addinivalue_line("markers", "short: run by `make test`; `make test-all` runs the others, too")
    config.addinivalue_line("markers", "promise(numbers): a short test of these promises in Tests/README.md")
    config.addinivalue_line("markers", "slow: takes minutes; never in `make test`")
    config.addinivalue_line("markers", "alone: needs the whole machine; `make test` runs it after the others")
    config.addinivalue_line("markers", "max_stall(ms): a failure is retried if the machine stalled for this long (again.py)")
    config.pluginmanager.register(features)
    results.register(config, [BRAMBLE, BRAMBLE_OLD])
    # Poll often enough to detect stalls of about 20 ms.
    config.pluginmanager.register(Again(Weather(None, sleep=5 * MILLISECOND)))


def pytest_unconfigure(config: pytest.Config) -> None:
    if not hasattr(config, "workerinput") and not os.environ.get(HAD_USUAL_FOLDER, "yes"):
        shutil.rmtree(USUAL_FOLDER, ignore_errors=True)


# Seconds, many times what the longest test takes.
LONGEST = 900


@pytest.fixture(autouse=True)
def bounded():
    """A test that hangs fails, and the others go on."""
    with ends_within(LONGEST):
        yield


@pytest.fixture
def lab():
    """Three nodes, cabled and not started."""
    with Lab(3) as made:
        yield made


@pytest.fixture
def formed(lab):
    """Three nodes that are one cluster and serve the page; and the leader among them."""
    lab.start()
    return lab, lab.wait_settled()


@pytest.fixture
def single():
    """One node, not started."""
    with Lab(1) as made:
        yield made


@pytest.fixture
def internet():
    """A small Internet, with no homes yet."""
    with Internet() as made:
        yield made


@pytest.fixture
def program(tmp_path):
    """Makes folders with versions of an app's program."""
    return functools.partial(make_program, tmp_path)


@pytest.fixture
def usual_folder():
    """Where daemons listen whose file does not say, or can't be read, one test at a time; None if this machine had it
    before."""
    with open(__file__, "rb") as turn:
        fcntl.flock(turn, fcntl.LOCK_EX)
        yield None if os.environ[HAD_USUAL_FOLDER] else USUAL_FOLDER


@pytest.fixture(scope="session")
def has_cluster_settings():
    """Whether the earlier program has them."""
    if not BRAMBLE_OLD:
        pytest.skip("BRAMBLE_OLD names no earlier program")
    with Lab(1) as lab:
        (node,) = lab.nodes
        node.program = BRAMBLE_OLD
        return bool(re.search(r"^  config\b", node.run_command("--help").stdout, re.MULTILINE))


@pytest.fixture
def before_cluster_settings(has_cluster_settings):
    """For tests of a version without cluster settings, and so without dashboard, sources and backups."""
    if has_cluster_settings:
        pytest.skip("needs a version from before cluster settings")
