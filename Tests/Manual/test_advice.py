"""The dashboard names buttons where the daemon's messages name commands."""

import json
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest
from pages import PROJECT

WEB = PROJECT / "Sources/Admin/CDashboardPages/web"
FEATURES = sorted(PROJECT.glob("Sources/Features/*/web"))
FIX = PROJECT / "Sources/Admin/Alerting/Conditions/Fix.swift"
# Their messages are printed by commands, and never pass through the daemon.
COMMAND_TARGETS = {"bramble", "OperatorTools", "Commands"}
COMMAND = re.compile(r"`(?:sudo )?bramble ([^`\n]+)`")


def evaluate(expression: str, argument: object = None) -> object:
    """Evaluates JavaScript with `argument`, and the exports of advice-rules.js as `advice`. Features' rules apply."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "package.json").write_text('{"type": "module"}', encoding="utf-8")
        for name in ("advice-rules.js", "extensions.js"):
            shutil.copy(WEB / name, folder)
        added = [shutil.copy(path, f"{folder}/feature-{web.parent.name}.js")
                 for web in FEATURES for path in web.glob("advice-rules.js")]
        script = f"""import * as advice from "{folder}/advice-rules.js"; import fs from "node:fs";
            import {{ register }} from "{folder}/extensions.js";
            for (const path of {json.dumps(added)}) register({{ order: 0, advice: (await import(path)).advice }});
            const argument = JSON.parse(fs.readFileSync(0, "utf8")); console.log(JSON.stringify({expression}));"""
        done = subprocess.run(["node", "--input-type=module", "--eval", script], input=json.dumps(argument),
                              capture_output=True, text=True, check=True)
    return json.loads(done.stdout)


def commands_in_messages() -> dict[str, str]:
    """Each command that a string in the daemon's sources names, with one file that has it."""
    found = {}
    for path in (PROJECT / "Sources").rglob("*.swift"):
        if COMMAND_TARGETS.intersection(path.relative_to(PROJECT).parts):
            continue
        code = re.sub(r"^\s*//.*$", "", path.read_text(encoding="utf-8"), flags=re.MULTILINE)
        code = re.sub(r'"\s*\+\s*"', "", code).replace("\\n", " ")
        for command in COMMAND.findall(code):
            found[command.split("\\(")[0].strip()] = path.name
    return found


def test_each_command_in_a_message_has_a_rule():
    commands = commands_in_messages()
    assert {"status", "token revoke", "resume"} <= commands.keys()
    missing = evaluate("argument.filter(command => !advice.findRule(command))", [name for name in commands if name])
    assert not {command: commands[command] for command in missing}, "add rules to advice-rules.js"


def test_each_button_that_advice_names_exists():
    features = [path for web in FEATURES for path in web.glob("*.js") if path.name != "advice-rules.js"]
    pages = [path.read_text(encoding="utf-8") for path in [*WEB.glob("*/**/*.js"), *features, FIX]]
    for control in evaluate("advice.allRules().flatMap(rule => rule[2] ?? [])"):
        assert any(f'"{control}"' in page for page in pages), control


def test_each_rule_names_a_known_place():
    assert evaluate("advice.allRules().filter(([, place]) => place && !advice.allPlaces()[place])") == []


def cases_of(enum: str) -> set[str]:
    """The raw values of an enum in Fix.swift."""
    body = FIX.read_text(encoding="utf-8").split(f"enum {enum}:")[1].split("}")[0]
    return {case.split(" = ")[-1].strip('"`') for line in re.findall(r"case (.*)", body) for case in line.split(", ")}


def test_the_dashboard_knows_each_page_and_action_of_a_fix():
    source = "".join(path.read_text(encoding="utf-8") for path in (PROJECT / "Sources").rglob("*.swift"))
    declarations = "".join(re.findall(r"(?ms)^(?:extension Fix\.Page|    public struct Page: Ext).*?^}", source))
    assert {"nodes", "alerts", "mirrors"} <= set(re.findall(r'Self\(\s*"(\w+)"', declarations)) <= \
        set(evaluate("Object.keys(advice.allPlaces())"))
    handled = re.findall(r'case "(\w+)":', (WEB / "conditions/fix.js").read_text(encoding="utf-8"))
    for index in (path for web in FEATURES for path in web.glob("index.js")):
        handled += re.findall(r"(\w+):", "".join(re.findall(r"fixes: \{(.*)\}", index.read_text(encoding="utf-8"))))
    assert cases_of("Action") == {"open", *handled}


@pytest.mark.parametrize(("message", "shown"), [
    ("n2 stays out of service until you run `bramble resume n2`.",
     "n2 stays out of service until you use [“Resume” on the Nodes page](#/nodes)."),
    ("until you run `bramble resume --app shop`", "until you use [“Resume” on the Apps page](#/apps)"),
    ("Nothing was changed. `bramble config history` lists it.",
     "Nothing was changed. [The History page](#/settings/history) lists it."),
    ("Run `sudo bramble config edit` on this node.", "Open [the TOML editor](#/settings/toml)."),
    ("To get one, run `bramble config set https.names NAME`.",
     "To get one, change [the setting https.names](#/settings/general?search=https.names)."),
    ("To see why, run `journalctl -u bramble` there", "To see why, open [the Logs page](#/events?tab=logs)"),
    ("Run `bramble status` there to see why.", "Open the Overview of the dashboard there to see why."),
    ("If you meant it, run `bramble config confirm` on this node.",
     "If you meant it, use [“Confirm” on the Overview](#/)."),
    ("run `bramble pair join 0123` there", "use “Join another cluster” on the Nodes page of the dashboard there"),
    ("`bramble source log blog` shows the output.",
     "[“Build log” on the source's card](#/sites/sources/blog) shows the output."),
    ("run `bramble source trust git@host:a`", "use [“Trust the new host key” on the source's card](#/sites/sources)"),
    ("run `bramble mirror sync spare`", "use [“Sync now” on the mirror's card](#/sites/mirrors/spare)"),
    ("Or run `sudo bramble key show` there.", "Or run <sudo bramble key show> there."),
    ("a mistake in `bramble.toml`, and a lone ` sign", "a mistake in <bramble.toml>, and a lone ` sign"),
])
def test_advice_reads_naturally(message, shown):
    render = "part.href ? `[${part.text}](${part.href})` : part.isCode ? `<${part.text}>` : part.text"
    assert evaluate(f"advice.findAdvice(argument).map(part => {render}).join('')", message) == shown
