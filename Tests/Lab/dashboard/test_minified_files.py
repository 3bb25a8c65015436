"""The dashboard bundles its scripts, and minifies them and its style sheets. That must not change them."""

import json
import re
import subprocess
from pathlib import Path

import pytest
from harness.dashboard import PORT, WEB, page_source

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

    def get(name):
        return single.http(f"/{name}", address, port=PORT).body.decode()

    scripts = {name: (page_source(name), bundle) for bundle in map(get, ("main.js", "upload/worker.js"))
               for name in re.findall(r'^"(.+)":async', bundle, re.MULTILINE)}
    sheets = [str(path.relative_to(WEB)) for path in WEB.rglob("*.css")]
    styles = {name: (page_source(name), get(name)) for name in sheets}
    assert "@param" in scripts["api.js"][0]
    assert "@param" not in scripts["api.js"][1]
    # The comparison has to find these.
    damaged = {
        "indented template": ("a = `b\n  c`;", "a = `b\nc`;"),
        "comment in a template": ("a = `${`b\n// c\n`}`;", "a = `${`b\n\n`}`;"),
        "lost export": ("export const a = 1;", "const a = 1;"),
    }
    for name, (source, code) in damaged.items():
        scripts[name] = (source, f'const $modules = {{"{name}": () => {{ {code} return {{}} }} }};')
    assert different_scripts(scripts) == list(damaged), ADVICE
    assert [name for name, (source, served) in styles.items() if css_tokens(source) != css_tokens(served)] == [], ADVICE
