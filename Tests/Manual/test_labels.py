"""Start and Guides name the dashboard's labels in bold."""

import re

from pages import PROJECT

# Those of Raspberry Pi Imager and of a draft's pages.
ELSEWHERE = {"App Options", "Content Repository", "Use custom URL", "Show the live site"}
INTERPOLATED = {"Publish “dist”", "Up on 3 of 3"}


def test_each_bold_label_is_in_the_dashboard():
    scripts = [*PROJECT.glob("Sources/Admin/CDashboardPages/web/**/*.js"), *PROJECT.glob("Sources/Features/*/web/*.js")]
    code = "".join(path.read_text(encoding="utf-8") for path in scripts)
    pages = [*PROJECT.glob("docs/start/*.md"), *PROJECT.glob("docs/guides/*.md")]
    bold = {text for page in pages for text in re.findall(r"\*\*(.+?)\*\*", page.read_text(encoding="utf-8"))}
    # Emphasis ends with punctuation.
    labels = {text for text in bold if text[-1] not in ".,:"}
    missing = {text for text in labels if not re.search(rf"[\"`]{re.escape(text)}(?!\w)", code)}
    assert missing == ELSEWHERE | INTERPOLATED
