"""What the tests of `make dist` share."""

import sys
from pathlib import Path

import pytest

sys.path.append(str(Path(__file__).resolve().parents[1] / "Manual"))

from checkout import Checkout  # noqa: E402


@pytest.fixture
def checkout(tmp_path):
    return Checkout(tmp_path)
