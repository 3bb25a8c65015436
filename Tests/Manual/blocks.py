"""The manual's code blocks. Tests get them from here, so that they run what is printed."""

import hashlib
from typing import NamedTuple

from markdown_it import MarkdownIt
from pages import PROJECT


class Block(NamedTuple):
    """A fenced or indented code block. `page` is the file's name, such as keys.md."""

    page: str
    line: int
    language: str
    text: str

    @property
    def checksum(self) -> str:
        """Changes when the text does."""
        return hashlib.sha256(self.text.encode()).hexdigest()[:8]

    def __str__(self) -> str:
        return f"{self.page}:{self.line}"


def blocks_in(page: str, markdown: str) -> list[Block]:
    """The blocks of one page, including those in lists and quotes."""
    tokens = MarkdownIt("commonmark").enable("table").parse(markdown)
    return [
        Block(page, token.map[0] + 1, token.info.strip(), token.content)
        for token in tokens
        if token.type in ("fence", "code_block") and token.map
    ]


BLOCKS = [
    each
    for path in [PROJECT / "README.md", *sorted((PROJECT / "docs").rglob("*.md"))]
    for each in blocks_in(path.name, path.read_text(encoding="utf-8"))
]


def find(page: str, words: str, among: list[Block] = BLOCKS) -> Block:
    """The block of a page that consists of these words, or else the only one that contains them."""
    containing = [each for each in among if each.page == page and words in each.text]
    found = [each for each in containing if each.text.strip() == words] or containing
    if len({each.text for each in found}) != 1:
        raise LookupError(f"{page} has {len(found)} blocks with {words!r}, and must have one")
    return found[0]


def block(page: str, words: str) -> str:
    """The text of a block, for a test to run. Pass string literals: test_blocks.py reads them from the source."""
    return find(page, words).text
