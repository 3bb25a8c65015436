"""Vitals, hardware problems, traffic and events: the commands, the API and its stream."""

import contextlib
import http.client
import json
import os
import socket
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from harness.clock import WITH_THE_TIME
from harness.cluster_settings import SHARED, config, run, wait_warning, warnings
from harness.dashboard import PASSWORD, PORT, READ_ONLY_PASSWORD, set_password
from harness.data_folder import command, publish
from harness.hardware import Hardware
from harness.programs import Program, running
from harness.small_disks import on_a_disk_of
from lab import FLOATING, Lab
from namespace import socket_in
from node import BRAMBLE_OLD, Node

Report = dict[str, Any]


def ask(node: Node, action: str, **fields: object) -> Report:
    """The daemon's report, without a program to start."""
    with socket.socket(socket.AF_UNIX) as wire:
        wire.settimeout(60)
        wire.connect(node.socket_here)
        wire.sendall(json.dumps({"command": "telemetry", "telemetry": {"action": action, **fields}}).encode() + b"\n")
        with wire.makefile("rb") as answer:
            return dict(json.loads(answer.readline())[action.removeprefix("local_")])


def by_name(report: Report) -> dict[str, Report]:
    return {entry["name"]: entry for entry in report["nodes"]}


def texts(node: Node, kind: str, action: str = "events") -> list[str]:
    return [event["text"] for event in ask(node, action, kinds=[kind])["events"]]


def start_pis(lab: Lab) -> list[Hardware]:
    pis = [Hardware(node) for node in lab.nodes]
    for node, pi in zip(lab.nodes, pis, strict=True):
        node.start(through=pi.through)
    return pis


def sign_in(lab: Lab, password: str) -> dict[str, str]:
    body = json.dumps({"password": password}).encode()
    answer = lab.http("/api/session", method="POST", port=PORT, body=body,
                      headers={"Content-Type": "application/json"}, timeout=60)
    return {"Authorization": f"Bearer {json.loads(answer.body)['token']}"}


@contextlib.contextmanager
def stream(node: Node, headers: dict[str, str], topics: str) -> Iterator[Callable[..., Report]]:
    """Opens the stream. Yields a function that reads up to the next value of a topic that passes a check."""
    connection = http.client.HTTPConnection(node.address, PORT)
    connection.sock = socket_in(node.lab.client, socket.AF_INET, socket.SOCK_STREAM)
    with contextlib.closing(connection):
        connection.sock.settimeout(60)
        connection.sock.connect((node.address, PORT))
        connection.request("GET", f"/api/stream?topics={topics}", headers=headers)
        response = connection.getresponse()

        def wait(topic: str, check: Callable[[Report], object] = bool) -> Report:
            end, name = time.monotonic() + 90, ""
            while time.monotonic() < end and (line := response.readline().decode()):
                key, _, value = line.partition(":")
                name = value.strip() if key == "event" else name
                if key == "data" and name == topic and check(report := dict(json.loads(value))):
                    return report
            raise AssertionError(f"no such {topic} came\n{node.lab.describe()}")

        with contextlib.closing(response):
            yield wait


@pytest.mark.short
def test_undervoltage_shows_everywhere_and_a_missing_sensor_is_unknown():
    with Lab(2) as lab:
        pi, other = lab.nodes
        hardware = Hardware(pi)
        pi.start(through=hardware.through)
        other.start(through=Hardware(other, has_sensors=False).through)
        lab.wait_settled()
        lab.wait_until(lambda: "card_errors" in by_name(ask(other, "vitals"))["n1"], "it has read its sensors")
        # A node that answers late is listed without its readings.
        n1, n2 = lab.wait_until(
            lambda: "card_errors" in (nodes := command(other, "vitals")["nodes"])[0] and nodes, "n1 answers in time"
        )
        assert (n1["temperature_celsius"], n1["undervoltage"], n1["throttling"]) == (48.3, "never", "never")
        assert n1["memory"] == {"total_bytes": 1_024_000_000, "free_bytes": 768_000_000}
        assert n1["card_errors"] == 0 and n1["problems"] == [] and n1["version"] == n2["version"]
        assert (n2["undervoltage"], n2["throttling"]) == ("unknown", "unknown")
        assert not {"temperature_celsius", "memory", "card_errors"} & n2.keys()
        assert sorted(node["role"] for node in (n1, n2)) == ["leader", "member"]

        hardware.set(voltage_alarm=1)
        wait_warning(other, "n1 gets too little power. It may crash or damage its card.")
        hardware.set(voltage_alarm=0)
        lab.wait_until(lambda: pi.status().signal == "attention", "its lights show it")
        n1 = lab.wait_until(lambda: "card_errors" in (n1 := by_name(ask(other, "vitals"))["n1"]) and n1, "n1 answers")
        assert n1["undervoltage"] == "now" and n1["lights"]["red"] == [1000, 0]
        metrics = lab.http("/.bramble/metrics", pi.address).body.decode().splitlines()
        assert {"bramble_undervoltage 1", 'bramble_hardware_problem{kind="undervoltage"} 1'} <= set(metrics)
        assert b"bramble_undervoltage" not in lab.http("/.bramble/metrics", other.address).body
        assert texts(other, "hardware")[0].startswith("n1 gets too little power.")


def test_heat_and_card_errors_outlast_a_restart_and_end_with_the_node(lab):
    pis = start_pis(lab)
    lab.wait_settled()
    n1, n2, n3 = lab.nodes
    pis[0].set(temperature=84_000, throttled="60006")
    pis[1].set(card_errors=2)
    wait_warning(n3, "n1 is too hot.")
    wait_warning(n3, "The card of n2 has errors. It may lose data. Replace the card.")
    assert run(n3, "status").returncode == 1
    table = run(n3, "vitals").stdout
    assert "84 °C" in table and "n1 is too hot." in table
    assert by_name(ask(n3, "vitals"))["n1"]["throttling"] == "now"

    pis[0].set(temperature=78_000)
    n1.stop()
    n1.start(through=pis[0].through)
    lab.wait_until(lambda: n1.status().signal == "attention", "it's still too hot")
    assert not any("cooled" in text for text in texts(n3, "hardware"))

    n1.kill()
    lab.wait_until(lambda: "too hot" not in warnings(n3), "a dead node isn't hot")
    gone = by_name(ask(n2, "vitals"))["n1"]
    assert gone["role"] == "gone" and "lights" not in gone and gone["problems"][0]["kind"] == "heat"


def test_a_full_card_is_reported_by_the_other_nodes(lab):
    full, other, _ = lab.nodes
    full.start(through=on_a_disk_of(full, "40m"))
    lab.start(*lab.nodes[1:])
    lab.wait_settled()
    filler = Path(f"/proc/{full.pid}/root{full.data_path}/filler")
    with contextlib.suppress(OSError):
        filler.write_bytes(bytes(50 << 20))
    lab.wait_until(lambda: "The card of n1 is almost full." in warnings(other), "it's reported", 120)
    filler.unlink()
    lab.wait_until(lambda: "almost full" not in warnings(other), "it's over")
    assert texts(other, "hardware")[0] == "The card of n1 has free space again."


def test_vitals_and_events_are_live_only_while_a_stream_is_open():
    with Lab(3, SHARED) as lab:
        pis = start_pis(lab)
        leader = lab.wait_settled()
        viewer, other = lab.backups(leader)
        set_password(viewer)
        headers = sign_in(lab, PASSWORD)
        hardware = pis[other.index - 1]
        hardware.was_memory_read()
        lab.stays_true(lambda: not hardware.was_memory_read(), "no vitals are taken", 6)
        with stream(viewer, headers, "vitals,event") as wait:
            wait("vitals", lambda report: all(node["share"] > 0 and "lights" in node for node in report["nodes"]))
            assert hardware.was_memory_read()
            assert run(other, "identify", other.name).returncode == 0
            wait("vitals", lambda report: by_name(report)[other.name]["lights"]["red"] == [125, 125])
            hardware.set(temperature=55_000)
            wait("vitals", lambda report: by_name(report)[other.name]["temperature_celsius"] == 55)
            lab.pull(leader)
            assert f"{FLOATING} from {leader.name}" in wait("event", lambda event: event["kind"] == "takeover")["text"]
            report = wait("vitals", lambda report: by_name(report)[leader.name]["role"] == "gone")
            assert [node["role"] for node in report["nodes"]].count("leader") == 1

        def is_quiet():
            hardware.was_memory_read()
            run(other, "identify", other.name)
            time.sleep(6)
            run(other, "identify", other.name, "--off")
            time.sleep(1)
            return not hardware.was_memory_read()

        lab.wait_until(is_quiet, "the lease has ended", 120)


def test_the_traffic_of_all_nodes_is_added_up(lab):
    with running(lab) as (leader, programs):
        before = ask(leader, "traffic")["total"]
        for node in lab.nodes:
            assert [lab.http(path, node.address).status for path in ("/", "/", "/none")] == [200, 200, 404]
        for program in programs.values():
            program.kill()
        assert lab.http("/guestbook/").status >= 500
        for options in ((), ("--day",)):
            report = command(leader, "traffic", *options)
            added = [report["total"][key] - before[key] for key in ("requests", "client_errors", "errors")]
            assert added == [10, 3, 1] and report["missing_nodes"] == []
            assert sum(point["requests"] for point in report["points"]) == report["total"]["requests"]
            assert 0 < report["total"]["p50_ms"] <= report["total"]["p99_ms"]
        assert "last hour" in run(leader, "traffic").stdout

        lab.wait_until(lambda: sum("is down" in text for text in texts(leader, "app")) == 3, "all copies are down")
        programs["again"] = Program(leader)
        lab.wait_until(lambda: texts(leader, "app")[0] == f"The app guestbook is up on {leader.name}.", "one is back")

        dead = lab.backups(leader)[0]
        dead.kill()
        assert ask(leader, "traffic")["missing_nodes"] == [dead.name]


def test_the_traffic_of_a_node_outlives_it(formed):
    lab, leader = formed
    node = lab.backups(leader)[0]

    def is_counted():
        return ask(leader, "traffic")["total"]["client_errors"] == 7

    assert [lab.http("/none", node.address).status for _ in range(7)] == [404] * 7
    # A node sends its backup every 10 s. Meanwhile and afterwards, each request counts once.
    lab.stays_true(is_counted, "they count once", seconds=15)
    node.kill()
    lab.wait_until(is_counted, "its backup counts")
    node.start()
    lab.wait_settled()
    assert is_counted()


def test_events_are_merged_without_duplicates_and_outlive_their_node(formed):
    lab, leader = formed
    first, second = lab.backups(leader)
    publish(leader, "new")
    config(leader, "set", "http.idle_timeout", "31s")
    for word in ("drain", "resume"):
        assert run(first, word).returncode == 0
    lab.wait_settled()
    lab.wait_until(lambda: texts(second, "settings", "local_events"), "the others have its events")
    leader.kill()
    lab.wait_until(lambda: all(texts(node, "node_gone", "local_events") for node in (first, second)), "both notice")

    report = command(first, "events", "--limit", "1000")
    assert report["missing_nodes"] == [leader.name]
    ages = [event["age_ms"] for event in report["events"]]
    assert ages == sorted(ages) and len({event["id"] for event in report["events"]}) == len(ages)
    assert texts(first, "node_gone") == [f"{leader.name} no longer answers."]
    assert sorted(text[:2] for text in texts(first, "start")) == ["n1", "n2", "n3"]
    assert texts(second, "drain") == [f"{first.name} is back in service.", f"{first.name} is out of service."]
    assert len(texts(second, "release")) == 1
    assert [text.split(", ")[1] for text in texts(second, "settings")] == [f"by {leader.name}: [http]."]
    assert f"from {leader.name}" in texts(second, "takeover")[0]
    assert f"{leader.name} no longer answers." in run(second, "events", "--kind", "node_gone", "--hours", "1").stdout

    leader.start()
    lab.wait_settled()
    # It was off when these happened.
    assert texts(leader, "node_gone") == [f"{leader.name} no longer answers."]
    assert texts(leader, "node_back") == [f"{leader.name} is back."]
    assert len(texts(leader, "release")) == len(texts(leader, "settings")) == 1


def test_events_survive_restarts_and_a_torn_write_and_an_idle_node_writes_nothing(single):
    node = single.nodes[0]
    path = Path(node.data_path) / "events"
    node.start(through=WITH_THE_TIME)
    single.wait_formed()
    single.wait_until(lambda: path.exists() and b"has taken" in path.read_bytes(), "the events are written")
    written = path.stat().st_mtime_ns
    for _ in range(3):
        ask(node, "events")
        single.stays_true(lambda: path.stat().st_mtime_ns == written, "nothing is written", 4)
    before = ask(node, "events")["events"]
    node.kill()
    with path.open("ab") as file:
        file.write(b"\0\x40torn")
    for _ in range(2):
        node.start(through=WITH_THE_TIME)
        single.wait_formed()
        assert node.stop() == 0
    node.start(through=WITH_THE_TIME)
    single.wait_formed()
    events = ask(node, "events")["events"]
    assert [(event["id"], event["time"]) for event in events[-len(before):]] == [
        (event["id"], event["time"]) for event in before
    ]
    assert len(texts(node, "start")) == 4 and not any(event["approximate"] for event in events)
    assert os.stat(path).st_mode & 0o077 == 0


def test_the_api_checks_its_parameters_and_keeps_sign_ins_from_readers(single):
    single.start()
    node = single.wait_formed()
    set_password(node)
    set_password(node, READ_ONLY_PASSWORD, "--read-only")
    admin, reader = sign_in(single, PASSWORD), sign_in(single, READ_ONLY_PASSWORD)

    def get(path, headers):
        answer = single.http(path, port=PORT, headers=headers, timeout=60)
        return json.loads(answer.body) if answer.status == 200 else answer.status

    assert [get(f"/api/{name}", {}) for name in ("vitals", "traffic", "events")] == [401] * 3
    assert get("/api/vitals", reader)["nodes"][0]["lights"]["signal"] in ("alone", "joining")
    assert len(get("/api/traffic?range=day", reader)["points"]) == 96
    for query in ("traffic?range=week", "events?limit=0", "events?kinds=start,other", "events?max_age_seconds=-1"):
        assert get(f"/api/{query}", reader) == 400, query
    assert get("/api/events?kinds=sign_in", admin)["events"]
    assert get("/api/events?kinds=sign_in", reader)["events"] == []
    assert {event["kind"] for event in get("/api/events", reader)["events"]} <= {"start", "takeover", "settings"}
    with stream(node, admin, "admin_event") as as_admin, stream(node, reader, "vitals,event,admin_event") as as_reader:
        as_reader("vitals")
        sign_in(single, PASSWORD)
        assert as_admin("admin_event")["kind"] == "sign_in"
        assert run(node, "drain", "--yes", "--no-wait").returncode == 0
        assert as_reader("event")["kind"] == "drain"


@pytest.mark.mixed
@pytest.mark.usefixtures("before_cluster_settings")
def test_an_older_node_is_listed_without_readings_and_stays_well(lab):
    pi, old, other = lab.nodes
    hardware, old.program = Hardware(pi), BRAMBLE_OLD
    pi.start(through=hardware.through)
    lab.start(old, other)
    lab.wait_settled()
    hardware.set(voltage_alarm=1)
    wait_warning(other, "n1 gets too little power.")
    entry = by_name(ask(other, "vitals"))[old.name]
    assert entry["state"] == "alive" and "lights" not in entry and entry["undervoltage"] == "unknown"
    assert ask(other, "traffic")["missing_nodes"] == ask(other, "events")["missing_nodes"] == [old.name]
    assert not warnings(old) and old.status().signal in ("leader", "member")
