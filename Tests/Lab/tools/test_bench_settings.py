"""The benchmark of a changed setting runs."""

import json
import os
import subprocess
import sys

from bench.children import LAB


def test_the_benchmark_runs_and_writes_its_rows(tmp_path):
    output = tmp_path / "settings.json"
    command = [sys.executable, "-m", "bench.settings", "--nodes", "2", "--runs", "2", "--output", output]
    environment = {**os.environ, "PYTHONPATH": LAB}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False, timeout=400)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "in force on 2 nodes, median" in done.stdout
    rows = json.loads(output.read_text())["rows"]
    assert rows[0]["wanted"] == 300 and all(row["ours"] > 0 and row["peer"] > 0 for row in rows)
