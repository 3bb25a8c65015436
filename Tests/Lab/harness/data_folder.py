"""Has the program in BRAMBLE fill a node's data folder, and keeps it as data_folders/NAME.tar.gz.

    PYTHONPATH=Tests/Lab python3 -m harness.data_folder NAME

Run it as root whenever a stored format changes. cluster/test_data_folders.py opens each of these with today's program.
The keys in them were made for this, and protect nothing.
"""

import json
import os
import sys
import tarfile

from harness.cluster_settings import PLUM
from harness.dashboard import PASSWORD, READ_ONLY_PASSWORD, set_password
from harness.dashboard_access import call, scoped_token, sign_in
from harness.issuer import ADDRESS, DIRECTORY, Issuer
from harness.public_names import start_one
from lab import FLOATING, Lab
from node import Node

FOLDER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "data_folders")
NAME, FAILING, HOST = "www.example.org", "old.example.org", "blog.example.org"
TWENTY_YEARS = 20 * 365 * 86400


def command(node: Node, *words: str) -> dict:
    """What a command prints with --json."""
    done = node.run_command(*words, "--json", "--config", node.config_path, timeout=200)
    return json.loads(done.stdout)


def publish(node: Node, text: str, *options: str) -> dict:
    """Publishes a site of one page."""
    site = f"{node.directory}/new"
    os.makedirs(site, exist_ok=True)
    with open(f"{site}/index.html", "w", encoding="utf-8") as file:
        file.write(text)
    return command(node, "publish", site, "--origin", "a test", *options)["outcome"]


def fill(lab: Lab) -> dict:
    """Releases, a draft, a host's site, tokens, certificates, settings and passwords. Returns what a test needs."""
    node, issuer = lab.nodes[0], Issuer(lab, lifetime=TWENTY_YEARS)
    issuer.lead(NAME, FLOATING)
    issuer.lead(FAILING, ADDRESS)
    # Before that command, one name that failed blocked the others.
    has_command = "certificate" in node.run_command("--help").stdout
    node.configuration["https"] = {"names": [NAME, FAILING] if has_command else [NAME], "issuer": DIRECTORY}
    start_one(node, issuer)
    serial = lab.wait_until(lambda: issuer.certificate(FLOATING, NAME), "there is a certificate", timeout=200)
    numbers = {text: publish(node, text)["number"] for text in ("first", "removed", "current")}
    command(node, "releases", "remove", str(numbers["removed"]))
    known = {
        "settings": {table: node.configuration[table] for table in ("cluster", "https")},
        "node": node.status().node_id,
        "serial": serial,
        "numbers": numbers,
        "draft": publish(node, "draft", "--draft")["draft"].rsplit("/", 1)[1],
        "token": command(node, "token", "new", "--name", "laptop")["token"],
        "authority": lab.http("/.bramble/authority").body.hex(),
    }
    publish(node, "blog", "--site", HOST)
    if "\n  config " in node.run_command("--help").stdout:
        command(node, "config", "set", 'protect."/private".users.ann', PLUM)
        command(node, "config", "set", "http.idle_timeout", "31s")
        known["change"] = command(node, "config", "set", "http.idle_timeout", "32s")["id"]
    if "--admin" in node.run_command("password", "--help").stdout:
        set_password(node)
        set_password(node, READ_ONLY_PASSWORD, "--read-only")
        call(node, "DELETE", "/api/session", sign_in(node))
        known["passwords"] = {"admin": PASSWORD, "read": READ_ONLY_PASSWORD}
        known["scoped"] = {scope: scoped_token(node, scope) for scope in ("admin", "read", f"site:{HOST}")}
    if "\n  dismiss " in node.run_command("--help").stdout:
        command(node, "config", "set", "site.fallback", "missing.html")
        dismiss = ("dismiss", "setting_unused", "--config", node.config_path)
        lab.wait_until(lambda: node.run_command(*dismiss).returncode == 0, "the advice is dismissed")
        known["dismissed"] = ["setting_unused"]
    node.stop()
    return known


def main(name: str) -> None:
    """Writes the archive."""
    with Lab(1) as lab:
        known = f"{lab.directory}/known.json"
        with open(known, "w", encoding="utf-8") as file:
            json.dump(fill(lab), file)
        os.makedirs(FOLDER, exist_ok=True)
        with tarfile.open(f"{FOLDER}/{name}.tar.gz", "w:gz") as archive:
            archive.add(lab.nodes[0].data_path, "data")
            archive.add(known, "known.json")


if __name__ == "__main__":
    main(sys.argv[1])
