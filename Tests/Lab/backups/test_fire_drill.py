"""A cluster with everything is backed up and destroyed, and blank nodes become the same."""

import base64
import contextlib
import os
import shlex
import sys
from pathlib import Path

from backups.restoring import back_up, command, fill_state, flash, page, publish, state, storage, wait_serving, waiting
from harness.alert_services import inline_table, stand_ins
from harness.clock import WITH_THE_TIME
from harness.cluster_settings import PLUM, config, get, values, warnings
from harness.commands import shell
from harness.dashboard import PASSWORD, READ_ONLY_PASSWORD, set_password
from harness.dashboard_access import role, scoped_token, sign_in
from harness.issuer import DIRECTORY, Issuer
from harness.programs import PROGRAM
from harness.public_names import orders
from harness.published_programs import RUN, System
from harness.releases import write
from lab import FLOATING, Lab, new_key
from node import PROJECT, Node
from terminal import Terminal

sys.path.insert(0, os.path.join(PROJECT, "Tests", "Manual"))
from blocks import block  # noqa: E402

NAME, BLOG = "www.example.org", "blog.example.org"
SSH_KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl ann@laptop"
SITE = {
    "index.html": "current",
    "big.css": "p { color: red }\n" * 500,
    "private/index.html": "for ann",
    "papers/ä b.txt": "odd",
    "_redirects": "/old /papers/ 301\n",
    "_headers": "/big.css\n  X-Test: yes\n",
}


def fill(node: Node, services, issuer: Issuer) -> dict:
    """Gives the cluster one of everything. Returns the secrets that a visitor needs."""
    for text in ("first", "removed"):
        number = publish(node, {"index.html": text})["number"]
    publish(node, SITE)
    command(node, "releases", "remove", str(number))
    draft = publish(node, {"index.html": "draft"}, "--draft")["draft"].rsplit("/", 1)[1]
    for text in ("old blog", "blog"):
        publish(node, {"index.html": text}, "--site", BLOG)
    settings = {
        'protect."/private".users.ann': PLUM,
        "site.listings": "true",
        "http.idle_timeout": "31s",
        "floating.mdns": "garden",
        "app.guestbook": '{ path = "/guestbook", port = 8000, check = "/up", env = { WORD = "hush" } }',
        "alert.phone": inline_table(services.fields("json")),
        "backup.daily": "3",
        "dns.ttl": "2min",
        "https.issuer": DIRECTORY,
        "https.names": f'["{NAME}"]',
    }
    for path, value in settings.items():
        config(node, "set", path, value)
    program = f"{node.directory}/program"
    write(f"{program}/app.py", Path(PROGRAM).read_text(encoding="utf-8"))
    for version in ("one", "two"):
        write(f"{program}/run", RUN.format(name=version))
        os.chmod(f"{program}/run", 0o755)
        command(node, "app", "publish", "guestbook", program)
    write(f"{node.directory}/ann.pub", SSH_KEY + "\n")
    command(node, "ssh-key", "add", "ann.pub")
    set_password(node)
    set_password(node, READ_ONLY_PASSWORD, "--read-only")
    tokens = [scoped_token(node, scope) for scope in ("admin", "read", "sites", f"site:{BLOG}")]
    tokens.append(command(node, "token", "new", "--name", "revoked", "--scope", "admin")["token"])
    command(node, "token", "revoke", "revoked")
    node.lab.wait_until(lambda: issuer.certificate(node.address, NAME), "there is a certificate", timeout=200)
    return {"draft": draft, "tokens": tokens}


def visitors_see(node: Node, secrets: dict) -> dict:
    """The answers of a node, without what names the node or the time."""
    ann = {"Authorization": "Basic " + base64.b64encode(b"ann:plum").decode()}
    paths = [
        "/",
        "/private/",
        "/papers/",
        "/papers/%C3%A4%20b.txt",
        "/old",
        "/_headers",
        "/nothing",
        "/.bramble/authority",
    ]
    asked = [(path, {}) for path in paths] + [
        ("/private/", ann),
        ("/big.css", {"Accept-Encoding": "br"}),
        ("/", {"Host": BLOG}),
        ("/", {"Cookie": f"bramble-draft={secrets['draft']}"}),
    ]
    seen: dict = {}
    for path, headers in asked:
        answer = node.lab.http(path, node.address, headers=headers)
        kept = {name: value for name, value in answer.headers.items() if name not in ("date", "x-served-by")}
        seen[f"{path} {headers}"] = (answer.status, kept, answer.body.replace(f"node {node.name}".encode(), b""))
    app = node.lab.http("/guestbook/", node.address)
    seen["app"] = (app.status, b'"two"' in app.body)
    showing = (
        f"openssl s_client -connect {node.address}:443 -servername {NAME} </dev/null | openssl x509 -noout -serial"
    )
    seen["certificate"] = shell(node.lab, showing).stdout
    return seen


def commands_see(node: Node, secrets: dict) -> dict:
    """What the commands and the API of a node say, without how many nodes have a release."""

    def releases(*words: str) -> list:
        fields = ("number", "release", "time", "files", "bytes", "origin", "draft", "current")
        return [{field: entry.get(field) for field in fields} for entry in command(node, *words)]

    return {
        "releases": releases("releases"),
        "blog": releases("releases", "--site", BLOG),
        "programs": releases("app", "releases", "guestbook"),
        "sites": [site["name"] for site in node.status().report["site"]["hosts"]],
        "settings": values(node),
        "env": Path(node.data_path, "apps/guestbook.env").read_text(encoding="utf-8").count("hush"),
        "tokens": command(node, "token", "list"),
        "ssh keys": command(node, "ssh-key", "list"),
        "recovery key": command(node, "backup", "key"),
        "token roles": [role(node, token) for token in secrets["tokens"]],
        "password roles": [role(node, sign_in(node, password)) for password in (PASSWORD, READ_ONLY_PASSWORD)],
    }


def as_typed(node: Node, text: str) -> list[str]:
    """A command line that runs a block of the manual on a node."""
    return [
        "bash",
        "-ec",
        f'sudo() {{ shift; {shlex.join(node.command())} "$@" --config {node.config_path}; }}\n{text}',
    ]


def test_blank_nodes_become_what_the_destroyed_cluster_was():
    with Lab(4) as lab, storage(lab) as helpers, stand_ins(lab.client) as services, contextlib.ExitStack() as stack:
        issuer = Issuer(lab)
        issuer.lead(NAME, FLOATING)
        n1, n2, n3, n4 = lab.nodes
        systems: dict[Node, System] = {}
        stack.callback(lambda: [system.close() for system in systems.values()])

        def start(node: Node) -> None:
            systems[node] = System(node)
            environment = {"SSL_CERT_FILE": issuer.trusted, "BRAMBLE_STARTED_APPS": systems[node].started}
            node.start(through=WITH_THE_TIME, environment=environment | helpers[node].environment)

        for node in (n1, n2, n3):
            start(node)
            fill_state(helpers[node].state_of("guestbook"), f"entries of {node.name}")
        lab.wait_formed(n1, n2, n3)
        secrets = fill(n1, services, issuer)
        arguments = back_up(n1)
        command(n1, "backup", "key", "--saved")
        assert back_up(n2) == arguments
        visitors, commands = visitors_see(n1, secrets), commands_see(n1, secrets)
        assert visitors["app"] == (200, True) and commands["token roles"] == ["admin", "read", 403, 403, 401]
        states = {node: state(helpers[node].state_of("guestbook")) for node in (n1, n2, n3)}

        key = new_key()
        for node in lab.nodes:
            node.kill()
        while systems:
            systems.popitem()[1].close()
        for node in lab.nodes:
            flash(node, key)
        order_count, message_count = orders(issuer), len(services.requests)
        start(n2)
        wait_serving(n2)
        fingerprint = n2.status().report["cluster"]["key_fingerprint"]
        text = block("restore-a-backup.md", "sudo bramble restore backup.tar.age --key-file recovery.key")
        with Terminal(as_typed(n2, text), directory=lab.directory) as terminal:
            lab.wait_until(lambda: terminal.read() or "Restore it?" in terminal.output, "it asks")
            assert page(n2) != b"current" and not command(n2, "token", "list")
            terminal.type("y\n")
            assert terminal.wait() == 0, terminal.end()
        assert page(n2) == b"current"
        assert [entry["from"] for entry in waiting(n2)["app_state"]] == ["n1", "n3"]

        # What waits outlasts a restart, and the others get everything although they come later.
        n2.stop()
        systems.pop(n2).close()
        for node in (n2, n3, n4):
            start(node)
        for node, old in ((n2, n2), (n3, n3), (n4, n1)):
            folder = helpers[node].state_of("guestbook")
            lab.wait_until(lambda: state(folder) == states[old], f"{node.name} has the state of {old.name}")  # noqa: B023
        lab.wait_until(lambda: waiting(n4).get("app_state") == [], "no state waits")
        expected = {"the floating address", "DNS", "alerts", "nightly backups", "orders of certificates"}
        assert set(waiting(n4)["waiting"]) == expected and "bramble restore confirm" in warnings(n4)
        assert not lab.holders() and get(n4, "floating.mdns") == "bramble"
        assert len(services.requests) == message_count

        with Terminal(
            as_typed(n4, block("restore-a-backup.md", "sudo bramble restore confirm")), directory=lab.directory
        ) as terminal:
            assert terminal.wait() == 0, terminal.end()
        lab.wait_formed(n2, n3, n4)
        for node in (n2, n3, n4):
            with contextlib.suppress(AssertionError):
                lab.wait_until(lambda node=node: visitors_see(node, secrets) == visitors, "visitors see the same")
            assert visitors_see(node, secrets) == visitors
            assert commands_see(node, secrets) == commands
            assert not waiting(node) and node.status().report["cluster"]["key_fingerprint"] == fingerprint
        assert orders(issuer) == order_count

        # The older releases have their files, and the numbers go on.
        command(n3, "rollback")
        command(n4, "rollback", "--site", BLOG)
        assert (page(n3), page(n4, host=BLOG)) == (b"first", b"old blog")
        assert command(n2, "releases")[0]["number"] == commands["releases"][0]["number"] + 1
        assert Path(arguments[2]).read_text(encoding="ascii").strip() not in "".join(node.log() for node in lab.nodes)
