"""Alerts and the heartbeat, with a real ntfy server and with stand-ins for the other services."""

import json
import shlex
import sys
from collections.abc import Iterator

import pytest
from harness.alert_services import SECRET, Ntfy, StandIns, inline_table, stand_ins
from harness.cluster_settings import config, run, wait_warning, warnings
from harness.hardware import Hardware
from lab import Lab
from node import PROJECT, Node

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block

KINDS = ("gotify", "slack", "discord", "telegram", "home-assistant", "json")
# Several times `alerts.delay`, which the tests set to two seconds.
QUIET = 7


@pytest.fixture
def services(lab: Lab) -> Iterator[StandIns]:
    with stand_ins(lab.client) as server:
        yield server


@pytest.fixture
def ntfy(lab: Lab) -> Iterator[Ntfy]:
    server = Ntfy(lab)
    yield server
    server.stop()


def succeed(node: Node, *words: str, typed: str = "") -> str:
    done = run(node, *words, typed=typed)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def set_up(lab: Lab, services: StandIns, *kinds: str) -> Node:
    """Adds an alert of each kind and the heartbeat, and returns the node that sends."""
    node = lab.nodes[0]
    config(node, "set", "alerts.delay", "2s")
    config(node, "set", "alerts.heartbeat_interval", "1s")
    for kind in kinds:
        config(node, "set", f"alert.{kind}", inline_table(services.fields(kind)))
    config(node, "set", "alerts.heartbeat", services.heartbeat)
    return sender(lab, services)


def sender(lab: Lab, services: StandIns) -> Node:
    """Waits for the next heartbeat, and returns the node that has sent it."""
    count = len(services.of("heartbeat"))
    lab.wait_until(lambda: len(services.of("heartbeat")) > count, "a heartbeat arrives")
    return next(node for node in lab.nodes if node.address == services.of("heartbeat")[-1].client)


def wait_event(lab: Lab, services: StandIns, *event: str) -> None:
    lab.wait_until(lambda: event in services.events(), f"{event} is reported")


@pytest.mark.short
def test_a_command_adds_an_alert_and_tests_it_without_showing_its_secrets(single):
    single.start()
    node = single.wait_formed()
    with stand_ins(single.client) as services:
        assert "alerts" not in node.status().report
        typed = f"{services.fields('json')['url']}\n{SECRET}\n"
        shown = [succeed(node, "alert", "add", "hook", "--kind", "json", typed=typed)]
        assert "hook: The test was delivered." in shown[0] and services.of("json")[0].body["test"]
        words = shlex.split(block("get-alerts.md", "alert add heartbeat"))[2:]
        shown += [succeed(node, *words, typed=services.heartbeat)]

        services.failing["json"] = (404, {})
        failed = run(node, "alert", "test", "--json")
        problems = [each.get("problem") for each in json.loads(failed.stdout)["alerts"]]
        assert (failed.returncode, problems) == (1, ["It answers with the status 404. Check the URL.", None])

        misplaced = run(node, "alert", "add", "hook", "--kind", "json", SECRET)
        shown += [
            failed.stdout,
            misplaced.stderr,
            succeed(node, "alert", "list"),
            node.log(),
            str(node.status().report),
        ]
        shown += [config(node, command) for command in ("show", "history", "diff")]
        assert misplaced.returncode == 64 and not [text for text in shown if SECRET in text]

        # What `config show` prints can be applied again, and keeps the secrets.
        succeed(node, "config", "apply", "-", typed=succeed(node, "config", "show"))
        services.failing.clear()
        succeed(node, "alert", "test")
        for name in ("hook", "heartbeat"):
            succeed(node, "alert", "remove", name)
        assert json.loads(succeed(node, "alert", "list", "--json")) == []


def test_ntfy_gets_each_event_once_also_when_the_sender_dies(lab, services, ntfy):
    lab.start()
    lab.wait_settled()
    succeed(lab.nodes[0], *shlex.split(block("get-alerts.md", "alert add phone"))[2:], typed=ntfy.url)
    assert [message["title"] for message in ntfy.messages()] == ["Bramble: Test"]
    first = set_up(lab, services)
    second, last = (node for node in lab.nodes if node is not first)

    # The sender dies with a message that it couldn't deliver.
    ntfy.stop()
    second.kill()
    wait_warning(last, "Alerts to phone don't arrive. It can't be reached: Connection refused.")
    first.kill()
    ntfy.start()
    gone = [f"{node.name} is gone." for node in (first, second)]
    lab.wait_until(lambda: all(text in ntfy.text() for text in gone), "the last node reports both")
    assert ntfy.messages()[-1]["priority"] == 4 and "Only one node is left." in ntfy.text()
    lab.wait_until(lambda: "don't arrive" not in warnings(last), "the warning ends")

    # The next sender knows what has been delivered.
    second.start()
    lab.wait_until(lambda: f"{second.name} is back." in ntfy.text(), "one is back")
    lab.wait_until(lambda: f"Sent to phone: {second.name} is back." in succeed(second, "events"), "it is an event")
    lab.stays_true(lambda: ntfy.text().count(" is back.") == 1, "nothing is repeated", 2)
    last.kill()
    lab.wait_until(lambda: f"{last.name} is gone." in ntfy.text(), "the second sender's death is reported")
    lab.start(first, last)
    lab.wait_until(lambda: ntfy.text().count(" is back.") >= 3, "all are back")
    lab.stays_true(
        lambda: [ntfy.text().count(text) for text in (" is gone.", " is back.")] == [3, 3], "once each", QUIET
    )


def test_every_service_takes_its_format_and_a_failing_one_holds_up_no_other(lab, services):
    lab.start()
    lab.wait_settled()
    other = lab.backups(set_up(lab, services, *KINDS))[0]
    services.failing = {"slack": (500, {}), "discord": (429, {"Retry-After": "4"})}
    other.kill()
    lab.wait_until(lambda: all(services.texts(kind) for kind in KINDS if kind not in services.failing), "four have it")
    pings = len(services.of("heartbeat"))
    lab.wait_until(lambda: min(len(services.of(kind)) for kind in services.failing) >= 2, "two are retried")
    assert services.of("discord")[1].time - services.of("discord")[0].time >= 4
    assert len(services.of("heartbeat")) == pings, "the heartbeat is silent"
    for node in lab.nodes:
        if node.running:
            wait_warning(node, "Alerts to slack don't arrive. It answers with the status 500.")
            assert SECRET not in node.log() + warnings(node)
    services.failing = {}
    lab.wait_until(lambda: all(services.texts(kind) for kind in KINDS), "all have it")
    other.start()
    lab.wait_until(lambda: all(len(services.texts(kind)) == 2 for kind in KINDS), "all have its return")
    for kind in KINDS:
        gone, back = services.texts(kind)
        assert f"{other.name} is gone. 2 nodes are left." in gone and back.endswith(f"{other.name} is back.")
    assert not [request for request in services.requests if request.status == 400]
    sender(lab, services)


def test_a_restart_a_drained_node_and_a_forgotten_one_are_not_reported(lab, services):
    lab.start()
    lab.wait_settled()
    keeper = set_up(lab, services, "json")
    restarted, drained = (node for node in lab.nodes if node is not keeper)
    config(keeper, "set", "alerts.delay", "5s")
    succeed(drained, "drain")
    drained.kill()
    restarted.stop()
    lab.stays_true(lambda: not services.events(), "nothing is reported", 10)
    restarted.start()
    lab.wait_until(lambda: restarted.name in keeper.status().alive, "it is back")
    config(keeper, "set", "alerts.delay", "2s")
    restarted.kill()
    wait_event(lab, services, "node_gone", restarted.name, "raised")
    succeed(keeper, "forget", restarted.name)
    sender(lab, services)
    assert services.events() == [("node_gone", restarted.name, "raised")]


@pytest.mark.parametrize(("cut", "restore"), [(Lab.pull, Lab.replug), (Lab.blackhole, Lab.unblackhole)])
def test_a_sender_that_was_cut_off_does_not_report_the_others(lab, services, cut, restore):
    lab.start()
    lab.wait_settled()
    node = set_up(lab, services, "json")
    # Longer than it takes to find the others again.
    config(node, "set", "alerts.delay", "6s")
    cut(lab, node)
    wait_event(lab, services, "node_gone", node.name, "raised")
    lab.stays_true(lambda: len(services.events()) == 1, "it is reported once", QUIET)
    restore(lab, node)
    wait_event(lab, services, "node_gone", node.name, "resolved")
    lab.stays_true(lambda: len(services.events()) == 2, "there is nothing else", QUIET)
    assert not [each for each in lab.nodes if "don't arrive" in warnings(each)]


def test_an_app_the_certificate_and_the_hardware_are_reported(lab, services):
    pis = [Hardware(node) for node in lab.nodes]
    for node, pi in zip(lab.nodes, pis, strict=True):
        node.start(through=pi.through)
    lab.wait_settled()
    node = set_up(lab, services, "json")
    pis[1].set(voltage_alarm=1, throttled="10001")
    pis[2].set(temperature=86000, card_errors=3)
    config(node, "set", "app.shop", '{ path = "/shop", port = 8000 }')
    # The stand-ins are no issuer.
    config(node, "set", "https.issuer", services.base.replace("http:", "https:") + "/directory")
    config(node, "set", "https.names", "www.example.org")
    expected = {
        ("undervoltage", "n2"),
        ("heat", "n3"),
        ("card_failing", "n3"),
        ("app_down", "shop"),
        ("certificate", ""),
    }
    lab.wait_until(lambda: {event[:2] for event in services.events()} >= expected, "all are reported", 180)
    config(node, "unset", "https.names")
    wait_event(lab, services, "certificate", "", "resolved")
    assert len(services.events()) == len(expected) + 1


def test_a_home_that_is_gone_is_reported_once_and_a_local_target_stays_in_its_home(internet):
    host, vps = internet.add_host("hook"), internet.add_vps("vps")
    parents, cabin = internet.add_home("parents"), internet.add_home("cabin")
    internet.start()
    with stand_ins(host.namespace, host.address) as public, stand_ins(parents.client) as local:
        for home in (parents, cabin):
            internet.link(vps, home)
        vps.bramble("config", "set", "alert.hook", inline_table(public.fields("json")))
        parents.bramble("config", "set", "alert.house", inline_table(local.fields("json")))
        for home in internet.homes:
            home.wait_until(lambda home=home: len(home.json("alert", "list")) == 2, "the alerts have crossed")
            home.wait_until(
                lambda home=home: all(
                    each["reachable"] or "through" in each for each in home.json("home", "list")["homes"]
                ),
                "it hears of all homes",
            )
            home.bramble("config", "set", "alerts.delay", "5s")
        assert [bool(each.get("elsewhere")) for each in cabin.json("alert", "list")] == [False, True]

        internet.cut(cabin)
        internet.wait_until(lambda: public.events() and local.events(), "both targets hear of it", 180)
        internet.restore()
        internet.wait_until(lambda: min(len(public.events()), len(local.events())) >= 2, "and of its return", 180)
        expected = [("home_gone", "cabin", "raised"), ("home_gone", "cabin", "resolved")]
        vps.stays_true(lambda: len(public.events()) == 2, f"there is nothing after {public.events()}", 20)
        assert public.events() == local.events() == expected
        assert [server.of("json")[0].body["home"] for server in (public, local)] == ["vps", "parents"]

        vps.bramble("home", "remove", "cabin")
        link = 'The link to "cabin" is'
        story = ['The home "cabin" has joined.', f"{link} up.", f"{link} down.", f"{link} up."]
        texts = [event["text"] for event in vps.json("events", "--kind", "home")["events"] if "cabin" in event["text"]]
        assert sorted(texts) == sorted([*story, '"cabin" was removed from the linked homes.'])


def test_a_pasted_url_with_a_password_signs_in(single):
    single.start()
    node = single.wait_formed()
    with stand_ins(single.client) as services:
        typed = services.base.replace("http://", f"ann:{SECRET}%2F@") + "/basic?a=b\n"
        shown = succeed(node, "alert", "add", "My Phone", "--kind", "json", typed=typed)
        assert "my-phone: The test was delivered." in shown
        shown += succeed(node, "alert", "add", "heartbeat", typed=typed)
        assert services.of("heartbeat")[0].status < 300
        shown += succeed(node, "config", "show") + succeed(node, "alert", "remove", "My Phone") + node.log()
        assert SECRET not in shown and "auth=" not in shown
