"""`make test-year` runs, and reports a failure."""

import os
import subprocess
import sys

from year import __main__ as runner


def year(output, **environment):
    command = [sys.executable, "-B", "-m", "year", "--seed=1", "--steps=40", "--episodes=1", f"--output={output}"]
    return subprocess.run(command, env=os.environ | environment, capture_output=True, text=True, check=False)


def test_an_episode_passes(tmp_path):
    done = year(tmp_path)
    assert done.returncode == 0 and "seed 1: 40 steps passed" in done.stdout, done.stdout + done.stderr


def test_a_failure_says_how_to_repeat_it(tmp_path):
    done = year(tmp_path, BRAMBLE="/bin/false")
    assert done.returncode == 1 and "repeat: make test-year SEED=1 STEPS=40" in done.stdout, done.stdout + done.stderr


def test_an_episode_that_hangs_fails_with_its_steps(tmp_path, monkeypatch, capsys):
    script = 'echo "12:00:00   7 publish" >"$0"; exec sleep 600'
    monkeypatch.setattr(runner, "ISOLATED", ("sh", "-c", script, str(tmp_path / "1/steps")))
    monkeypatch.setattr(runner, "STALL_TIMEOUT", 5)
    assert runner.run_episode(1, 40, tmp_path, []) == (7, "seed 1, step 7: test: no progress for 5 s")
    assert "7 publish\nFAILED" in capsys.readouterr().out
