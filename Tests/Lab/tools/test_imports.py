"""Test files are never imported, and the harness doesn't depend on the features."""

import ast
from collections.abc import Iterator
from pathlib import Path

import pytest

LAB = Path(__file__).resolve().parents[1]


def imports(source: str) -> Iterator[list[str]]:
    """The parts of each dotted name that the source imports."""
    for statement in ast.walk(ast.parse(source)):
        if isinstance(statement, ast.Import | ast.ImportFrom):
            module = getattr(statement, "module", None)
            for alias in statement.names:
                yield (f"{module}.{alias.name}" if module else alias.name).split(".")


def imports_under(folder: Path) -> list[tuple[Path, list[str]]]:
    return [(path, parts) for path in folder.rglob("*.py") for parts in imports(path.read_text(encoding="utf-8"))]


@pytest.mark.short
def test_no_file_imports_a_test_file():
    tests = {path.stem for path in [*LAB.parent.rglob("test_*.py"), *LAB.glob("mixed/mixed_*.py")]}
    wrong = [f"{path}: {'.'.join(parts)}" for path, parts in imports_under(LAB.parent) if tests.intersection(parts)]
    assert not wrong, "move what is shared into a helper module"


@pytest.mark.short
def test_the_harness_imports_no_feature():
    # bench has the load generators, which tests use too.
    features = {path.parent.name for path in LAB.glob("*/__init__.py")} - {"harness", "bench"}
    wrong = [f"{path}: {'.'.join(parts)}" for path, parts in imports_under(LAB / "harness") if parts[0] in features]
    assert not wrong, "move what is shared into the harness"


@pytest.mark.parametrize("source", ["import web.test_a", "from web import test_a as a", "def f(): import web.test_a"])
def test_each_form_of_import_is_found(source):
    assert list(imports(source)) == [["web", "test_a"]]
