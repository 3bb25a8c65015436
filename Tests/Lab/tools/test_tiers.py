"""`make test` covers each feature and each promise."""

import re
import subprocess
import sys
from collections import Counter

import pytest
from harness.features import FEATURES, LAB, feature_of

pytestmark = pytest.mark.short


def test_each_feature_has_short_tests_and_each_promise_has_one():
    options = ["--collect-only", "-q", "-p", "no:cacheprovider", "--rootdir=.", "-m", "short and not slow"]
    output = subprocess.check_output([sys.executable, "-B", "-m", "pytest", *options], cwd=LAB, text=True)
    short = set(re.findall(r"^(\S+\.py)::(\w+)", output, re.MULTILINE))
    counts = Counter(feature_of(LAB / path) for path, _ in short)
    assert [feature for feature in FEATURES if counts[feature] < 5] == ["mixed"]

    promises = (LAB.parent / "README.md").read_text().split("## Promises")[1].split("\n## ")[0]
    checked = {
        number
        for path in {path for path, _ in short}
        for numbers, name in re.findall(r"mark\.promise\(([\d, ]+)\).*?def (\w+)", (LAB / path).read_text(), re.DOTALL)
        for number in numbers.split(", ")
        if (path, name) in short
    }
    assert checked and checked == set(re.findall(r"^(\d+)\. ", promises, re.MULTILINE))
