"""Reads figures from the output of load generators."""

import re

from bench.children import HarnessError


def find(pattern: str, output: str) -> re.Match[str]:
    """The first match. Raises HarnessError, with the output, if there is none."""
    found = re.search(pattern, output)
    if found is None:
        raise HarnessError(f"no match for {pattern} in: {output}")
    return found
