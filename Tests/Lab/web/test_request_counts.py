"""A request's allocations and retains stay within limits. Lower a limit when a change has lowered its count."""

import json
import subprocess
import sys

import pytest
from node import BRAMBLE, PROJECT

# The counts of `make bench-counts`, and a few percent for what the node does meanwhile.
LIMITS = {
    "file": (0, 106),
    "file, HTTPS": (2, 170),
    "file, HTTP/2 from a browser": (6, 165),
    "app": (6, 222),
    "app, new connection": (65, 490),
}


@pytest.mark.alone
@pytest.mark.skipif("/debug/" in BRAMBLE, reason="only the release build's counts mean something")
def test_requests_stay_within_their_allocations_and_retains():
    command = [sys.executable, "-m", "bench.request_counts", "--json"]
    done = subprocess.run(command, cwd=f"{PROJECT}/Tests/Lab", capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    results = json.loads(done.stdout)
    assert results.keys() == LIMITS.keys()
    for load, (allocations, retains) in LIMITS.items():
        assert round(results[load]["allocations"]) <= allocations, results
        # Without the program's symbols, nothing is counted.
        assert 0 < results[load]["retains"] <= retains, results
