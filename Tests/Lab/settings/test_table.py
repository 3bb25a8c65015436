"""Every setting is changed on one node under 500 requests a second, takes effect, and lets no request fail.

A setting of the cluster is changed by a command and must show on all nodes. One of a node is changed by a reload.
"""

import json
import os
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

import pytest
from harness.clock import hours
from harness.cluster_settings import PLUM, cluster, config, get, no_request_fails, request, status_at, values
from harness.drawn_lights import drawn, shown
from harness.floating import VIRTUAL_MAC, neighbour
from harness.issuer import ADDRESS as CLIENT
from harness.issuer import DIRECTORY
from harness.services import who
from harness.sharing import answering, wait_shared
from lab import FLOATING, new_key
from namespace import ip
from node import PROJECT, NoAnswer
from settings import effects
from settings.effects import ACCOUNT, HOST, NAME, Effect, Stage, edit, floating, report, responds

RATE = 500
SECOND = "10.77.0.251"
# What `Stage` sets. All other settings go back to their defaults after a case.
USUAL = {
    "floating.addresses": [FLOATING],
    "floating.share_by": "connection",
    "https.issuer": DIRECTORY,
    "lights.output": "off",
}
ANY_FAILURE = ("refused", "reset", "wrong answer", "cut short", "closed without an answer", "no answer in time")
OVER_THE_LIMIT = ("reset", "closed without an answer")
EAB = {"https.eab_key_id": "kid-1", "https.eab_hmac_key": ACCOUNT["kid-1"]}
ACCESS_LOG = {"http.access_log": "{node}/access.log"}
TRACKED = {"floating.track_interfaces": ["eth2"]}
OWN_CERTIFICATE = {"https.certificate": "{lab}/cert.pem", "https.key": "{lab}/key.pem"}


class Case(NamedTuple):
    """A change of one setting. In text, {node} is the node's folder, and {lab} the lab's."""

    value: object
    # None if the lab can't see the effect. Then the node's own word counts.
    effect: Effect | None
    # Other settings, in force before the change. They may give the setting itself another value to start from.
    given: dict = {}
    # Lines that a node's setting needs in the same reload.
    along: dict = {}
    # The failures that the setting itself asks for.
    fails: tuple[str, ...] = ()
    # The setting has another path in commands, such as an entry of a repeated section.
    path: str = ""
    # The effect is one of the whole cluster, so one look is enough.
    once: bool = False
    # Looking for the effect would itself let requests fail, so it is done after the load.
    disturbs: bool = False
    # The daemon restarts for it.
    restarts: bool = False
    # The case needs a cluster that no other has used, or leaves one that no other can use.
    own_cluster: bool = False
    # The change waits until a node has logged this.
    after: str = ""
    # What `config get` prints, if that isn't the value.
    shown: object = None


def one_answers(node) -> bool:
    return len(answering(node.lab, count=30)) == 1


def has_virtual_mac(node) -> bool:
    return VIRTUAL_MAC in ip("link", "show", inside=node.namespace) and neighbour(node.lab) == VIRTUAL_MAC


def listens_at_7400(node) -> bool:
    command = ["nsenter", f"--net=/run/netns/{node.namespace}", "--", "ss", "-Hlun", "sport", "7400"]
    return bool(subprocess.run(command, capture_output=True, check=True).stdout)


def refuses_ipv6(node) -> bool:
    try:
        return not node.lab.http("/", address=node.address6)
    except NoAnswer:
        return status_at(node, "/") == 200


def has_most_visitors(node) -> bool:
    return answering(node.lab, count=100)[node.name] > 70


def shows_own_certificate(node) -> bool:
    return b"own.example.org" in effects.over_tls(node, name="own.example.org")


def serves_other_site(**headers: str) -> Effect:
    return lambda node: node.lab.http("/", address=node.address, headers=headers).body == b"other"


def certified(value: object, **given: object) -> Case:
    """A change after which the issuer gives a certificate. An account is made once, so the cluster must be new."""
    settings = EAB | {"https.names": [NAME]} | {f"https.{key}": wrong for key, wrong in given.items()}
    failure = "" if "names" in given else "There is no new certificate"
    return Case(value, effects.has_certificate, settings, own_cluster=True, after=failure)


CLUSTER_CASES = {
    "floating.addresses": Case(
        [FLOATING, SECOND], lambda node: SECOND in node.status().states and node.lab.http("/", SECOND).status == 200
    ),
    "floating.mode": Case("standard", lambda node: effects.advertisement(node.lab), once=True),
    "floating.checksum": Case(
        "message", effects.checksum_covers_only_the_message, {"floating.mode": "standard"}, once=True
    ),
    "floating.interval": Case("200ms", floating("interval_milliseconds", 200)),
    "floating.preempt": Case(True, effects.is_preempted, once=True),
    "floating.preempt_delay": Case(
        "100s", lambda node: not effects.is_preempted(node), {"floating.preempt": True}, once=True
    ),
    "floating.router_id": Case(77, floating("router_id", 77)),
    # Addresses are spread only after minutes.
    "floating.spread": Case(False, None, {"floating.addresses": [FLOATING, SECOND]}),
    "floating.share": Case(False, one_answers, once=True),
    "floating.share_by": Case("visitor", one_answers, once=True),
    # Its effect needs a lease: see cluster/test_one_mac.py.
    "floating.lease_mac": Case("never", None),
    "floating.virtual_mac": Case(True, has_virtual_mac),
    "floating.track_weight": Case(
        20, floating("priority", 80), {"floating.track_weight": 10, "floating.track_interfaces": ["eth1"]}
    ),
    "floating.mdns": Case("garden", lambda node: report(node)["mdns"]["name"] == "garden.local"),
    "site.fallback": Case("index.html", responds("/a/page", 200, Accept="text/html")),
    "site.listings": Case(True, responds("/papers/", 200)),
    "sites": Case(["www.example.org"], serves_other_site(Host="www.example.org"), path=f'sites."{HOST}".names'),
    "git.branch": Case("live", effects.push_says("no index.html", "live")),
    "git.folder": Case("docs", effects.push_says('no folder "docs"')),
    "git.build": Case("echo it builds; false", effects.push_says("remote: it builds"), {"git.folder": "out"}),
    "git.hugo_version": Case(
        "0.150.0", effects.push_says("Hugo 0.150.0 is missing"), {"git.folder": "out", "git.build": "false"}
    ),
    # The lab has no systemd to run an image: see System/test_image_programs.py.
    "git.image": Case("ruby:3", effects.push_says("the image ruby:3"), {"git.folder": "out", "git.build": "false"}),
    # Only a machine with systemd has a database.
    "database.port": Case(5432, None),
    "registry": Case({"server": "ghcr.io"}, None, path="registry.github"),
    "git.time_limit": Case(
        "1s", effects.push_says("took longer"), {"git.folder": "out", "git.build": "sleep 2; false"}
    ),
    # The load goes on at the old port.
    "http.port": Case(8080, responds("/", 200, port=8080), fails=("refused", "reset")),
    "http.drain_timeout": Case("200ms", effects.drains_at_once, {"http.drain_timeout": "4s"}, once=True),
    "http.show_status_to": Case("nobody", responds("/.bramble/api/status", 403)),
    "http.status_names": Case(["pi.example.org"], responds("/.bramble/api/status", 200, Host="pi.example.org")),
    "http.trusted_proxies": Case([CLIENT], effects.app_gets("X-Forwarded-For", "203.0.113.7")),
    "http.sign_in_proxies": Case([CLIENT], effects.app_gets("X-Forwarded-User", "ann")),
    "http.log_format": Case("json", effects.logs(effects.is_json), ACCESS_LOG),
    "http.log_short_addresses": Case(True, effects.logs(lambda line: line.startswith("10.77.0.0 ")), ACCESS_LOG),
    "http.max_connections": Case(150, effects.refuses_one_of(200), fails=OVER_THE_LIMIT, disturbs=True),
    "http.max_connections_per_visitor": Case(150, effects.refuses_one_of(200), fails=OVER_THE_LIMIT, disturbs=True),
    "http.request_timeout": Case("1s", effects.closes_after(b"GET / HTTP/1.1\r\nHost")),
    "http.idle_timeout": Case("1s", effects.closes_after(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")),
    "http.answer_timeout": Case("1s", effects.drops_a_reader_that_pauses),
    "http.max_unread": Case("1MB", effects.drops_one_of_many_slow_readers, disturbs=True),
    "http.max_upload": Case("1KB", effects.refuses_an_upload_of_5_kb),
    "http.upload_timeout": Case("1s", effects.ends_an_upload_that_pauses),
    "https.enabled": Case(False, lambda node: not effects.over_tls(node)),
    "https.port": Case(8443, lambda node: effects.over_tls(node, 8443) and not effects.over_tls(node)),
    "https.names": certified([NAME], names=[]),
    "https.issuer": certified(DIRECTORY, issuer=f"https://{CLIENT}:14001/dir"),
    "https.eab_key_id": certified("kid-1", eab_key_id="kid-2"),
    "https.eab_hmac_key": certified(ACCOUNT["kid-1"], eab_hmac_key="A" * 64),
    # The issuer doesn't tell what it was sent.
    "https.email": Case("ann@example.org", None),
    "https.redirect": Case(True, lambda node: status_at(node, "/") in (301, 302, 307, 308), fails=("wrong answer",)),
    "https.strict": Case(True, lambda node: b"strict-transport-security" in effects.over_tls(node)),
    "dashboard.enabled": Case(False, lambda node: "dashboard" not in report(node) and not effects.over_tls(node, 7381)),
    "dashboard.port": Case(7390, responds("/", 200, port=7390)),
    "dashboard.https_port": Case(7391, lambda node: effects.over_tls(node, 7391) and not effects.over_tls(node, 7381)),
    # These need a router and servers outside: see homes/test_forwarding.py and homes/test_outside.py.
    "internet.forward_ports": Case(True, lambda node: "No ports are forwarded" in str(report(node)["warnings"])),
    "internet.address": Case("203.0.113.7", None),
    "internet.stun_servers": Case([f"{CLIENT}:3478"], None),
    "internet.echo_servers": Case([f"https://{CLIENT}"], None),
    "internet.check_interval": Case("30s", None),
    "protect": Case(PLUM, responds("/private/", 401), path='protect."/private".users.ann'),
    "app": Case({"path": "/shop", "port": 8000}, responds("/shop/", 200), path="app.shop"),
    "service": Case({"to": 6000}, lambda node: who(node.lab.client).startswith("n"), path="service.5000", once=True),
    # Their effects need a DNS provider: see homes/test_dns.py.
    "dns.provider": Case("cloudflare", None),
    "dns.key_id": Case("key", None),
    "dns.secret": Case("token", None, shown="<secret>"),
    "dns.key_algorithm": Case("hmac-sha512", None),
    "dns.server": Case("ns1.example.org", None),
    "dns.names": Case(["example.org"], None),
    "dns.records": Case("A", None),
    "dns.ttl": Case("300s", None),
    "dns.homes": Case(["parents"], None),
    "dns.fail_back": Case("30s", None),
    "dns.home_names": Case({"parents": "parents.example.org"}, None),
    # The lab has no systemd to start it: see homes/test_tunnels.py.
    "tunnel": Case({"command": "sleep 600"}, lambda node: report(node).get("tunnels"), path="tunnel.vps"),
    # Their effects need a receiver: see dashboard/test_alerts.py.
    "alert": Case({"url": f"http://{FLOATING}/"}, lambda node: report(node).get("alerts"), path="alert.hook"),
    "mirror": Case(
        {"bucket": "my-site", "endpoint": f"http://{CLIENT}:9", "key_id": "id", "secret": "hush"},
        lambda node: report(node).get("mirrors"),
        path="mirror.spare",
    ),
    "alerts.delay": Case("10s", None),
    "alerts.heartbeat": Case(f"http://{FLOATING}/", None, shown="<secret>"),
    "alerts.heartbeat_interval": Case("20s", None),
    # Its effects need a repository: see deploy/test_sources.py.
    "source": Case({"repository": f"http://{CLIENT}/a"}, lambda node: report(node).get("sources"), path="source.blog"),
    "backup.to": Case("stick", lambda node: report(node).get("backup")),
    # Their effects need a confirmed recovery key: see backups/test_nightly.py.
    "backup.time": Case("04:30", None),
    "backup.daily": Case(3, None),
    "backup.weekly": Case(0, None),
    "backup.folder": Case("/mnt/nas", None),
    "backup.bucket": Case("backups", None),
    "backup.prefix": Case("home/", None),
    "backup.endpoint": Case("https://s3.example.org", None),
    "backup.region": Case("garage", None),
    "backup.key_id": Case("key", None),
    "backup.secret": Case("token", None, shown="<secret>"),
    "backup.addressing": Case("path", None),
    # Their effects need cards: see updates/test_feed.py.
    "update.from": Case(f"http://{CLIENT}/update.json", None),
    "update.install": Case(True, None, {"update.from": f"http://{CLIENT}/update.json"}),
    "update.window": Case("always", None),
    "lights.quiet": Case(hours(-2, 4), lambda node: shown(node) == "○○○○", {"lights.output": "terminal"}),
    "lights.quiet_shows_trouble": Case(True, None, {"lights.quiet": hours(-2, 4)}),
}

NODE_CASES = {
    "cluster.key": Case(
        None,
        lambda node: report(node)["cluster"]["keys"]["older"],
        along={"cluster.keys": ["{key}", "{new_key}"]},
        own_cluster=True,
    ),
    "cluster.pairing": Case(False, lambda node: "pairing" not in report(node), restarts=True),
    # The node leaves its cluster, and competes with it for the address.
    "cluster.port": Case(7400, listens_at_7400, fails=ANY_FAILURE, own_cluster=True),
    "cluster.peers": Case(["10.77.0.11", "10.77.0.12", "10.77.0.13"], None, restarts=True),
    "cluster.interfaces": Case(["eth0"], None, restarts=True),
    "cluster.unicast_only": Case(
        True, None, along={"cluster.peers": ["10.77.0.11", "10.77.0.12", "10.77.0.13"]}, restarts=True
    ),
    "node.name": Case("oak", lambda node: node.lab.http("/", node.address).served_by == "oak", own_cluster=True),
    "node.data": Case(
        "{node}/moved",
        lambda node: os.path.exists(f"{node.directory}/moved/settings") and status_at(node, "/") == 200,
        own_cluster=True,
    ),
    "node.control": Case(
        "{node}/moved",
        lambda node: os.path.exists(f"{node.directory}/moved") and status_at(node, "/") == 200,
        own_cluster=True,
    ),
    "node.own": Case(["site.listings"], responds("/papers/", 200), along={"site.listings": True}),
    "floating.interface": Case("eth0", None, restarts=True),
    "floating.priority": Case(150, floating("priority", 150)),
    "floating.weight": Case(20, has_most_visitors),
    "floating.track_interfaces": Case(["eth1"], floating("priority", 90), {"floating.track_weight": 10}),
    "site.directory": Case("{lab}/other", serves_other_site(), own_cluster=True),
    "http.addresses": Case(["0.0.0.0"], refuses_ipv6, restarts=True),
    "http.access_log": Case("{node}/access.log", effects.logs(bool), own_cluster=True),
    "https.certificate": Case("{lab}/cert.pem", shows_own_certificate, along=OWN_CERTIFICATE, own_cluster=True),
    "https.key": Case("{lab}/key.pem", shows_own_certificate, along=OWN_CERTIFICATE, own_cluster=True),
    "lights.output": Case("terminal", drawn, own_cluster=True),
    "hooks.on_leader": Case(["{node}/hook", "leads"], effects.hook_runs("leads", effects.take_over)),
    "hooks.on_backup": Case(
        ["{node}/hook", "waits"], effects.hook_runs("waits", effects.lose_and_regain_link), TRACKED, disturbs=True
    ),
    "hooks.on_fault": Case(
        ["{node}/hook", "fails"], effects.hook_runs("fails", effects.lose_and_regain_link), TRACKED, disturbs=True
    ),
    "hooks.deadline": Case(
        "100ms", effects.hook_times_out, TRACKED | {"hooks.on_fault": ["/bin/sleep", "1"]}, disturbs=True
    ),
    "log.level": Case("warning", effects.logs_no_reload),
}
CASES = CLUSTER_CASES | NODE_CASES
# The others are marked slow.
QUICK = ("floating.addresses", "floating.router_id", "https.port", "protect", "app", "http.addresses")


def shipped_settings() -> set[str]:
    """The settings and repeated sections that the shipped bramble.toml shows."""
    found, table = set(), ""
    with open(f"{PROJECT}/overlays/bootfs/bramble.toml", encoding="utf-8") as file:
        for line in file:
            if match := re.match(r"\[(\w+)]", line):
                table = match[1]
            elif match := re.match(r"#(\w+) = ", line):
                found.add(f"{table}.{match[1]}")
            elif match := re.match(r"# \[\[?(\w+)[].]", line):
                found.add(match[1])
    return found


@pytest.mark.short
def test_every_setting_has_a_case():
    with cluster(nodes=1) as lab:
        rows = request(lab.nodes[0], "show", defaults=True)["settings"]["settings"]
    assert shipped_settings() | {row["path"] for row in rows} == set(CASES)
    assert {row["path"] for row in rows if row["local"]} <= set(NODE_CASES)
    assert {row["path"] for row in rows if not row["local"]} <= set(CLUSTER_CASES)


def expand(value: object, node) -> object:
    """Fills in the placeholders of a value."""
    if isinstance(value, list):
        return [expand(element, node) for element in value]
    if not isinstance(value, str):
        return value
    if value == "{new_key}":
        return new_key()
    return value.format(node=node.directory, lab=node.lab.directory, key=node.lab.key)


def as_toml(value: object) -> str:
    if isinstance(value, dict):
        return "{ " + ", ".join(f"{key} = {json.dumps(field)}" for key, field in value.items()) + " }"
    return json.dumps(value)


def put(author, settings: dict) -> None:
    """Sets the cluster's settings by one command, and those of nodes in all files. None is the default."""
    lab = author.lab
    shared = {path: value for path, value in settings.items() if path not in NODE_CASES}
    if len(shared) == 1:
        ((path, value),) = shared.items()
        config(author, "unset", path) if value is None else config(author, "set", path, as_toml(value))
    elif shared:
        # Some are valid only together.
        lines = {path: value for path, value in values(author).items() if not path.startswith("app.")}
        lines |= {path: None if value is None else as_toml(value) for path, value in shared.items()}
        with open(f"{lab.directory}/wanted.toml", "w", encoding="utf-8") as file:
            file.write("".join(f"{path} = {value}\n" for path, value in lines.items() if value) + effects.APP)
        config(author, "apply", file.name)
    for path in settings.keys() - shared.keys():
        for node in lab.nodes:
            before = get(node, path)
            edit(node, {path: expand(settings[path], node)})
            lab.wait_until(lambda n=node, p=path, b=before: get(n, p) != b, f"{node.name} has {path}")


def wait_effect(case: Case, nodes: list, is_expected: bool) -> None:
    """Waits until all of these nodes show the effect, or none does."""

    def has_effect(node) -> bool:
        try:
            return bool(case.effect(node))
        except NoAnswer:
            return False

    def as_expected() -> bool:
        with ThreadPoolExecutor() as threads:
            return set(threads.map(has_effect, nodes[:1] if case.once else nodes)) == {is_expected}

    nodes[0].lab.wait_until(as_expected, "the effect shows" if is_expected else "the effect doesn't show yet", 30)


def wait_restarted(node, count: int) -> None:
    """Waits until a node has restarted more than so many times, and answers visitors again."""
    lab = node.lab
    lab.wait_until(lambda: restarts(node) > count, "it restarts")
    lab.wait_until(lambda: node.status().states.get(FLOATING) in ("active", "backup"), "it is back")


def restarts(node) -> int:
    return len(re.findall(r"\), start \d+$", node.log(), re.MULTILINE)) - 1


class Stages:
    """Keeps a cluster from case to case, unless one has failed or has used it up."""

    def __init__(self):
        self.idle: Stage | None = None

    def take(self, is_new: bool) -> Stage:
        if is_new:
            self.close()
        stage, self.idle = self.idle or Stage(), None
        return stage

    def close(self) -> None:
        if self.idle:
            self.idle.close()
        self.idle = None


@pytest.fixture(scope="module")
def stages():
    made = Stages()
    yield made
    made.close()


def check_cluster_setting(lab: Stage, name: str, case: Case) -> None:
    path, counts = case.path or name, [restarts(node) for node in lab.nodes]
    author, *others = lab.nodes
    lab.wait_until(lambda: any(case.after in node.log() for node in lab.nodes), f"one logs: {case.after}")
    if case.effect:
        wait_effect(case, [*others, author], False)
    with no_request_fails(lab, RATE, case.fails):
        config(author, "set", path, as_toml(case.value))
        if not case.effect:
            assert [get(node, path) for node in others] == [case.shown or case.value] * 2
        elif not case.disturbs:
            wait_effect(case, [*others, author], True)
        time.sleep(0.3)
        if not case.disturbs and not case.own_cluster:
            config(others[0], "undo")
            time.sleep(0.3)
    if case.disturbs:
        wait_effect(case, [*others, author], True)
        config(others[0], "undo")
    assert [restarts(node) for node in lab.nodes] == counts, "nobody restarts for a setting of the cluster"


def check_node_setting(lab: Stage, name: str, case: Case) -> None:
    node = lab.nodes[2]
    lines = {path: expand(value, node) for path, value in ({name: case.value} | case.along).items()}
    count = restarts(node)
    if case.effect:
        wait_effect(case, [node], False)
    with no_request_fails(lab, RATE, case.fails):
        edit(node, lines)
        if case.restarts:
            wait_restarted(node, count)
        if not case.effect:
            assert get(node, name) != get(lab.nodes[0], name)
        elif not case.disturbs:
            wait_effect(case, [node], True)
        time.sleep(1)
    if case.disturbs:
        wait_effect(case, [node], True)
    if not case.own_cluster:
        assert restarts(node) == count + case.restarts
        assert get(node, name) != get(lab.nodes[0], name), "it stays on its node"
        edit(node, {path: USUAL.get(path) for path in lines})
        if case.restarts:
            wait_restarted(node, count + 1)


@pytest.mark.alone
@pytest.mark.parametrize(
    "name",
    [
        pytest.param(name, marks=[] if name in QUICK else pytest.mark.slow)
        for name in sorted(CASES, key=lambda name: CASES[name].own_cluster)
    ],
)
def test_a_change_takes_effect_and_no_request_fails(stages, name):
    case = CASES[name]
    lab = stages.take(case.own_cluster)
    try:
        put(lab.nodes[0], case.given)
        (check_node_setting if name in NODE_CASES else check_cluster_setting)(lab, name, case)
        if not case.own_cluster:
            for path in reversed(case.given):
                put(lab.nodes[0], {path: USUAL.get(path)})
            wait_shared(lab)
            stages.idle = lab
    finally:
        if stages.idle is not lab:
            lab.close()
