"""What a node tells of its visitors: the last day's pages on all nodes, and metrics for Prometheus."""

import json
import subprocess

import pytest
from lab import Lab
from node import Node


def visits(node: Node) -> dict:
    """What `bramble status --visits --json` prints there."""
    done = node.run_command("status", "--visits", "--json", "--socket", node.socket_path)
    assert done.returncode == 0, done.stderr
    return json.loads(done.stdout)


def counts(entries: list[dict]) -> dict[str, int]:
    return {entry["name"]: entry["count"] for entry in entries}


def test_each_node_shows_the_visits_of_all(lab):
    # The lab's own requests must not count at the node that hangs later.
    for node in lab.nodes:
        node.configuration["floating"]["share"] = False
    lab.start()
    leader = lab.wait_settled()
    one, other = lab.backups(leader)
    # What the lab has asked for until now.
    before = lab.wait_until(lambda: visits(other)["opened"], "they count")
    for node, number in {leader: 3, one: 2, other: 1}.items():
        for _ in range(number):
            assert lab.http("/", address=node.address).status == 200
    lab.http("/?name=Anna", address=one.address, headers={"Referer": "https://example.org/links?private=1"})
    assert lab.http("/missing%1b[2J?private=1").status == 404
    lab.wait_until(lambda: visits(other)["opened"] == before + 7, "all nodes have told theirs")
    report = visits(other)
    assert counts(report["pages"]) == {"/": before + 7}
    assert counts(report["missing"]) == {"/missing\x1b[2J": 1}
    assert counts(report["referrers"]) == {"example.org/links": 1}
    assert (report["visitors_at_least"], report["visitors_at_most"]) == (1, 1), "who comes to several nodes counts once"
    assert [node["name"] for node in report["nodes"]][0] == other.name and len(report["nodes"]) == 3
    text = other.run_command("status", "--visits", "--socket", other.socket_path).stdout
    assert (
        f"{before + 7} pages were opened, by 1 visitor" in text
        and "/missing\\u{1b}[2J" in text
        and "\x1b" not in text
    )
    # Nothing is on the disk, nothing waits for a node that hangs, and the others' visits are still there.
    one.hang()
    lab.wait_until(lambda: visits(other)["opened"] == before + 4, "the one that hangs is left out")
    stored = ["grep", "-rlE", "example.org/links|Anna", *[node.directory for node in lab.nodes]]
    assert subprocess.run(stored, capture_output=True, check=False).stdout == b""
    one.resume()
    lab.wait_until(lambda: visits(other)["opened"] == before + 7, "it is back")


def metrics(lab: Lab, node: Node) -> dict[str, float]:
    text = lab.http("/.bramble/metrics", address=node.address).body.decode()
    return {
        name: float(value) for name, _, value in (line.rpartition(" ") for line in text.splitlines() if line[0] != "#")
    }


@pytest.mark.short
def test_metrics_tell_protocols_codes_and_times(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()

    def ask(*arguments: str) -> int:
        command = ["nsenter", f"--net=/run/netns/{single.client}", "--", "curl", "-sk", "-o", "/dev/null", *arguments]
        return subprocess.run(command, check=False, timeout=30).returncode

    single.wait_until(lambda: ask("--http2", f"https://{node.address}/") == 0, "it has a certificate")
    before = metrics(single, node)
    assert ask(f"http://{node.address}/", f"http://{node.address}/nothing") == 0
    assert ask("--http1.1", f"https://{node.address}/") == 0
    assert ask("--http2", f"https://{node.address}/") == 0
    after = metrics(single, node)

    def grown(name: str) -> float:
        return after[name] - before.get(name, 0)

    total = "bramble_http_responses_total"
    assert grown(total + '{code="404",scheme="http",version="1"}') == 1
    assert grown(total + '{code="200",scheme="https",version="1"}') == 1
    assert grown(total + '{code="200",scheme="https",version="2"}') == 1
    # With the page and the one of the metrics before it.
    assert grown(total + '{code="200",scheme="http",version="1"}') == 2
    assert grown("bramble_http_response_latency_seconds_count") == 5
    assert grown('bramble_http_response_latency_seconds_bucket{le="+Inf"}') == 5
    assert 0 < grown("bramble_http_response_latency_seconds_sum") < 60
