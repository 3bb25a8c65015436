"""`Tests/run`, with shell scripts as its suites."""

import shutil
import signal
import subprocess
from pathlib import Path

import pytest

PROJECT = Path(__file__).resolve().parents[2]
WAITS = "trap 'touch cleaned; exit 0' INT; echo ready; for i in $(seq 30); do sleep 1; done"


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_an_interrupt_reaches_the_running_suite_and_no_other_starts(tmp_path, number):
    for name, script in {".ci/build": WAITS, "Tests/System/here": "touch started"}.items():
        (tmp_path / name).parent.mkdir(parents=True)
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)
    runner = shutil.copy(PROJECT / "Tests/run", tmp_path / "Tests")
    with subprocess.Popen([runner, "build", "here"], stdout=subprocess.PIPE, text=True) as process:
        try:
            assert "ready\n" in process.stdout
            process.send_signal(number)
            assert process.wait(timeout=60) == 130
        finally:
            process.kill()
    assert (tmp_path / "cleaned").exists() and not (tmp_path / "started").exists()
