"""Sends each request of Tests/permissions.txt to a real daemon, as each caller.

The daemons have no root helpers, so they can't restart or update a machine, and they see only the lab's Internet.
"""

import contextlib
import http.client
import json
import os
import re
import socket
import subprocess
import tempfile
from functools import partial
from pathlib import Path

from dashboard.permissions import ALLOWED, REFUSED, Row, command_of, declared_actions, differences, table
from harness.api_client import TIMEOUT, call, connect, result
from harness.dashboard import PASSWORD, PORT, READ_ONLY_PASSWORD, set_password
from harness.dashboard_access import scoped_token, sign_in
from harness.dashboard_uploads import zipped
from harness.internet import Internet
from harness.internet_homes import BaseHome
from node import PROJECT, Node, toml

CONTROL, WITH_SSH_KEY = "control socket", "control socket, with an SSH key"
# The IDs that stand for the user and the group bramble, and for another member.
BRAMBLE, MEMBER = 65534, 65533
RIGHTS = "+net_admin,+net_raw,+net_bind_service,+sys_nice,+ipc_lock"
AS_DAEMON = ("setpriv", f"--reuid={BRAMBLE}", f"--regid={BRAMBLE}", "--clear-groups", f"--inh-caps={RIGHTS}",
             f"--ambient-caps={RIGHTS}")
REFUSAL = "Use sudo|only follows|Only nodes send"
PASSWORDS = {"read-pw": READ_ONLY_PASSWORD, "admin-pw": PASSWORD}
PARAMETERS = {"{app}": "book", "{digest}": "0" * 64}
JSON = {"Content-Type": "application/json"}
# Nothing listens at the lab's client, so calls to it fail at once.
NOWHERE = "10.77.0.200"
SECTIONS = f"""
[dns]
provider = "cloudflare"
server = "https://{NOWHERE}"
secret = "secret"
names = ["blog.test"]
[[source]]
name = "blog"
repository = "https://{NOWHERE}/blog.git"
site = "source.test"
"""


def start_home(internet: Internet, name: str, sections: str = "") -> BaseHome:
    """A home with one node, whose daemon runs as an ordinary user, as under systemd."""
    home = internet.add_home(name)
    node = home.nodes[0]
    node.configuration["internet"] = {"address": home.public_address}
    node.write_configuration(toml(node.configuration) + sections)
    os.chmod(home.directory, 0o711)
    os.chown(node.directory, BRAMBLE, BRAMBLE)
    node.start(through=AS_DAEMON, write=False)
    home.wait_formed()
    return home


def connect_as(user: int, path: str) -> socket.socket:
    """Opens a connection with a user's peer credentials, which are those of the process that connects."""
    wire = socket.socket(socket.AF_UNIX)
    script = f"import _socket; _socket.socket(fileno=0).connect({path!r})"
    subprocess.run(["/usr/bin/python3", "-ISc", script], stdin=wire.fileno(), user=user, group=BRAMBLE, check=True)
    wire.settimeout(TIMEOUT)
    return wire


def ask(wire: socket.socket, line: str) -> dict:
    """The reply to a line on the control socket."""
    wire.sendall(line.encode() + b"\n")
    with wire.makefile("rb") as replies:
        return json.loads(replies.readline())


def config(wire: socket.socket, **request: str) -> dict:
    """The reply to a request about the settings, which must succeed."""
    reply = ask(wire, json.dumps({"command": "config", "config": request}))
    assert reply["ok"], (request, reply)
    return reply


def judge(row: Row, reply: str) -> tuple[str, str]:
    """An unexpected error is neither cell, so that a refusal in new words doesn't pass as allowed."""
    if re.search(REFUSAL, reply):
        return REFUSED, reply
    return ALLOWED if row.pattern and re.search(row.pattern, reply) else "?", reply


def try_control(wire: socket.socket, root: socket.socket, row: Row) -> tuple[str, str]:
    """Undoes a change of the settings, because a request that changes nothing is never refused."""
    reply = ask(wire, row.request)
    command, change = command_of(row.request), reply.get("change", {}).get("id")
    if change and command != "config diff":
        config(root, action="undo", change=change)
    elif reply["ok"] and command == "config set":
        return "?", "it has changed nothing"
    return (ALLOWED, "ok") if reply["ok"] else judge(row, reply["error"])


def try_publish(node: Node, user: int, row: Row) -> tuple[str, str]:
    """Sends a line to the publish socket, with a new site."""
    with connect_as(user, node.socket_path + ".publish") as wire, tempfile.TemporaryFile() as file:
        file.write(zipped({"index.html": os.urandom(8).hex().encode()}))
        file.seek(0)
        socket.send_fds(wire, [row.request.encode() + b"\n"], [file.fileno()])
        with wire.makefile("rb") as replies:
            return judge(row, replies.read().decode(errors="replace"))


def try_http(node: Node, port: int, tokens: dict[str, str], caller: str, row: Row) -> tuple[str, str]:
    """Sends a body that no route accepts, so that most allowed requests end with 400 or 404."""
    method, path = re.sub("{.*?}", lambda name: PARAMETERS.get(name[0], "none.test"), row.request).split()
    headers = {"Authorization": f"Bearer {tokens[caller]}"} if caller in tokens else {}
    with contextlib.closing(http.client.HTTPConnection(node.address, port)) as connection:
        connection.sock = connect(node.lab, node.address, port)
        connection.request(method, path, None if method == "GET" else b"?", headers | JSON)
        with connection.getresponse() as response:
            status = response.status
            reply = f"{status} {response.read().decode() if status >= 400 else ''}"
    if row.request == "DELETE /api/session" and caller in PASSWORDS:
        tokens[caller] = sign_in(node, PASSWORDS[caller])
    if status in (401, 403):
        code = "forbidden" if caller in tokens else "unauthorized"
        return REFUSED if port != PORT or f'"{code}"' in reply else "?", reply
    is_unrouted = status == 404 and (port != PORT or "no such route" in reply)
    return "?" if is_unrouted or status in (405, 429, 500) or "not_ready" in reply else ALLOWED, reply


def test_the_record_has_every_action():
    recorded = {command_of(row.request) for row in table(CONTROL) + table(WITH_SSH_KEY)}
    assert {"config set", "pair open", "home list"} <= declared_actions() <= recorded


def test_the_record_has_every_path_of_the_site_port_that_the_manual_lists():
    manual = "".join(page.read_text(encoding="utf-8") for page in Path(PROJECT, "docs/reference").glob("*.md"))
    listed = {path.replace("NAME", "{app}") for path in re.findall(r"(?m)^\| `(/\.bramble/[^`?]*)", manual)}
    assert listed and listed <= {row.request.split()[1] for row in table("site port")}


def test_each_user_of_the_sockets_has_the_recorded_rights(internet):
    home, follower = start_home(internet, "home", SECTIONS), start_home(internet, "parents")
    here, there = home.nodes[0], follower.nodes[0]
    for scope in ("sites", "admin"):
        scoped_token(here, scope)
    home.bramble("publish", here.site_path, "--site", "blog.test", "--force")
    internet.link(home, follower, "--follow-only", "--share-credentials")
    for words, text in (("token list", "sites"), ("config show", "blog.git"), ("releases --site blog.test", "linked")):
        internet.wait_until(lambda words=words, text=text: text in there.run(*words.split()).stdout, f"{text} arrives")
    requests = [json.loads(row.request).get("config", {}) for row in table(CONTROL)]
    add_key = next(each for each in requests if each.get("action") == "add_ssh_keys")
    # The follower is first, because the others remove what it has received. Root is last, because an SSH key
    # that it has added still counts after the undo.
    callers = {"in-follower": (there, 0), "group": (here, MEMBER), "daemon": (here, BRAMBLE), "root": (here, 0)}
    found = []
    for caller, (node, user) in callers.items():
        with connect_as(user, node.socket_path) as wire, connect_as(0, node.socket_path) as root:
            found += differences(CONTROL, caller, partial(try_control, wire, root))
        found += differences("publish socket", caller, partial(try_publish, node, user))
    for caller, (node, user) in callers.items():
        with connect_as(user, node.socket_path) as wire, connect_as(0, node.socket_path) as root:
            config(root, **add_key)
            found += differences(WITH_SSH_KEY, caller, partial(try_control, wire, root))
    assert not found, "\n".join(found)
    with connect_as(0, here.socket_path) as root:
        settings = config(root, action="table")["settingsTable"]["settings"]
    recorded = {each["path"].split(".")[0] for each in requests if each.get("action") == "set"}
    assert recorded == {each["path"].split(".")[0] for each in settings if not each["per_node"]}


def test_each_password_and_token_has_the_recorded_rights(internet):
    home = start_home(internet, "home", '[[app]]\nname = "book"\npath = "/book"\nport = 8000\n')
    node, rows = home.nodes[0], table("dashboard port")
    set_password(node)
    set_password(node, READ_ONLY_PASSWORD, "--read-only")
    callers = list(rows[0].cells)
    tokens = {caller: sign_in(node, password) for caller, password in PASSWORDS.items()}
    tokens |= {scope: scoped_token(node, scope) for scope in callers if scope not in ("anonymous", *PASSWORDS)}
    home.wait_until(lambda: home.http("/.bramble/authority").status == 200, "the cluster has made its CA")
    paths = result(call(home, "GET", "/api/openapi.json"))["paths"]
    routes = {f"{method.upper()} {path}" for path in paths for method in paths[path]}
    recorded = {row.request for row in rows if "?" not in row.request}
    found = [f"{route} is only in the {'API' if route in routes else 'record'}" for route in sorted(routes ^ recorded)]
    for name, port in (("site port", 80), ("dashboard port", PORT)):
        # The admins are the last columns, because they remove the read-only password.
        for caller in callers:
            found += differences(name, caller, partial(try_http, node, port, tokens, caller))
    assert not found, "\n".join(found)
