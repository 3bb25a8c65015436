"""The tables and the unit tests cover the catalog of conditions."""

import re
from pathlib import Path

import pytest
from conditions.tables import FAULTS, WORKING
from node import PROJECT

pytestmark = pytest.mark.short


def declared_codes() -> dict[str, str]:
    """The Swift name of each condition's code, by its raw value."""
    source = "".join(path.read_text() for path in Path(PROJECT, "Sources").rglob("*.swift"))
    found = re.findall(r'static let (\w+) = Self\(\s*"(\w+)",\s*\.(?:outage|risk|advice),', source)
    return {raw: name for name, raw in found}


CODES = declared_codes()
WITH_ROW = {row.code for row in FAULTS.values()} | {row.advice for row in WORKING.values() if row.advice}
UNIT_TESTS = (
    "Daemon/BrambleDaemonTests/Conditions",
    "Features/AppDataTests",
    "Features/BackupRestoreTests",
    "Features/DNSSimulationTests",
    "Features/HomeLinkingTests",
    "Features/MDNSTests",
    "Features/SiteCertificatesTests",
)


def expected_cases(source: str) -> set[str]:
    """The enum cases in the expectations and the arguments of Swift tests."""
    statements = re.findall(r"^( *)((?:#expect|@Test)\(.*(?:\n\1 .*)*)", source, re.MULTILINE)
    return {name for _, text in statements for name in re.findall(r"(?:Code|(?<![\w)\]?\\]))\.(\w+)", text)}


def test_each_code_has_a_row_or_a_unit_test():
    files = [path for folder in UNIT_TESTS for path in Path(PROJECT, "Tests", folder).rglob("*.swift")]
    expected = {name for path in files for name in expected_cases(path.read_text())}
    # Only a machine with systemd can run an image or a database.
    system_tests = "".join(path.read_text() for path in Path(PROJECT, "Tests/System").glob("test_*.py"))
    on_machines = re.findall(r'wait_for_condition\("(\w+)"', system_tests)
    tested = {*WITH_ROW, *on_machines}
    assert [code for code, name in CODES.items() if code not in tested and name not in expected] == []


def test_a_mention_is_no_unit_test():
    assert expected_cases("  let a = make(.b)\n  #expect(\n    a.code == .c)\n  // .d") == {"c"}


def test_each_row_has_a_code_of_the_catalog():
    assert WITH_ROW <= CODES.keys()


def test_each_row_is_in_a_table():
    source = "".join(path.read_text() for path in Path(__file__).parent.glob("*.py"))
    assert len(re.findall(r"^@Fault\(", source, re.MULTILINE)) == len(FAULTS) >= 40
    assert len(re.findall(r"^@Working\(", source, re.MULTILINE)) == len(WORKING) >= 15


def test_each_code_of_the_manual_is_found():
    manual = Path(PROJECT, "docs/reference/troubleshooting.md").read_text()
    assert set(re.findall(r"(?m)^\| [^|]+ \| `(\w+)` \| (?:never|\d+ s|\d+ min) \|", manual)) == CODES.keys()
