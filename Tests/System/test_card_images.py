"""Container images on cards with 1 GB. Booting and unpacking are slow, so one test does all steps for a cluster."""

import json
import os
import shlex

import pytest
from card_cluster import set_long_timeouts, succeed
from cards import BOOT, customized, failed_units, image, leader, page
from computer import Owner
from containers import IMAGES, WHOAMI, add_home
from dhcp import Dnsmasq
from git_author import BLOG
from guest import Bench
from harness.dashboard import PASSWORD, browser, expect
from harness.dashboard_uploads import drop, make_folder
from machine import ROOT, Machine
from registry import HOST, Registry

pytestmark = pytest.mark.card

SERVER = b'require("http").createServer((_, response) => response.end("VERSION")).listen(8000)'
# Emulation makes unpacking and starting tens of times slower.
PATIENCE = 3600


def switch_on(guests, registry=None):
    """A card forgets the lab's registry with each start. Without `registry`, it can't pull."""
    for guest in guests:
        guest.start(memory=1024)
    for guest in guests:
        guest.boot(BOOT)
        for path, text in registry.additions().items() if registry else ():
            guest.run(f"printf %s {shlex.quote(text)} >>{path}")


def runs(guest, path, text, app):
    """Whether the card's own copy of an app answers with this text."""
    has_container = guest.run(f"systemctl is-active bramble-app@{app}") == "active"
    answer = page(guest, path) if has_container else ""
    return text in answer and f"x-served-by: {guest.run('hostname')}" in answer.lower()


@pytest.mark.longest(4 * PATIENCE)
def test_a_dropped_server_and_a_pushed_blog_survive_power_cuts(tmp_path, monkeypatch):
    monkeypatch.setattr("harness.dashboard.TIMEOUT", 300_000)
    owner = Owner(tmp_path)
    owner.patience = PATIENCE
    card = customized(str(tmp_path / "card.img"), "--key", "new", "--ssh-key", str(tmp_path / "key.pub"))
    with Bench(3, card) as bench, Dnsmasq(bench, lifetime="12h"), Registry(bench, ["arm64"]) as registry:
        registry.push("node", "docker.io/library/node:22-slim")
        registry.push("ruby", "docker.io/library/ruby:3.3")
        for guest in bench.guests:
            set_long_timeouts(guest, "")
        bench.guests[0].write_boot("admin-password.txt", PASSWORD)
        switch_on(bench.guests, registry)
        address, first, others = leader(bench)
        bench.wait_until(
            lambda: json.loads(bench.http("/api/setup", address, port=7380).body)["has_password"], "it has one", BOOT
        )
        with browser(bench, address) as dashboard:
            dashboard.sign_in()

            registry.bytes_per_second = 200e3
            dashboard.go("apps")
            drop(dashboard, make_folder(tmp_path / "hello", {"server.js": SERVER.replace(b"VERSION", b"One")}))
            dashboard.button("Add and run it").click()
            expect(dashboard.page.locator(".upload .image-progress")).to_contain_text("MB of")
            succeed(others[0], "bramble config set app.hello.start_timeout 10min")
            first.kill()
            registry.bytes_per_second = None
            expect(dashboard.page.locator(".upload")).to_contain_text("Your app is live", timeout=1000 * PATIENCE)

            # It gets the image from the others, and loses its power again while it writes the squashfs.
            switch_on([first])
            bench.wait_until(lambda: first.run("pgrep mksquashfs"), "it packs the image", PATIENCE)
            first.kill()
            switch_on([first])
            bench.wait_until(lambda: runs(first, "/hello/", "One", "hello"), "it runs the app", PATIENCE)

            succeed(others[0], "bramble config set app.hello.balance round-robin")
            dashboard.go("apps/hello/statistics")
            requests = dashboard.page.get_by_role("row", name="succeeded (2xx)").get_by_role("cell")

            def all_answer():
                before = [int(count) for count in requests.all_inner_texts()[1:] if count.isdigit()]
                assert all(bench.http("/hello/", address=address, timeout=60).body == b"One" for _ in range(9))
                return len(before) == 3 and min(before) >= 9

            bench.wait_until(all_answer, "the statistics count the answers of three Pis", BOOT)
            succeed(others[0], "bramble config unset app.hello.balance")

            address, holder, (victim, bystander) = leader(bench)
            dashboard.go("apps/hello")
            drop(dashboard, make_folder(tmp_path / "hello", {"server.js": SERVER.replace(b"VERSION", b"Two")}))
            expect(dashboard.page.locator(".upload")).to_contain_text("Your app is starting")
            started = victim.run("cat /run/bramble-apps/hello.env")
            bench.wait_until(lambda: victim.run("cat /run/bramble-apps/hello.env") != started, "it restarts", BOOT)
            victim.kill()
            for guest in (holder, bystander):
                bench.wait_until(lambda guest=guest: runs(guest, "/hello/", "Two", "hello"), "the rest go on", BOOT)
            # Those of the requests that the power cuts broke off.
            dashboard.errors.clear()
        switch_on([victim])
        bench.wait_until(lambda: runs(victim, "/hello/", "Two", "hello"), "it catches up", BOOT)
        limit = victim.run("cat /sys/fs/cgroup/system.slice/*/bramble-app@hello.service/memory.max")
        assert 300 << 20 < int(limit) < 410 << 20

        # The only card that has never lost its power, and so still knows the registry.
        builder = next(guest for guest in others if guest is not victim)
        owner.connect(bench.client, next(own for own in builder.addresses() if own != address))
        make_folder(tmp_path / "blog", {name: text.encode() for name, text in BLOG.items()})
        build = "bundle install && bundle exec jekyll build"
        for key, value in {"image": "ruby:3.3", "folder": "_site", "build": build, "time_limit": "60min"}.items():
            succeed(builder, f"bramble config set git.{key} {shlex.quote(value)}")
        owner.paste("""
cd blog; git init --quiet --initial-branch=main; git add .
git -c user.name=Ada -c user.email=ada@example.org commit --quiet --message=First
git push ssh://root@oak.local/var/lib/bramble/site.git main""")
        for guest in bench.guests:
            bench.wait_until(lambda guest=guest: "PLUMS" in page(guest), "it serves the blog", BOOT)
            assert failed_units(guest) == "" and guest.run("journalctl -k | grep -c 'Out of memory'") == "0"


class MixedBench(Bench):
    node_type = Machine


@pytest.mark.skipif(HOST != "amd64" or not os.path.isdir(ROOT), reason="needs the PC of `make system-test`")
def test_each_home_gets_the_image_for_its_processor(deb):
    with MixedBench(1, image()) as bench, Dnsmasq(bench), Registry(bench, ["amd64", "arm64"]) as registry:
        registry.push("whoami", WHOAMI)
        registry.push("whoami", "docker.io/you/old:1", version="first")
        (card,) = bench.guests
        switch_on([card])
        server = add_home(bench, registry, deb)

        def bramble(*words):
            return server.run("bramble", *words, check=True, timeout=BOOT).stdout

        # One app is older than the link, and its tag has moved since.
        app = '{ path = "/old", strip = true, image = "you/old:1", start_timeout = "5min" }'
        bramble("config", "set", "app.old", app)
        bench.wait_until(lambda: bench.http("/old/", address=server.address).status == 200, "the server runs it", BOOT)
        registry.push("whoami", "docker.io/you/old:1", version="moved")
        code = json.loads(bramble("home", "invite", "parents", "--address", server.address, "--json"))["code"]
        succeed(card, f"bramble home join {code} --yes")
        bench.wait_until(
            lambda: any(it.get("reachable") and it["name"] == "parents" for it in server.status().report["homes"]),
            "the homes are linked",
            BOOT,
        )
        bench.wait_until(lambda: runs(card, "/old/", "Hostname: old", "old"), "its image is fetched later", BOOT)
        app = '{ path = "/web", strip = true, image = "traefik/whoami", start_timeout = "5min" }'
        bramble("config", "set", "app.web", app)
        bench.wait_until(lambda: runs(card, "/web/", "Hostname: web", "web"), "it runs without a registry", BOOT)
        bench.wait_until(lambda: bench.http("/web/", address=server.address).status == 200, "the server runs it")
        assert b"Version: first" in bench.http("/old/", address=server.address).body
        packed = card.run(f"ls {IMAGES}").split() + server.run("ls", IMAGES).stdout.split()
        assert len(set(packed)) == len(packed) == 3, "only the server's version of you/old has its own layer"
