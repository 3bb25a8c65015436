"""The generated tables of commands and API operations match the program."""

import os
import subprocess
import sys

from pages import PROJECT


def test_the_generated_tables_are_up_to_date():
    program = os.path.abspath(os.environ.get("BRAMBLE") or PROJECT / ".build/debug/bramble")
    as_root = [] if os.geteuid() == 0 else ["sudo"]
    command = [*as_root, "env", f"BRAMBLE={program}", sys.executable, "-B", "-m", "tools.reference", "--check"]
    done = subprocess.run(command, cwd=PROJECT / "Tests/Lab", capture_output=True, text=True, timeout=300, check=False)
    assert done.returncode == 0, f"Run `make reference`.\n{done.stdout}{done.stderr}"
