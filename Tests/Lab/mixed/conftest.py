"""What the earlier program can do."""

import re

import pytest
from lab import Lab
from node import BRAMBLE_OLD


@pytest.fixture(scope="session")
def has_cluster_settings():
    with Lab(1) as lab:
        (node,) = lab.nodes
        node.program = BRAMBLE_OLD
        return bool(re.search(r"^  config\b", node.run_command("--help").stdout, re.MULTILINE))


@pytest.fixture
def before_cluster_settings(has_cluster_settings):
    """For tests of a version without cluster settings, and so without dashboard, sources and backups."""
    if has_cluster_settings:
        pytest.skip("needs a version from before cluster settings")
