"""Every code block in the manual is run by a test, or is listed with the reason why it isn't."""

import subprocess

import pytest
from block_uses import uses
from blocks import BLOCKS, Block, blocks_in, find
from not_run import NOT_RUN
from pages import PROJECT


def not_covered(blocks: list[Block], named: list[tuple[str, str]]) -> list[Block]:
    """The blocks that aren't named. Lab/settings/test_manual_toml.py takes all toml blocks."""
    covered = {(page, find(page, words, blocks).text) for page, words in named}
    return [each for each in blocks if each.language != "toml" and (each.page, each.text) not in covered]


@pytest.fixture(scope="module")
def used() -> list[tuple[str, str]]:
    folders = ("Dist", "Lab", "Manual", "System")
    files = [(folder, path) for folder in folders for path in (PROJECT / "Tests" / folder).rglob("test_*.py")]
    return [use for folder, path in files for use in uses(folder, path.read_text(encoding="utf-8"))]


def test_each_block_is_run_or_listed(used):
    missing = not_covered(BLOCKS, used + [(entry.page, entry.words) for entry in NOT_RUN])
    assert not missing, "No test runs these blocks. Tests/README.md says how to add one.\n" + "\n".join(
        f"{each} (checksum {each.checksum})\n{each.text}" for each in missing
    )


@pytest.mark.parametrize("entry", NOT_RUN, ids=lambda entry: entry.words)
def test_a_listed_block_is_unchanged_and_has_no_test(entry, used):
    listed = find(entry.page, entry.words)
    assert listed.checksum == entry.checksum, f"{listed} has changed: try it by hand, and update not_run.py"
    assert listed in not_covered(BLOCKS, used), f"a test runs {listed}: remove it from not_run.py"


@pytest.mark.parametrize("entry", [each for each in NOT_RUN if each.words.startswith("make ")], ids=lambda e: e.words)
def test_make_has_the_targets_of_a_long_build(entry):
    command = ["bash", "-ec", 'make() { command make --dry-run "$@"; }\n' + find(entry.page, entry.words).text]
    done = subprocess.run(command, cwd=PROJECT, capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == 0, done.stderr


@pytest.mark.parametrize(
    "markdown", ["```sh\nls\n```", "```bash\nls\n```", "```\nls\n```", "    ls\n", "1. Run:\n\n   ```sh\n   ls\n   ```"]
)
def test_a_new_block_is_noticed_however_it_is_written(markdown):
    blocks = blocks_in("new.md", f"```sh\nls -l\n```\n\nThen:\n\n{markdown}")
    assert [each.text for each in not_covered(blocks, [("new.md", "ls -l")])] == ["ls\n"]


def test_words_must_name_one_block():
    blocks = blocks_in("new.md", "```sh\nls -l\n```\n```sh\nls -a\n```")
    for words in ("ls", "pwd"):
        with pytest.raises(LookupError):
            find("new.md", words, blocks)


@pytest.mark.parametrize(
    "folder, before, name, counts",
    [
        ("Lab", "", "test_it", True),
        ("Lab", "", "unused", False),
        ("Lab", "def test_it(): helper()", "helper", True),
        ("Lab", "@pytest.mark.slow", "test_it", False),
        ("Lab", "@pytest.mark.skip(reason='later')", "test_it", False),
        ("System", "", "test_it", False),
        ("System", "pytestmark = pytest.mark.short", "test_it", True),
        ("System", "pytestmark = pytest.mark.card\n@pytest.mark.short", "test_it", False),
    ],
)
def test_only_tests_that_make_test_runs_count(folder, before, name, counts):
    source = f"from blocks import block\n{before}\ndef {name}(): run(block('new.md', 'ls'))"
    assert list(uses(folder, source)) == ([("new.md", "ls")] if counts else [])
