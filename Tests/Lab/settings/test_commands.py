"""`bramble config` and `bramble password --protect`: on any node, for all nodes, and without showing a secret."""

import json
import os
import stat
import tomllib

import pytest
from harness.cluster_settings import (
    PEAR,
    PLUM,
    cluster,
    config,
    get,
    history,
    listing,
    protection,
    refusal,
    run,
    status_at,
    statuses,
    values,
    wait_private,
)
from harness.hooks import write_hook
from harness.releases import write
from harness.sharing import wait_shared

# They share one cluster.
pytestmark = pytest.mark.xdist_group("settings commands")

URL = "postgres://ann:hunter2hunter2@db/shop"
HMAC = "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W"
SECRETS = ("hunter2", HMAC[:20], PLUM[7:30], PEAR[7:30])


@pytest.fixture(scope="module")
def running():
    with cluster() as lab:
        yield lab


@pytest.fixture
def lab(running):
    """Three nodes that answer together, with nothing set but what their files have."""
    for node in running.nodes:
        if not node.running:
            node.start()
    wait_shared(running)
    config(running.nodes[0], "apply", running.nodes[0].config_path)
    return running


def as_json(node, *words: str):
    done = run(node, "config", *words, "--json")
    assert done.returncode == 0, done.stdout + done.stderr
    return json.loads(done.stdout)


def editor(node, script: str) -> dict[str, str]:
    """The environment for an editor that runs this script. The file is "$1"."""
    path = write_hook(node, "editor", f"#!/bin/sh\n{script}\n")
    return {"EDITOR": path, "VISUAL": path, "TMPDIR": node.directory}


def test_a_command_returns_when_its_change_is_in_force_on_all_nodes(lab):
    first, second, third = lab.nodes
    assert config(first, "get", "site.listings") == "false"
    config(first, "set", "site.listings", "true")
    assert all(listing(lab))
    assert config(second, "get", "site.listings") == "true"
    assert as_json(second, "get", "site.listings")["value"] is True

    shown = run(third, "config", "show").stdout
    assert tomllib.loads(shown)["site"]["listings"] is True
    assert f"listings = true  # command on {first.name}" in shown
    rows = {row["path"]: row for row in as_json(third, "show")["settings"]}
    assert rows["site.listings"]["value"] == "true" and first.name in rows["site.listings"]["origin"]

    change = as_json(second, "unset", "site.listings")
    assert not any(listing(lab))
    assert change["differences"] == [{"path": "site.listings", "before": "true", "after": "false"}]
    assert change["nodes"]["applied"] == ["n1", "n2", "n3"]
    assert history(third)[0]["id"] == change["id"] and history(third)[0]["node"] == second.name
    assert change["differences"][0] in as_json(third, "history")[0]["differences"]
    assert "site.listings" in config(third, "history") and "site.listings" in config(first, "diff")
    assert as_json(first, "diff", change["id"])["differences"] == change["differences"]

    config(third, "undo")
    assert all(listing(lab))
    config(third, "set", "http.idle_timeout", "31s")
    as_json(first, "undo", history(first)[1]["id"])
    assert not any(listing(lab)) and get(second, "http.idle_timeout") == "31s"


def test_a_mistake_changes_nothing_and_is_explained(lab):
    node = lab.nodes[0]
    before = history(node)
    assert "listings" in refusal(node, "set", "site.lisings", "true")
    assert "65535" in refusal(node, "set", "http.port", "70000")
    assert "bramble.toml" in refusal(node, "set", "hooks.on_leader", '["/bin/true"]')
    assert "app.nothing" in refusal(node, "unset", "app.nothing")
    assert "99999" in refusal(node, "undo", "99999")
    assert "Nothing" in config(node, "confirm")
    assert run(node, "config", "set", "http.port", "x", "--json").returncode == 1
    assert history(node) == before


def test_apply_makes_the_settings_those_of_a_file(lab):
    first, second, _ = lab.nodes
    config(first, "set", "http.idle_timeout", "31s")
    path = f"{lab.directory}/wanted.toml"
    shown = run(first, "config", "show").stdout
    write(path, shown)
    assert as_json(second, "apply", path)["differences"] == []

    write(path, shown.replace('idle_timeout = "31s"', "") + protection())
    before = values(first)
    planned = as_json(second, "apply", path, "--dry-run")["differences"]
    assert {"http.idle_timeout", 'protect."/private"'} <= {difference["path"] for difference in planned}
    assert values(first) == values(second) == before and statuses(lab) == {200}
    assert as_json(second, "apply", path)["differences"] == planned
    assert statuses(lab) == {401} and "http.idle_timeout" not in values(first)

    write(path, "[http]\n\nport = 0\n")
    assert "wanted.toml:3" in refusal(second, "apply", path)
    assert statuses(lab) == {401}


def test_edit_checks_before_it_saves(lab):
    node = lab.nodes[1]
    app = r'\n[[app]]\nname = "shop"\npath = "/shop"\nport = 8000\n'
    config(node, "edit", **editor(node, f"""printf '{app}' >>"$1" """))
    assert [get(each, "app.shop.port") for each in lab.nodes] == [8000] * 3
    before = history(node)
    assert "port" in refusal(node, "edit", **editor(node, """sed -i 's/8000/0/' "$1" """))
    config(node, "edit", **editor(node, "true"))
    refusal(node, "edit", **editor(node, """sed -i 's/8000/8001/' "$1"; exit 1"""))
    assert history(node) == before


def test_one_user_and_one_app_are_changed_alone(lab):
    first, second, third = lab.nodes
    for node, name, password in ((first, "ann", "plum"), (second, "bob", "pear")):
        done = run(node, "password", name, "--protect", "/private", typed=f"{password}\n")
        assert done.returncode == 0 and "$2b$" not in done.stdout + done.stderr, done
        assert statuses(lab) == {401} and statuses(lab, login=f"{name}:{password}") == {200}
    assert statuses(lab, login="ann:plum") == {200}
    config(third, "unset", 'protect."/private".users.ann')
    assert statuses(lab, login="ann:plum") == {401} and statuses(lab, login="bob:pear") == {200}
    refusal(third, "unset", 'protect."/private".users.bob')
    config(third, "unset", 'protect."/private"')
    assert statuses(lab) == {200}

    config(first, "set", "app.shop", '{ path = "/shop", port = 8000 }')
    config(second, "set", "app.wiki", '{ path = "/wiki", port = 8001 }')
    config(third, "set", "app.shop.path", "/store")
    assert get(first, "app") == {"shop": {"path": "/store", "port": 8000}, "wiki": {"path": "/wiki", "port": 8001}}
    assert statuses(lab, "/shop/") == {404} and 404 not in statuses(lab, "/store/")


def test_secrets_are_shown_nowhere_and_are_kept_by_edit_and_apply(lab):
    first, second, third = lab.nodes
    path = f"{lab.directory}/wanted.toml"
    secrets = f'[https]\neab_key_id = "kid"\neab_hmac_key = "{HMAC}"\n'
    secrets += f'[[app]]\nname = "shop"\npath = "/shop"\nport = 8000\nenv = {{ DATABASE_URL = "{URL}" }}\n'
    with open(first.config_path, encoding="utf-8") as file:
        write(path, file.read() + secrets + protection())
    said = [config(first, "apply", path, "--dry-run"), config(first, "apply", path)]
    said.append(config(second, "set", 'protect."/private".users.ann', PEAR))

    said.append(config(third, "edit", **editor(third, """cat "$1"; sed -i 's/8000/8001/' "$1" """)))
    shown = run(second, "config", "show").stdout
    write(path, shown.replace("8001", "8002"))
    said += [shown, config(second, "apply", path)]
    # Only the port has changed, and the secrets are those that were set.
    for change in history(first)[:2]:
        assert [difference["path"] for difference in change["differences"]] == ["app.shop"]
    assert statuses(lab, login="ann:pear") == {200}
    assert as_json(first, "set", "app.shop.env.DATABASE_URL", URL)["differences"] == []
    assert as_json(first, "set", "https.eab_hmac_key", HMAC)["differences"] == []

    said.append(refusal(first, "set", 'protect."/private".users.ann', PLUM + "x"))
    said.append(refusal(first, "set", "https.eab_hmac_key", HMAC + "!"))
    said.append(refusal(first, "set", "app.shop", f'{{ port = 0, env = {{ A = "{URL}" }} }}'))
    said.append(refusal(first, "set", "app.shop.env", f'{{ A = "{URL}"'))
    write(path, secrets.replace('" }', " }"))
    said.append(refusal(first, "apply", path))
    for words in ("show", "show --all", "history", "diff", "get app.shop", "get protect", "get https.eab_hmac_key"):
        said += [config(third, *words.split()), json.dumps(as_json(third, *words.split()))]
    for words in ("status", "status --json", "check", "check --json"):
        done = run(third, *words.split())
        said.append(done.stdout + done.stderr)
    said += [lab.http(f"/.bramble/{page}").body.decode() for page in ("", "api/status", "metrics")]
    said += [node.log() for node in lab.nodes]
    assert not [text for text in said if any(secret in text for secret in (*SECRETS, lab.key))]
    for node in lab.nodes:
        assert stat.S_IMODE(os.stat(f"{node.data_path}/settings").st_mode) == 0o600


def test_a_command_names_the_node_that_is_off_which_gets_the_change_when_it_returns(lab):
    first, second, off = lab.nodes
    off.kill()
    lab.wait_until(lambda: all(node.status().members[off.name] == "dead" for node in (first, second)), "it is missed")
    assert run(off, "config", "set", "site.listings", "true").returncode == 2
    assert off.name in config(first, "set", "site.listings", "true")
    nodes = as_json(second, "set", 'protect."/private".users.ann', PLUM)["nodes"]
    assert (nodes["applied"], nodes["off"]) == ([first.name, second.name], [off.name])
    off.start()
    wait_private(off)
    assert status_at(off, "/papers/") == 200
