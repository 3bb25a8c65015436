"""A pytest plugin that assigns each test to a feature, selects by feature, and orders tests for parallel runs."""

import itertools
from collections import defaultdict
from pathlib import Path

import pytest

LAB = Path(__file__).resolve().parents[1]
FEATURES = sorted({path.parent.name for path in LAB.glob("*/__init__.py")} - {"harness", "bench"})
# The test files outside the feature folders, which .ci/unlinted names.
TOP_LEVEL = {
    "cluster": "addresses auto_address conflict customize diagnosis faults flood forming handover hooks keys lifeline "
    "lights log maintenance mdns other_nodes overlays pairing standard strangers stripped stuck switches systemd tidy "
    "upgrade",
    "publishing": "drafts git_push large_site older_releases publish_kills releases repair site upload",
    "settings": "bad_input options reload",
    "tools": "again bench bench_curves bench_membership leftovers run",
    "web": "outsiders",
}
# `-m update` and `-m deploy` also select these features.
ALIASES = {"updates": "update", "backups": "deploy"}
# Chromium needs about a core, so at most this many dashboards are open at once.
BROWSERS = 2


def feature_of(path: Path) -> str:
    """The feature that a test file belongs to."""
    if path.parent.name in FEATURES:
        return path.parent.name
    for feature, names in TOP_LEVEL.items():
        if path.stem.removeprefix("test_") in names.split():
            return feature
    raise pytest.UsageError(f"move {path.name} into the folder of its feature: {', '.join(FEATURES)}")


def shares_a_fixture(item: pytest.Item) -> bool:
    """Whether the test uses a module-scoped fixture, which each worker would otherwise set up again."""
    definitions = item._fixtureinfo.name2fixturedefs.values() if isinstance(item, pytest.Function) else []
    return any(each[-1].scope == "module" for each in definitions)


def interleaved(items: list[pytest.Item]) -> list[pytest.Item]:
    """Spreads each feature's files over the run, so that CPU-bound tests run beside those that mostly wait."""
    files = defaultdict(list)
    for path in dict.fromkeys(item.path for item in items):
        files[feature_of(path)].append(path)
    position = {path: index / len(paths) for paths in files.values() for index, path in enumerate(paths)}
    return sorted(items, key=lambda item: (position[item.path], item.path))


def pytest_configure(config: pytest.Config) -> None:
    for feature in sorted({*FEATURES, *ALIASES.values()}):
        config.addinivalue_line("markers", f"{feature}: the tests of this feature")
    if unknown := set(config.getoption("feature").split()) - set(FEATURES):
        raise pytest.UsageError(f"there is no feature {', '.join(unknown)}. There are: {', '.join(FEATURES)}")


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Skips the files of other features, which each worker would need seconds to import."""
    wanted = config.getoption("feature").split()
    return True if wanted and collection_path.match("test_*.py") and feature_of(collection_path) not in wanted else None


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    wanted = config.getoption("feature").split() or FEATURES
    items[:] = interleaved([item for item in items if feature_of(item.path) in wanted])
    browsers = itertools.cycle(range(BROWSERS))
    for path, tests in itertools.groupby(items, lambda item: item.path):
        browser = f"browser{next(browsers)}" if "open_dashboard(" in path.read_text(encoding="utf-8") else None
        for item in tests:
            item.add_marker(feature_of(path))
            for feature, alias in ALIASES.items():
                if item.get_closest_marker(feature):
                    item.add_marker(alias)
            if item.get_closest_marker("promise"):
                item.add_marker("short")
            group = browser or (f"{path.parent.name}.{path.stem}" if shares_a_fixture(item) else None)
            if group and not item.get_closest_marker("xdist_group"):
                item.add_marker(pytest.mark.xdist_group(group))
