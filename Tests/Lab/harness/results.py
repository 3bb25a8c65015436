"""A pytest plugin that records each test's result, so that an interrupted or failed run can be resumed."""

import contextlib
import functools
import hashlib
import json
from collections import defaultdict
from pathlib import Path

import pytest


@functools.cache
def digest(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()[:12]


class Results:
    """Appends a JSON line for each test. A pass counts only for the same programs and the same test file."""

    def __init__(self, config: pytest.Config, path: Path, programs: list[Path], resumes: bool) -> None:
        self._path, self._programs, self._resumes = path, programs, resumes
        self._is_worker = hasattr(config, "workerinput")
        self._reports: dict[str, list[pytest.TestReport]] = defaultdict(list)

    def _passed(self) -> set[str]:
        latest = {}
        for line in self._path.read_text().splitlines() if self._path.exists() else []:
            # A killed run may leave half a line.
            with contextlib.suppress(json.JSONDecodeError):
                result = json.loads(line)
                latest[result["key"]] = result["passed"]
        return {key for key, passed in latest.items() if passed}

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, config: pytest.Config, items: list[pytest.Item]) -> None:
        passed = self._passed() if self._resumes else set()
        keys = {item: " ".join([*map(digest, [*self._programs, item.path]), item.name]) for item in items}
        for item, key in keys.items():
            item.user_properties.append(("key", key))
        config.hook.pytest_deselected(items=[item for item in items if keys[item] in passed])
        items[:] = [item for item in items if keys[item] not in passed]

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if self._is_worker:
            return
        self._reports[report.nodeid].append(report)
        if report.when != "teardown":
            return
        reports = self._reports.pop(report.nodeid)
        result = {
            "test": report.nodeid,
            "passed": all(each.passed for each in reports),
            "seconds": round(sum(each.duration for each in reports), 1),
            "key": dict(report.user_properties)["key"],
            "failure": "".join(each.longreprtext for each in reports if each.failed),
        }
        with self._path.open("a") as file:
            print(json.dumps(result), file=file)


def add_options(parser: pytest.Parser) -> None:
    parser.addoption("--results", help="append each test's result to this file")
    parser.addoption("--resume", action="store_true", help="leave out the tests that --results has as passed")


def register(config: pytest.Config, programs: list[str]) -> None:
    """Records the results for those of the programs that are named, if the options ask for it."""
    if path := config.getoption("results"):
        files = [Path(program) for program in programs if program]
        config.pluginmanager.register(Results(config, Path(path), files, config.getoption("resume")))
