"""Resuming a run: only what has passed with the same program and test file is left out."""

import subprocess
import sys

import pytest
from harness.features import LAB

CONFTEST = f"""
import sys
from pathlib import Path
sys.path.insert(0, {str(LAB)!r})
from harness.results import Results

def pytest_configure(config):
    config.pluginmanager.register(Results(config, Path("results"), [Path("program")], resumes=True))
"""
TESTS = """
import pytest

@pytest.fixture
def bad_teardown():
    yield
    assert False

def test_passes(): pass
def test_fails(): assert False
def test_is_skipped(): pytest.skip()
def test_fails_afterwards(bad_teardown): pass
"""


@pytest.mark.short
def test_a_resumed_run_leaves_out_only_what_has_passed(tmp_path):
    def run(*options):
        command = [sys.executable, "-B", "-m", "pytest", "-q", "-p", "no:cacheprovider", *options]
        return subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=120).stdout

    for name, text in {"conftest.py": CONFTEST, "test_some.py": TESTS, "program": "1"}.items():
        (tmp_path / name).write_text(text)
    everything = "1 failed, 2 passed, 1 skipped, 1 error"
    assert everything in run("-n", "1")
    with (tmp_path / "results").open("a") as file:
        file.write('{"test": "cut o')
    assert "1 failed, 1 passed, 1 skipped, 1 deselected, 1 error" in run()
    (tmp_path / "program").write_text("2")
    assert everything in run()
    (tmp_path / "test_some.py").write_text(TESTS + "# changed")
    assert everything in run()
