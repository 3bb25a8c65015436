"""The manual holds together: each link leads somewhere, each page can be found, and the README stays short."""

import html
import re
from pathlib import Path

import pytest
from pages import PROJECT, Page, tracked

FILES = tracked()
PAGES = [Page(path) for path in sorted(FILES) if path.suffix == ".md"]
README = PROJECT / "README.md"


def destination(page: Page, link: str) -> tuple[Path, str]:
    """The file that a link names, and the anchor in it."""
    path, _, anchor = link.partition("#")
    return (page.path.parent / path).resolve() if path else page.path, anchor


def is_outside(link: str) -> bool:
    return link.startswith(("https://", "http://"))


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.path.relative_to(PROJECT)))
def test_each_link_leads_somewhere(page: Page) -> None:
    for link in page.links():
        if is_outside(link):
            continue
        path, anchor = destination(page, link)
        assert path in FILES, f"{link}: no such file in a clone"
        assert not anchor or anchor in Page(path).anchors(), f"{link}: no such heading"


def test_each_page_can_be_found_from_the_readme() -> None:
    found, new = {README}, [README]
    while new:
        page = Page(new.pop())
        linked = {destination(page, link)[0] for link in page.links() if not is_outside(link)}
        new += [path for path in linked - found if path.suffix == ".md" and path.is_file()]
        found |= linked
    assert not [str(page.path) for page in PAGES if page.path not in found]


def test_the_readme_is_short() -> None:
    text = README.read_text(encoding="utf-8")
    assert len(text.splitlines()) <= 120 and len(text.split()) <= 1200


def test_the_first_page_has_the_manuals_commands() -> None:
    first = (PROJECT / "overlays/rootfs/usr/share/bramble/site/index.html").read_text(encoding="utf-8")
    shown = [html.unescape(text) + "\n" for text in re.findall("<pre><code>(.*?)</code></pre>", first, re.DOTALL)]
    assert shown == Page(PROJECT / "docs/guides/publish-a-site.md").commands("On Pis with")
