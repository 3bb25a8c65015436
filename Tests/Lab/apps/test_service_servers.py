"""The default check of a service against real servers, and a service in a container."""

import contextlib
import os
import subprocess
import time

import pytest
from harness.commands import process
from harness.services import program, started, who
from lab import FLOATING
from namespace import ip
from node import toml

PORTS = {"mariadb": 3306, "redis": 6379, "mosquitto": 1883, "sshd": 2222}


def inside(namespace, *command, **options):
    return subprocess.run(
        ["nsenter", f"--net=/run/netns/{namespace}", "--", *command], capture_output=True, text=True, **options
    )


def servers(node, folder):
    """The command for each, with its log in the folder. MariaDB blocks a host after 100 errors; here, 3 are enough."""
    base = ["--no-defaults", f"--datadir={folder}/data", "--user=root"]
    subprocess.run(["mariadb-install-db", *base, "--skip-test-db"], check=True, capture_output=True)
    subprocess.run(["ssh-keygen", "-qt", "ed25519", "-N", "", "-f", f"{folder}/key"], check=True)
    os.makedirs("/run/sshd", exist_ok=True)
    (folder / "users.sql").write_text("CREATE USER app IDENTIFIED BY 'secret';\n", encoding="ascii")
    (folder / "mosquitto.conf").write_text(
        f"listener 1883\nuser root\nlog_dest file {folder}/mosquitto.log\n", encoding="ascii"
    )
    (folder / "hosts").write_text(f"{node.address} node\n", encoding="ascii")
    # It only counts errors of hosts whose name it can look up.
    with_name = ["unshare", "-m", "sh", "-c", f'mount --bind {folder}/hosts /etc/hosts && exec "$@"', "sh"]
    return [
        [*with_name, "mariadbd", *base, f"--socket={folder}/socket", f"--init-file={folder}/users.sql"]
        + ["--max-connect-errors=3", f"--log-error={folder}/mariadb.log", f"--pid-file={folder}/pid"],
        ["redis-server", "--protected-mode", "no", "--loglevel", "verbose", "--logfile", f"{folder}/redis.log"]
        + ["--save", "", "--dir", str(folder)],
        ["mosquitto", "-c", f"{folder}/mosquitto.conf"],
        ["/usr/sbin/sshd", "-D", "-f", "/dev/null", "-p", "2222", "-h", f"{folder}/key", "-E", f"{folder}/sshd.log"]
        + ["-o", "PidFile=none"],
    ]


@pytest.mark.parametrize("seconds", [5, pytest.param(180, marks=pytest.mark.slow)])
def test_servers_do_not_notice_the_default_check(single, tmp_path, seconds):
    node = single.nodes[0]
    with contextlib.ExitStack() as stack:
        for command in servers(node, tmp_path):
            stack.enter_context(process(node, *command))
        services = "".join(f"[[service]]\nport = {port}\n" for port in PORTS.values())
        node.write_configuration(toml(node.configuration) + services)
        node.start(write=False)
        single.wait_until(lambda: all(entry["nodes"] for entry in node.status().report["services"]), "all are found")
        single.wait_formed()
        time.sleep(seconds)
        node.run_command("check", "--config", node.config_path)
        for name in PORTS:
            log = (tmp_path / f"{name}.log").read_text(encoding="utf-8")
            # One is possible: the kernel completes the handshake if the node is held up for 200 ms.
            assert log.count(node.address) <= 1, log
        for place, address in ((node.namespace, node.address), (node.namespace, FLOATING), (single.client, FLOATING)):
            login = ["mariadb", "--no-defaults", "-h", address, "-uapp", "-psecret", "-Ne", "SELECT 42"]
            done = inside(place, *login, timeout=60)
            assert done.stdout == "42\n", done.stderr


def test_a_container_that_is_published_by_dnat_alone_gets_connections(lab):
    leader = started(lab)
    places = [lab.client, *(node.namespace for node in lab.nodes)]
    for number, home in enumerate((lab.backups(leader)[0], leader)):
        box = type("Container", (), {"namespace": f"{lab.prefix}-box{number}", "name": f"box{number}"})
        ip("netns", "add", box.namespace)
        ip(*f"link add docker0 type veth peer name eth0 netns {box.namespace}".split(), inside=home.namespace)
        for place, link, own in (
            (home.namespace, "docker0", "172.17.0.1/24"),
            (box.namespace, "eth0", "172.17.0.2/24"),
        ):
            ip("address", "add", own, "dev", link, inside=place)
            ip("link", "set", link, "up", inside=place)
        ip("route", "add", "default", "via", "172.17.0.1", inside=box.namespace)
        inside(home.namespace, "sysctl", "-qw", "net.ipv4.ip_forward=1", check=True)
        # As Docker and Podman write it for -p 6000:6000.
        rule = "priority -100; fib daddr type local tcp dport 6000 dnat to 172.17.0.2:6000; }"
        chains = "".join(f"chain {hook} {{ type nat hook {hook} {rule}\n" for hook in ("prerouting", "output"))
        inside(home.namespace, "nft", "-f", "-", input=f"table ip containers {{\n{chains}}}\n", check=True)
        with program(box, "0.0.0.0"):
            lab.wait_until(lambda name=box.name: {who(place) for place in places} == {name}, "all get to the container")
        lab.wait_until(lambda: who(lab.client) == "refused", "it is gone")
