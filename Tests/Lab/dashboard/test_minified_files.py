"""The dashboard serves its scripts and style sheets without comments and indentation. That must not change them."""

import json
import re
import subprocess
from pathlib import Path

import pytest
from harness.dashboard import PORT, WEB

CSS_TOKEN = re.compile(r"""/\*.*?\*/|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|(?:\\.|[^\s"'/\\])+|/""", re.DOTALL)
ADVICE = "keep each template literal, string and trailing comment on one line"


def different_scripts(pairs: dict[str, tuple[str, str]]) -> list[str]:
    script = Path(__file__).with_name("same_program.mjs")
    done = subprocess.run(["node", script], input=json.dumps(pairs), stdout=subprocess.PIPE, text=True, check=True)
    return json.loads(done.stdout)


def css_tokens(text: str) -> list[str]:
    return [token for token in CSS_TOKEN.findall(text) if not token.startswith("/*")]


@pytest.mark.short
def test_each_file_means_the_same_as_its_source(single):
    single.start()
    address = single.wait_formed().address

    def pairs(pattern):
        names = [str(path.relative_to(WEB)) for path in WEB.rglob(pattern)]
        served = {name: single.http(f"/{name}", address, port=PORT).body.decode() for name in names}
        return {name: ((WEB / name).read_text(encoding="utf-8"), text) for name, text in served.items()}

    scripts, styles = pairs("*.js"), pairs("*.css")
    assert "@param" in scripts["api.js"][0]
    assert "@param" not in scripts["api.js"][1]
    # The comparison has to find these.
    damaged = {
        "indented template": ("a = `b\n  c`;", "a = `b\nc`;"),
        "comment in a template": ("a = `${`b\n// c\n`}`;", "a = `${`b\n\n`}`;"),
        "lost line": ("// a\nb();", "b();"),
    }
    assert different_scripts(scripts | damaged) == list(damaged), ADVICE
    assert [name for name, (source, served) in styles.items() if css_tokens(source) != css_tokens(served)] == [], ADVICE
