"""The manual has four parts and a complete index, and its guides are short and begin in the dashboard."""

import re

import pytest
from pages import PROJECT, Page

DOCS = PROJECT / "docs"
INDEX = Page(DOCS / "README.md")
PAGES = [Page(path) for path in sorted(DOCS.rglob("*.md")) if path != INDEX.path]
TASKS = [page for page in PAGES if page.path.parent.name in ("start", "guides")]


def name(page):
    return str(page.path.relative_to(DOCS))


def test_each_page_is_in_one_of_four_parts_and_in_the_index():
    assert {page.path.parent.name for page in PAGES} == {"start", "guides", "reference", "internals"}
    assert not {name(page) for page in PAGES} - set(INDEX.links())


def test_file_names_are_unique_because_tests_and_messages_name_pages_by_them():
    assert len({page.path.name for page in PAGES}) == len(PAGES)


def test_start_and_guides_have_at_most_15000_words():
    assert sum(len(page.text.split()) for page in TASKS) <= 15_000


@pytest.mark.parametrize("page", TASKS, ids=name)
def test_a_guide_gets_to_the_dashboard_before_any_command(page):
    assert "dashboard" in re.split(r"```sh|`(?:sudo )?bramble ", page.text)[0]


def test_only_one_page_names_earlier_versions():
    earlier = re.compile(r"3ce8ddad|9aff1511|(earlier|older|old)\s+(version\s+of\s+)?Bramble|[Uu]pdate\s+all\s")
    for_users = [page for page in PAGES if page.path.parent.name != "internals"]
    assert [name(page) for page in for_users if earlier.search(page.text)] == ["reference/earlier-versions.md"]


def test_the_readmes_first_screen_has_both_commands():
    screen = (PROJECT / "README.md").read_text(encoding="utf-8").split("![")[0]
    assert "make run" in screen and "make test" in screen and len(screen.splitlines()) <= 24
