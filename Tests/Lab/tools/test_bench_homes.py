"""The benchmark of linked homes runs."""

import json
import os
import subprocess
import sys

import pytest
from bench.children import LAB


@pytest.mark.homes
def test_the_benchmark_runs_and_writes_its_rows(tmp_path):
    output = tmp_path / "homes.json"
    command = [sys.executable, "-m", "bench.homes", "--short", "--output", output]
    environment = {**os.environ, "PYTHONPATH": LAB}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False, timeout=800)
    assert done.returncode == 0, done.stdout + done.stderr
    rows = {row["name"]: row for row in json.loads(output.read_text())["rows"]}
    copy = rows["first copy of 2 MB over 20 Mbit/s"]
    # Neither can be faster than the line.
    assert copy["ours"] > 0.7 and copy["peer"] > 0.7
    assert rows["one changed page of 20, max"]["ours"] > 25
    assert rows["home cut off, until the record is changed, max"]["ours"] > 1
    assert rows["idle link, traffic"]["wanted"] == 10
    assert rows["idle link with DNS failover, traffic"]["ours"] > 0
