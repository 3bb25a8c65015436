"""cloudflared as a [[tunnel]]: how it gets to all nodes, when it runs, and how it changes. Cloudflare is a stand-in."""

import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from harness.cluster_settings import wait_warning, warnings
from harness.programs import Program
from harness.tunnels import (
    SITE,
    Cloudflare,
    add_cloudflare,
    answering,
    command_lines,
    encoded,
    from_manual,
    journal,
    listening,
    no_visitor_fails,
    processes,
    start_with_app,
    states,
    systemd,
    token,
    wait_connected,
)
from namespace import firewall
from node import BRAMBLE_OLD, PROJECT
from terminal import Terminal

sys.path.append(os.path.join(PROJECT, "Tests", "Manual"))

from blocks import block  # noqa: E402


@pytest.fixture
def three(internet):
    """A home of three nodes with the tunnel and no open port, and Cloudflare."""
    cloudflare, home = Cloudflare(internet), internet.add_home("home", 3, forward=())
    start_with_app(home)
    with systemd(home):
        assert "ready on 3 nodes" in add_cloudflare(home)
        yield home, cloudflare


@pytest.mark.short
def test_the_command_from_the_dashboard_is_all_that_it_takes(internet):
    cloudflare, home = Cloudflare(internet), internet.add_home("home", forward=())
    internet.start()
    (node,) = home.nodes
    assert not Path(node.data_path, "tunnels").exists()
    words = from_manual(block("use-a-tunnel.md", "sudo bramble tunnel add cloudflare"))
    with systemd(home), Terminal(node.command(*words, "--config", node.config_path)) as terminal:
        home.wait_until(lambda: terminal.read() or "Paste the token" in terminal.output, "it asks")
        terminal.type(f"sudo cloudflared service install {token()}\n")
        assert terminal.wait(120) == 0, terminal.output
        assert "http://localhost:7390" in terminal.output
        assert internet.visitor.get(f"https://{SITE}/").served_by == "n1"
        assert cloudflare.downloads() == 2, "one for each processor"

        shown = [home.bramble(*words) for words in (("config", "show"), ("config", "history"), ("config", "diff"))]
        shown += [node.run("status").stdout, str(node.status().report), node.log(), journal(node), terminal.output]
        assert "connected" in shown[3] and processes(node)
        assert not [text for text in [*shown, *command_lines(node).values()] if token()[20:] in text]


def test_a_webhook_has_the_tunnels_name(internet):
    _, home = Cloudflare(internet), internet.add_home("home", forward=())
    internet.start()
    with systemd(home):
        add_cloudflare(home)
        home.bramble("config", "set", "http.status_names", '["nas.example.org"]')
        home.bramble("config", "set", "source.blog", '{ repository = "https://git.example.org/blog.git" }')
        home.wait_until(lambda: f"https://{SITE}/" in home.bramble("source", "webhook", "blog"), "its URL is public")


def test_a_node_whose_daemon_is_killed_or_hangs_loses_its_connector(internet, three):
    home, cloudflare = three
    assert answering(internet) == {"n1", "n2", "n3"} and cloudflare.downloads() == 2
    _, killed, hung = home.nodes
    killed.kill()
    hung.hang()
    home.wait_until(lambda: not processes(killed) and not processes(hung), "both connectors have ended")
    assert answering(internet) == {"n1"}
    assert "bramble doesn't answer" in journal(hung) and "Initiating graceful shutdown" in journal(killed)

    killed.start(write=False)
    hung.resume()
    wait_connected(home)
    assert answering(internet) == {"n1", "n2", "n3"} and cloudflare.downloads() == 2


def test_a_node_that_cannot_serve_has_no_connector(internet, three):
    home, _ = three
    node = home.nodes[2]
    node.stop()
    # Another program takes its HTTP port, so it starts unhealthy.
    squatter = Program(node, port=80)
    home.wait_until(lambda: ":80 " in listening(node), "the port is taken")
    node.start(write=False)
    home.wait_until(lambda: states(home.nodes[0]).get("n3") == "stopped", "it reports a stopped connector")
    home.stays_true(lambda: not processes(node), "it has no connector", 3)
    assert answering(internet) == {"n1", "n2"}
    squatter.kill()
    wait_connected(home)

    # It still reaches the Internet, but can't get the new release.
    firewall(node, "tcp dport 7374 drop;")
    node.hang()
    home.wait_until(lambda: "n3" not in home.nodes[0].status().alive, "the others miss it")
    home.publish({"index.html": "new"})
    node.resume()
    home.wait_until(lambda: states(home.nodes[0]).get("n3") == "stopped", "it knows that it is behind")
    home.wait_until(lambda: not processes(node), "its connector has ended")
    assert answering(internet) == {"n1", "n2"}
    firewall(node)
    wait_connected(home)

    home.pull(node)
    home.wait_until(lambda: not processes(node), "a running connector ends when its node becomes unhealthy")


@pytest.mark.mixed
@pytest.mark.usefixtures("before_cluster_settings")
def test_an_older_node_runs_no_connector_and_serves_no_program(internet):
    Cloudflare(internet)
    home = internet.add_home("home", 2)
    new, old = home.nodes
    old.program = BRAMBLE_OLD
    internet.start()
    with systemd(home):
        assert "ready on 1 node" in add_cloudflare(home)
        assert states(new) == {"n1": "connected", "n2": "absent"} and answering(internet) == {"n1"}
        for node in home.nodes:
            answer = home.http("/amd64.tar.gz", node.address, headers={"Host": "cloudflare.tunnel.bramble-app"})
            assert answer.status == 404 and "bramble-app" not in warnings(node)
        assert token()[20:] not in old.log() + old.run("config", "show").stdout + old.run("config", "diff").stdout


@pytest.mark.parametrize("how", ["drain", "stop"])
def test_a_planned_stop_ends_the_connector_after_its_requests(internet, three, how):
    home, _ = three
    node, visitor = home.nodes[1], internet.visitor
    with no_visitor_fails(internet), ThreadPoolExecutor(12) as pool:
        slow = [pool.submit(visitor.get, f"http://{SITE}/guestbook/?wait=6", "-d", "x", timeout=60) for _ in range(12)]
        home.wait_until(lambda: node.status().report["http"]["requests_in_flight"] > 1, "it has slow requests")
        assert (node.run("drain").returncode if how == "drain" else node.stop()) == 0
        assert not processes(node), "the node is only done when its connector is"
        answers = [each.result() for each in slow]
    assert {answer.status for answer in answers} == {200} and "n2" in {answer.served_by for answer in answers}
    assert answering(internet) == {"n1", "n3"} and "tunnel" not in warnings(home.nodes[0])
    node.run("resume") if how == "drain" else node.start(write=False)
    wait_connected(home)


def test_a_new_token_or_program_rolls_and_a_bad_one_stops_at_the_first_node(internet, three):
    home, cloudflare = three
    cloudflare.configure(secrets=("first secret", "second secret"))
    with no_visitor_fails(internet):
        done = home.nodes[0].run("tunnel", "add", "cloudflare", typed=token("revoked"))
        assert done.returncode == 1 and "the other nodes keep the old one" in done.stderr, done
        assert cloudflare.connectors("secret") == [encoded("first secret")] * 2

        home.bramble("tunnel", "add", "cloudflare", typed=f"docker run cloudflared --token {token('second secret')}")
        assert cloudflare.connectors("secret") == [encoded("second secret")] * 3 and cloudflare.downloads() == 2

        cloudflare.release("2")
        with ThreadPoolExecutor(1) as pool:
            update, counts = pool.submit(home.json, "tunnel", "update", "cloudflare"), set()
            home.wait_until(lambda: counts.add(len(cloudflare.connectors())) or update.done(), "it's updated", 180)
        assert [each["state"] for each in update.result()["connectors"]] == ["connected"] * 3
        assert cloudflare.connectors("version") == ["2"] * 3 and min(counts) == 2
    assert "tunnel" not in warnings(home.nodes[0])


def test_a_connector_comes_back_and_status_warns_while_it_has_no_connection(internet, three):
    home, cloudflare = three
    node = home.nodes[2]
    (first,) = processes(node)
    os.kill(first, signal.SIGKILL)
    home.wait_until(lambda: processes(node) not in ([], [first]), "it runs again")
    wait_connected(home)

    internet.cut(home)
    wait_warning(node, "isn't connected on n1, n2 and n3. No visitor reaches this cluster")
    internet.restore()
    wait_connected(home)

    home.bramble("tunnel", "remove", "cloudflare")
    home.wait_until(lambda: not any(list(Path(each.data_path, "tunnels").iterdir()) for each in home.nodes), "no files")
    assert not cloudflare.connectors() and not processes(node) and ":7390" not in listening(node)
    assert home.json("tunnel", "list") == [] and home.nodes[0].run("tunnel", "remove", "cloudflare").returncode == 1


def test_two_homes_with_the_same_token_serve_when_the_first_is_cut_off(internet):
    cloudflare = Cloudflare(internet)
    home, parents = internet.add_home("home"), internet.add_home("parents", cgnat=True)
    internet.start()

    def places() -> set[str | None]:
        return {internet.visitor.get(f"https://{SITE}/", timeout=30).headers.get("x-served-from") for _ in range(4)}

    with systemd(home, parents):
        add_cloudflare(home)
        home.publish({"index.html": "from both"})
        internet.link(home, parents)
        wait_connected(parents)
        assert cloudflare.connectors() == sorted([home.public_address, parents.public_address])
        assert cloudflare.downloads() == 2, "the program has crossed the link"
        assert len(places()) == 2 and "parents" in places()

        internet.cut(home)
        internet.wait_until(lambda: cloudflare.connectors() == [parents.public_address], "the edge notices")
        assert places() == {"parents"} and internet.visitor.get(f"https://{SITE}/").body == b"from both"

        # It also needs nothing from the first home to start again.
        parents.nodes[0].stop()
        parents.nodes[0].start(write=False)
        wait_connected(parents)
        assert places() == {"parents"}
        internet.restore()
        internet.wait_until(lambda: len(places()) == 2, "both serve again")


def test_the_link_between_two_homes_behind_cgnat_passes_through_a_tunnel(internet):
    Cloudflare(internet)
    home, parents = internet.add_home("home", cgnat=True), internet.add_home("parents", cgnat=True)
    internet.start()
    with systemd(home):
        add_cloudflare(home)
        internet.link(home, parents, "--follow-only", address=SITE)
        home.publish({"index.html": "through the tunnel"})
        parents.wait_until(lambda: parents.http().body == b"through the tunnel", "the page has crossed", 120)
        assert parents.json("tunnel", "list") == [], "a home that only follows gets no token"
