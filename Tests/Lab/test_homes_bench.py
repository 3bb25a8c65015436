"""The benchmark of linked homes runs."""

import json
import os
import subprocess
import sys

import pytest

SCRIPT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "bench_homes.py")


@pytest.mark.homes
def test_the_benchmark_runs_and_writes_its_rows(tmp_path):
    output = tmp_path / "homes.json"
    command = [sys.executable, SCRIPT, "--short", "--output", output]
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=800)
    assert done.returncode == 0, done.stdout + done.stderr
    rows = {row["name"]: row for row in json.loads(output.read_text())["rows"]}
    copy = rows["first copy of 2 MB over 20 Mbit/s"]
    # Neither can be faster than the line.
    assert copy["ours"] > 0.7 and copy["peer"] > 0.7
    assert rows["one changed page of 20, max"]["ours"] > 25
    assert rows["home cut off, until the record is changed, max"]["ours"] > 1
    assert rows["idle link, traffic"]["wanted"] == 10
    assert rows["idle link with DNS failover, traffic"]["ours"] > 0
