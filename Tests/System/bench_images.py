"""A Node.js server in an image on three machines behind one line, beside a podman that pulls on each."""

import re
import socket
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from containers import Site, site_of
from machine import Machine, package
from namespace import socket_in
from node import NoAnswer
from registry import ADDRESS
from registry_front import NAMES

IMAGE = "docker.io/library/node:22"
BITS_PER_SECOND = 50e6
SERVER = 'require("http").createServer((_, response) => response.end("Hello")).listen(process.env.PORT)\n'
PODMAN_PORT, PLAIN_PORT = 8100, 8200
ROUNDS, SECONDS = 5, 3


def answers(site: Site, machine: Machine, path: str, port: int = 80) -> bool:
    try:
        return site.rack.http(path, address=machine.address, port=port).status == 200
    except NoAnswer:
        return False


def megabytes(*paths: str | Path) -> float:
    lines = subprocess.run(["du", "-sk", *paths], capture_output=True, text=True, check=True).stdout.splitlines()
    return sum(int(line.split()[0]) for line in lines) / 1024


def measure_podman(site: Site) -> tuple[float, float]:
    """Returns the seconds until all answer, and the megabytes on each node."""
    folder = Path(site.rack.directory, "podman")
    (folder / "app").mkdir(parents=True)
    (folder / "app/server.js").write_text(SERVER)
    (folder / "hosts").write_text(f"{ADDRESS} {' '.join(NAMES)}\n")
    # In a PID namespace, so that nothing of it outlives its first process.
    script = f"""mount --bind {folder}/hosts /etc/hosts && mount -t tmpfs run /run && mount -t tmpfs shm /dev/shm &&
        mount -t cgroup2 cgroup /sys/fs/cgroup &&
        SSL_CERT_FILE={site.registry.folder}/cert.pem podman --root {folder}/$0 --storage-driver overlay \\
        --cgroup-manager cgroupfs --events-backend none run --quiet --cgroups disabled --network host \\
        --ulimit host --volume {folder}/app:/app --env PORT={PODMAN_PORT} {IMAGE} node /app/server.js"""
    start = time.monotonic()
    isolated = ["unshare", "--mount-proc", "--pid", "--kill-child", "sh", "-c", script]
    peers = [
        subprocess.Popen(["nsenter", f"--net=/run/netns/{machine.namespace}", *isolated, machine.name])
        for machine in site.machines
    ]

    def all_answer() -> bool:
        if any(peer.poll() is not None for peer in peers):
            raise RuntimeError("podman has failed")
        return all(answers(site, machine, "/", PODMAN_PORT) for machine in site.machines)

    try:
        site.rack.wait_until(all_answer, "podman's containers answer", 600)
        return time.monotonic() - start, megabytes(folder / site.first.name)
    finally:
        for peer in peers:
            peer.kill()
            peer.wait()


def port_of(machine: Machine, app: str) -> int:
    return next(entry["port"] for entry in machine.status().report["apps"] if entry["name"] == app)


def own_copy_answers(machine: Machine, port: int) -> bool:
    """At port 80, another node's copy could answer."""
    with socket_in(machine.namespace, socket.AF_INET, socket.SOCK_STREAM) as connection:
        try:
            connection.settimeout(1)
            connection.connect(("127.0.0.1", port))
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            return connection.recv(100).startswith(b"HTTP/1.1 200")
        except OSError:
            return False


def measure_bramble(site: Site, folder: str) -> tuple[float, float]:
    """The same for Bramble."""
    site.add("hello", image=IMAGE, command="node server.js")
    site.rack.wait_until(lambda: site.image("hello").get("state") == "waiting", "it waits for its folder")
    port = port_of(site.first, "hello")
    with ThreadPoolExecutor(1) as pool:
        start = time.monotonic()
        published = pool.submit(site.bramble, "app", "publish", "hello", folder)
        site.rack.wait_until(lambda: all(own_copy_answers(node, port) for node in site.machines), "all answer", 600)
        seconds = time.monotonic() - start
        published.result()
    return seconds, megabytes(site.first.path("/var/lib/bramble/store"), site.first.path("/var/lib/bramble-containers"))


def requests_per_second(namespace: str, url: str) -> float:
    output = subprocess.run(
        ["ip", "netns", "exec", namespace, "wrk", "-t1", "-c16", f"-d{SECONDS}s", url],
        capture_output=True,
        text=True,
        check=True,
    ).stdout
    assert "Non-2xx" not in output, output
    return float(re.findall(r"Requests/sec:\s*([\d.]+)", output)[0])


def helper_megabytes(machine: Machine) -> float:
    """The proportional set size of the unit's processes, without the app."""
    script = """for pid in $(cat /sys/fs/cgroup$(systemctl show -P ControlGroup bramble-app@hello)/cgroup.procs); do
        grep -q node /proc/$pid/comm || awk '/^Pss:/ { print $2 }' /proc/$pid/smaps_rollup; done"""
    return sum(map(int, machine.run("sh", "-c", script, check=True).stdout.split())) / 1024


def pasta_seconds(machine: Machine) -> float:
    """The processor time of the container's network so far."""
    return int(machine.run("sh", "-c", "cat /proc/$(pidof -s pasta pasta.avx2)/schedstat").stdout.split()[0]) / 1e9


def report(what: str, ours: float, peer: float, target: str) -> None:
    print(f"{what:<44}{ours:>9.1f}{peer:>9.1f}{ours / peer:>7.2f} x   target {target}")


def main() -> None:
    with site_of(3, package()) as site:
        machine = site.first
        site.registry.push("node", IMAGE)
        site.registry.bytes_per_second = BITS_PER_SECOND / 8
        folder = site.folder("hello", {"server.js": SERVER, "run": "#!/bin/sh\nexec node server.js\n"})
        machine.run("chmod", "+x", f"{folder}/run", check=True)
        podman, bramble = measure_podman(site), measure_bramble(site, folder)
        site.add("plain", port=PLAIN_PORT)
        site.bramble("app", "publish", "plain", folder)
        loads = {
            "through Bramble": [(site.rack.client, f"http://{machine.address}/{name}/") for name in ("hello", "plain")],
            "at the app's port": [
                (machine.namespace, f"http://127.0.0.1:{port_of(machine, name)}/") for name in ("hello", "plain")
            ],
        }
        rates = {
            what: [[requests_per_second(*load) for load in pair] for _ in range(ROUNDS)] for what, pair in loads.items()
        }
        before = pasta_seconds(machine)
        requests = SECONDS * requests_per_second(*loads["through Bramble"][0])
        microseconds = 1e6 * (pasta_seconds(machine) - before) / requests
        memory = helper_megabytes(machine)
    print(f"{'':<44}{'Bramble':>9}{'peer':>9}")
    report("until three nodes answer, s (podman)", bramble[0], podman[0], "<= 0.7")
    report("room on a card, MB (podman)", bramble[1], podman[1], "<= 0.5")
    for what, rounds in rates.items():
        ours, plain = (statistics.median(column) for column in zip(*rounds, strict=True))
        report(f"requests/s {what} (no image)", ours, plain, ">= 0.9")
    print(f"{'processor time of pasta, µs a request':<44}{microseconds:>9.1f}")
    print(f"{'memory of the helpers, MB':<44}{memory:>9.1f}{'':>21}target <= 25")


if __name__ == "__main__":
    main()
