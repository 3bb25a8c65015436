"""Apps in container images: one download for all nodes, updates, failures, and what a container can reach."""

import json
import os
import signal
from pathlib import Path

import pytest
from containers import IMAGES, WHOAMI, Site, add_home, site_of
from earlier_program import install_earlier_program, needs_earlier_program
from harness.dashboard import PORT
from harness.visitor_checks import ROUND, problems
from lab import FLOATING
from node import NoAnswer

VOLUME = ["--config.volume=/data"]


@pytest.mark.short
def test_one_node_pulls_and_a_rollback_needs_no_registry(deb):
    with site_of(2, deb) as site:
        registry, (first, second) = site.registry, site.machines
        digest = registry.push("whoami", WHOAMI, version="one", config=VOLUME)
        site.add("whoami", image="traefik/whoami")
        site.wait_live("whoami")
        size = site.image("whoami")["bytes"]
        assert site.image("whoami")["digest"] == digest and size * 0.9 < registry.blob_bytes < size * 1.1
        assert all("Version: one" in site.get("/whoami/", machine) for machine in site.machines)
        site.inside("whoami", "echo kept >/data/note; echo lost >/etc/note")
        assert site.inside("whoami", "ls /data", second) == "", "each node has its own volume"
        copy = f"wget -qO- --post-data 'cat /data/note' http://{first.name}.internal:$COPY_PORT/cgi-bin/run"
        assert site.inside("whoami", copy, second) == "kept", "the copies reach each other"
        with pytest.raises(NoAnswer):
            site.rack.http("/", address=first.address, port=first.status().report["apps"][0]["port"])

        assert "hasn't changed" in site.bramble("app", "update", "whoami")
        registry.push("whoami", WHOAMI, version="two", config=VOLUME)
        assert "on 2 nodes" in site.bramble("app", "update", "whoami")
        assert "Version: two" in site.get("/whoami/") and registry.blob_bytes < size * 1.1, "only new layers are pulled"
        assert site.inside("whoami", "cat /data/note /etc/note 2>/dev/null") == "kept"

        registry.stop()
        assert "docker.io can't be reached" in site.refusal("app", "update", "whoami")
        site.bramble("app", "rollback", "whoami")
        assert "Version: one" in site.get("/whoami/", second)
        site.rack.wait_until(lambda: len(site.packed(first)) == 1, "the unused image is removed")


@pytest.mark.short
def test_root_in_a_container_is_nobody_outside(deb):
    with site_of(1, deb) as site:
        machine = site.first
        site.registry.push("whoami", WHOAMI)
        site.add(
            "one", image="traefik/whoami", env={"LD_PRELOAD": "/nowhere", "SECRET": 'a "b"\n$c'}, volumes=["/data"]
        )
        site.add("two", image="traefik/whoami", volumes=["/srv/scripts"])
        site.wait_live("one")
        site.wait_live("two")
        assert len(site.packed(machine)) == 1, "they share the image"
        assert "run" in site.inside("two", "ls $STATE_DIRECTORY/volumes/srv/scripts"), "a volume may be a link"
        assert (
            site.inside("one", 'id -u; echo "$SECRET"; touch /etc/x && chown 33 /etc/x && stat -c %u /etc/x')
            == '0\na "b"\n$c\n33'
        )
        assert site.inside("one", "ls /etc/removed 2>/dev/null") == "", "a whiteout counts"
        users = {int(site.inside(name, "cat /proc/self/uid_map").split()[1]) for name in ("one", "two")}
        assert len(users) == 2 and min(users) > 65536
        journal = machine.run("journalctl").stdout
        assert "LD_PRELOAD" not in journal and "$c" not in journal

        assert site.inside("one", "echo /var/lib/bramble*/* /run/b*") == "/var/lib/bramble-app/one /run/b*"
        assert "bramble" not in site.inside("one", "cat /proc/[0-9]*/comm")
        assert "Seccomp:\t2" in site.inside("one", "cat /proc/self/status")
        for command in ("unshare -U true", "mount -t tmpfs x /tmp", "mknod /disk b 7 0", "ip link set lo down"):
            assert site.inside("one", f"{command} 2>&1 | grep -ciE 'not (permitted|implemented)|denied'") == "1", (
                command
            )

        def reaches(address, port):
            return site.inside("one", f"timeout 3 nc {address} {port} -e true 2>/dev/null; echo $?") == "0"

        other = next(app["port"] for app in machine.status().report["apps"] if app["name"] == "two")
        assert reaches("10.77.0.210", 443), "the registry stands for the Internet"
        for address in (machine.address, FLOATING, "127.0.0.1"):
            assert not reaches(address, PORT) and not reaches(address, other), address
        assert not reaches(machine.address, 80)

        # A link in place of a volume must not make root mount one of the node's folders.
        machine.run(
            "sh", "-c", "cd /var/lib/private/bramble-app/one/volumes && mv data old && ln -s /etc data", check=True
        )
        machine.systemctl("restart", "bramble-app@one")
        site.rack.wait_until(
            lambda: "is a link" in machine.run("journalctl", "-u", "bramble-app@one").stdout, "the start is refused"
        )


def test_each_failed_pull_has_its_cause_and_the_running_version_stays(deb):
    with site_of(1, deb) as site:
        registry = site.registry
        registry.push("whoami", WHOAMI, version="one")
        registry.push("whoami", "docker.io/you/other:index", architecture="riscv64")
        registry.push("whoami", "docker.io/you/other:single", architecture="riscv64", index=False)
        registry.push("whoami", "docker.io/you/private:1", version="private", login="you:open-sesame")
        registry.push("whoami", "docker.io/you/broken:1", config=["--config.entrypoint=false"])
        registry.push("whoami", "docker.io/you/misplaced:1", config=["--config.env=WHOAMI_PORT_NUMBER=81"])
        site.add("shop", image="traefik/whoami", start_timeout="8s")
        site.wait_live("shop")
        for image, words in (
            ("you/nothing", "or it is private"),
            ("traefik/whoami:nope", "the tag after the colon"),
            ("you/other:index", "has no version for linux/"),
            ("you/other:single", "linux/riscv64"),
            ("you/broken:1", "didn't answer: its program has ended"),
            ("you/misplaced:1", "listens on port 81, not on 80"),
            ("you/private:1", "add a [[registry]]"),
        ):
            site.bramble("config", "set", "app.shop.image", image)
            assert site.wait_for_problem("shop", words).endswith("The app runs its earlier release.")
            site.rack.wait_until(lambda: "Version: one" in site.get("/shop/"), "the running version stays")
        site.wait_for_condition("image", "add a [[registry]]")
        site.define("registry.hub", server="docker.io", user="you", password="wrong")
        site.wait_for_problem("shop", "refused the login of the registry hub")
        site.define("registry.hub", server="docker.io", user="you", password="open-sesame")
        site.wait_live("shop")
        assert "Version: private" in site.get("/shop/")
        registry.is_limited = True
        assert "too many downloads" in site.refusal("app", "update", "shop")
        assert "sesame" not in site.first.run("sh", "-c", "journalctl; bramble config show; bramble status").stdout
        site.bramble("app", "remove", "shop")
        site.wait_for_problem("shop", "was taken back or removed")
        # The container answers until its requests are drained.
        state = ("show", "--value", "--property=ActiveState", "bramble-app@shop")
        site.rack.wait_until(lambda: site.first.systemctl(*state) == "inactive", "the container has stopped")
        assert "logs --app shop` shows why" in " ".join(site.first.run("bramble", "check").stdout.split())


def test_another_home_shows_why_a_start_has_failed_and_an_outdated_start_is_no_failure(deb):
    with site_of(1, deb) as site:
        site.registry.push("whoami", WHOAMI)
        site.registry.push("whoami", "docker.io/you/misplaced:1", config=["--config.env=WHOAMI_PORT_NUMBER=81"])
        other = Site(site.rack, site.registry, [add_home(site.rack, site.registry, deb)])
        # The other home can't unpack, so it only knows the reason from the first one.
        other.first.run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=8M", "card", os.path.dirname(IMAGES), check=True)
        invitation = site.first.run("bramble", "home", "invite", "parents", "--address", site.first.address, "--json")
        other.bramble("home", "join", json.loads(invitation.stdout)["code"], "--yes")

        site.add("shop", image="you/misplaced:1", start_timeout="5min")
        listener = site.first.path("/run/bramble-containers/shop/listener")
        site.rack.wait_until(lambda: os.path.exists(listener), "it starts", 120)
        site.bramble("config", "set", "app.shop.image", "traefik/whoami")
        site.wait_live("shop")
        assert "didn't answer" not in site.first.journal()

        site.add("shop", image="you/misplaced:1", start_timeout="8s")
        other.wait_for_problem("shop", "listens on port 81, not on 80")


def test_a_container_gets_no_requests_while_its_network_starts(deb):
    with site_of(1, deb) as site:
        site.registry.push("whoami", "docker.io/you/misplaced:1", config=["--config.env=WHOAMI_PORT_NUMBER=81"])
        slow = Path(site.first.path("/usr/sbin/nft"))
        slow.rename(slow.with_suffix(".real"))
        slow.write_text('#!/bin/sh\nsleep 2\nexec /usr/sbin/nft.real "$@"\n', encoding="ascii")
        slow.chmod(0o755)
        site.add("shop", image="you/misplaced:1", start_timeout="8s")
        site.wait_for_problem("shop", "listens on port 81, not on 80")
        assert "the app shop answers" not in site.first.journal()


def test_a_full_card_is_found_before_the_download(deb):
    with site_of(1, deb) as site:
        site.registry.push("nginx", "docker.io/library/nginx:latest")
        site.first.run(
            "sh",
            "-ec",
            "systemctl stop bramble; cp -a /var/lib/bramble /root/data; "
            "mount -t tmpfs -o size=200M card /var/lib/bramble; cp -a /root/data/. /var/lib/bramble; "
            "systemctl restart bramble bramble-apps.path",
            check=True,
        )
        site.rack.wait_formed()
        site.add("web", image="nginx")
        site.wait_for_problem("web", f"but {site.first.name} has only")
        assert site.registry.blob_bytes < 100_000
        site.first.run("mount", "-o", "remount,size=1G", "/var/lib/bramble", check=True)
        site.wait_live("web")
        assert "nginx" in site.get("/web/")
        # Its log is a link to /dev/stdout, and its stop signal is SIGQUIT.
        site.rack.wait_until(lambda: '"GET / HTTP' in site.bramble("logs", "--app", "web"), "the request is logged")
        site.first.systemctl("stop", "bramble-app@web")
        assert site.first.systemctl("show", "--value", "--property=Result", "bramble-app@web") == "success"


def test_a_node_that_cannot_unpack_says_so_and_tries_again(deb):
    with site_of(2, deb) as site:
        first, second = site.machines
        site.registry.push("whoami", WHOAMI)
        second.run("mount", "--mkdir", "-t", "tmpfs", "-o", "size=8M", "card", os.path.dirname(IMAGES), check=True)
        site.add("shop", image="traefik/whoami")
        site.wait_live("shop", [first])
        site.wait_for_condition("image_local", "too full")
        assert "Hostname" in site.get("/shop/", second), "it passes requests on"
        second.run("mount", "-o", "remount,size=1G", os.path.dirname(IMAGES), check=True)
        site.wait_live("shop")


def test_a_file_system_that_cannot_map_ids_is_named_and_a_read_only_card_runs_its_apps(deb):
    with site_of(1, deb) as site:
        site.registry.push("whoami", WHOAMI)
        for folder in ("/var/lib/private", "/var/lib/bramble/apps"):
            site.first.run("mount", "--mkdir", "-t", "ramfs", "card", folder, check=True)
        site.first.run("chown", "bramble:", "/var/lib/bramble/apps", check=True)
        site.add("shop", image="traefik/whoami")
        site.wait_for_problem("shop", "is on ramfs, which can't map user IDs")
        assert "can't map user IDs" in " ".join(site.first.run("bramble", "check").stdout.split())
        assert site.registry.blob_bytes == 0

        # What mount-data leaves if the card can't be written.
        site.first.run("mkdir", "-p", "/run/bramble-root/data/upper", check=True)
        site.bramble("app", "publish", "shop", site.folder("shop", {"price": "7"}))
        assert site.inside("shop", "cat /app/price; echo . >$STATE_DIRECTORY/new; cat $STATE_DIRECTORY/new") == "7."


@pytest.mark.parametrize("kind", ["docker", "oci"])
def test_an_image_comes_from_a_file(deb, kind):
    with site_of(1, deb) as site:
        site.registry.save("whoami", site.first.path("/root/whoami.tar"), kind)
        site.registry.stop()
        site.add("shop", port=8000)
        assert 'image = "file"' in site.refusal("app", "publish", "shop", "/root/whoami.tar")
        site.add("shop", image="file")
        site.rack.wait_until(lambda: site.image("shop").get("state") == "waiting", "it waits for its file")
        assert "on 1 node" in site.bramble("app", "publish", "shop", "/root/whoami.tar")
        assert "Hostname: shop" in site.get("/shop/")


def test_a_damaged_image_is_unpacked_again_and_a_backup_has_the_volumes(deb):
    with site_of(1, deb) as site:
        machine = site.first
        site.registry.push("whoami", WHOAMI, config=[*VOLUME, "--config.user=1000:1000"])
        site.add("shop", image="traefik/whoami")
        site.wait_live("shop")
        site.registry.stop()
        assert site.inside("shop", "id -u; echo saved >/data/note") == "1000"
        machine.systemctl("stop", "bramble-app@shop")
        # As after a boot.
        machine.run(
            "sh",
            "-ec",
            f"truncate -s -4096 {IMAGES}/*/root.squashfs; rm /run/bramble-containers/.shared/verified-*",
            check=True,
        )
        machine.systemctl("start", "bramble-app@shop")
        site.rack.wait_until(
            lambda: "damaged" in machine.run("journalctl", "-u", "bramble-app@shop").stdout, "it notices"
        )
        site.rack.wait_until(lambda: site.rack.http("/shop/", address=machine.address).status == 200, "it runs again")

        machine.run(
            "sh", "-ec", "bramble backup key >/root/key; bramble backup create /root/backup.tar.age", check=True
        )
        site.bramble("app", "remove", "shop", "--delete-state", "--yes")
        site.bramble("restore", "/root/backup.tar.age", "--key-file", "/root/key", "--app-state", "--yes")
        site.wait_live("shop")
        site.rack.wait_until(
            lambda: (
                site.rack.http("/shop/", address=machine.address).status == 200
                and site.inside("shop", "echo again >>/data/note; head -n 2 /data/note") == "saved\nagain"
            ),
            "the volume is back, and is the app's",
        )


def test_a_pull_and_a_rollout_go_on_without_their_node(deb):
    with site_of(3, deb) as site:
        site.registry.push("nginx", "docker.io/library/nginx:latest")
        site.registry.bytes_per_second = 3e5
        site.add("web", image="nginx")
        site.rack.wait_until(lambda: site.image("web").get("done_bytes", 0) > 1e6, "the status shows the download")
        site.rack.stays_true(lambda: not problems(site.first), "a first download is no problem", 2 * ROUND)
        puller = next(machine for machine in site.machines if machine.name == site.image("web")["node"])
        site.rack.pull(puller)
        site.registry.bytes_per_second = None
        site.wait_live("web", [machine for machine in site.machines if machine is not puller])
        site.rack.replug(puller)
        # It is killed while it unpacks, which must leave nothing that counts as an image.
        site.rack.wait_until(lambda: puller.run("pgrep", "umoci|mksquashfs").returncode == 0, "it unpacks", 200)
        os.kill(puller.daemon, signal.SIGKILL)
        puller.systemctl("kill", "--signal=KILL", "bramble-pack@*")
        site.wait_live("web")
        assert "nginx" in site.get("/web/", puller)


def test_the_copies_of_a_service_reach_each_other_by_name(deb):
    with site_of(2, deb) as site:
        first, second = site.machines
        site.registry.push("whoami", WHOAMI)
        site.define("service.7000", image="traefik/whoami", env={"WHOAMI_PORT_NUMBER": "7000"})
        site.add("client", image="traefik/whoami")
        site.wait_live("service-7000")
        site.wait_live("client")
        site.rack.wait_until(lambda: site.rack.http("/", port=7000).status == 200, "it has the floating address")
        for machine in site.machines:
            name = f"{machine.name}.internal"
            assert f"Hostname: {name}" in site.inside("client", f"wget -qO- http://{name}:7000/")
        assert "Hostname" in site.inside("client", f"wget -qO- http://{FLOATING}:7000/", second)
        answer = site.rack.http(
            "/cgi-bin/run",
            address=first.address,
            port=7000,
            method="POST",
            body=f"wget -qO- http://{second.name}.internal:7000/".encode(),
        )
        assert f"Hostname: {second.name}.internal" in answer.body.decode()


@needs_earlier_program
def test_an_older_node_passes_requests_on_and_leaves_the_release_alone(deb):
    with site_of(2, deb) as site:
        new, old = site.machines
        install_earlier_program(old)
        # The older node becomes the worker.
        for machine in (old, new):
            machine.systemctl("restart", "bramble")
            site.rack.wait_formed()
        site.registry.push("whoami", WHOAMI)
        site.add("shop", image="traefik/whoami", start_timeout="20s")
        site.wait_live("shop", [new])
        site.wait_for_condition("old_version", old.name)
        # After a start, it doesn't know yet that another node runs the release.
        for count in (1, 2):
            site.rack.wait_until(lambda count=count: old.journal().count("so it's taken back") == count, "it gives up")
            site.rack.stays_true(lambda: "Hostname" in site.get("/shop/", old), "it passes requests on", 5)
            old.systemctl("restart", "bramble")
