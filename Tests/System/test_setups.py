"""The manual's five setups, step by step in Chromium, on machines with the package and on cards."""

import contextlib
import os
import re
from pathlib import Path

import pytest
import setup_steps as steps
from card_homes import SLOWDOWN, CardWorld
from containers import WHOAMI, Site
from deploy.hugo_releases import LATEST, add_release, serving
from git_author import BLOG
from harness.cdn import start_cdn
from harness.dashboard import READ_ONLY_PASSWORD, browser, expect
from harness.dashboard_uploads import make_folder
from harness.garage import garage
from harness.hugo_site import HUGO_SITE, HUGO_THEME
from harness.tunnels import LINK, LINK_SECRET, SITE, no_visitor_fails, token
from homes.manual_reader import provider_at
from machine import ROOT
from machine_homes import PublicGitea, World
from setup_projects import HELLO, SHOP, VITE_SITE

URL = f"https://{SITE}/"
INSTALL = "sudo cloudflared service install "
WORLDS = [
    pytest.param(World, id="machines", marks=pytest.mark.longest(1200)),
    pytest.param(CardWorld, id="cards", marks=[pytest.mark.card, pytest.mark.longest(900 * SLOWDOWN)]),
]


@pytest.fixture(params=WORLDS)
def world(request, deb, monkeypatch):
    if Path(ROOT, "etc/debian_version").read_text().startswith("12."):
        pytest.skip("container images need Debian 13")
    monkeypatch.setattr(steps, "PATIENCE", 1000 * request.param.patience)
    monkeypatch.setattr("harness.dashboard.TIMEOUT", 200 * request.param.patience)
    with contextlib.ExitStack() as stack:
        yield request.param(stack, deb)


def hugo_theme():
    """The files of the theme in the folder THEME, or of our own."""
    if not (folder := os.environ.get("THEME")):
        return HUGO_THEME
    files = (path for path in Path(folder).rglob("*") if path.is_file() and ".git" not in path.parts)
    return {str(path.relative_to(folder)): path.read_bytes() for path in files}


def test_a_node_server_answers_on_three_pis_in_turn(world, tmp_path):
    world.registry.push("node", "docker.io/library/node:22-slim")
    home = world.add_home("home", 3)
    site = Site(home, world.registry, home.machines)
    with world.open_dashboard(home) as dashboard:
        steps.drop_app(dashboard, make_folder(tmp_path / "hello", {"server.js": HELLO}))
        world.allow_slow_start(home, "hello")
        steps.answer_in_turn(dashboard, "hello")
        steps.set_read_only_password(dashboard, READ_ONLY_PASSWORD)
    site.wait_live("hello")
    with browser(home, home.floating) as dashboard:
        dashboard.sign_in(READ_ONLY_PASSWORD)
        requests = steps.open_statistics(dashboard, "hello")
        # All from one Pi, which would otherwise answer them itself.
        for _ in range(12):
            site.get("/hello/")
        expect(requests).to_have_text(["12", "4", "4", "4"])
    assert [home.http(f"/.bramble/{page}", home.floating).status for page in ("api/status", "metrics")] == [200, 200]


def test_webhooks_deploy_a_site_and_an_app_that_survive_a_restart(world):
    internet, secrets = world.internet, {"main-site": "sixteen-ripe-plums", "shop": "sixteen-ripe-pears"}
    world.start_cloudflare()
    world.registry.push("node", "docker.io/library/node:22")
    cluster = world.add_data_site("home", 3)
    home = cluster.rack

    def accepted_webhooks():
        metrics = "".join(cluster.get("/.bramble/metrics", machine) for machine in home.machines)
        return sum(map(int, re.findall(r'bramble_webhooks_total\{.*"accepted".*\} (\d+)', metrics)))

    with PublicGitea(world.providers) as gitea, world.open_dashboard(home) as dashboard:
        site, shop = gitea.repository("site"), gitea.repository("shop")
        site.push(VITE_SITE)
        shop.push(SHOP)
        steps.add_tunnel(dashboard, INSTALL + token())
        steps.follow_repository(dashboard, site.url, secrets["main-site"])
        steps.add_app_with_database(dashboard)
        world.allow_slow_start(home, "shop")
        steps.add_engines(dashboard, world.engines)
        steps.follow_app(dashboard, shop.url, secrets["shop"])
        world.wait_served(URL, "PLUMS")
        assert internet.visitor.get(f"{URL}shop/add", timeout=60).body == b"Pears: 1"

        for repository, (name, secret) in zip((site, shop), secrets.items(), strict=True):
            repository.add_webhook(f"{URL}.bramble/hook/{name}", secret)
            repository.push({"title.txt": "Quinces"})
        home.wait_until(lambda: accepted_webhooks() == 2, "both webhooks have come through the tunnel")
        world.wait_served(URL, "QUINCES")
        world.wait_served(f"{URL}shop/", "Quinces: 1")

        cluster.wait_live("shop")
        steps.wait_for_copies(dashboard)
        primary = cluster.wait_copies()
        with no_visitor_fails(internet, URL), no_visitor_fails(internet, f"{URL}shop/"):
            with world.restarting(cluster, primary):
                steps.drain_and_restart(dashboard, primary.name)
            steps.resume(dashboard, primary.name)
            cluster.wait_live("shop")
            steps.wait_for_copies(dashboard)
        assert internet.visitor.get(f"{URL}shop/add", timeout=60).body == b"Quinces: 2"


def test_a_hugo_blog_is_served_from_two_homes_without_an_open_port(world, tmp_path):
    world.start_cloudflare()
    add_release(tmp_path, LATEST, Path(os.environ["HUGO"]).read_bytes() if os.environ.get("HUGO") else world.hugo())
    with PublicGitea(world.providers) as gitea, serving(tmp_path, gitea) as releases:
        blog, theme = gitea.repository("blog"), gitea.repository("theme")
        blog.add_submodule("themes/plain", theme.url, theme.push(hugo_theme()))
        blog.push(HUGO_SITE | {"hugo.toml": HUGO_SITE["hugo.toml"].replace('"/"', f'"{URL}"')})
        world.registry.environment.append(f"BRAMBLE_HUGO_RELEASES={releases}")
        home = world.add_home("home", 2, cgnat=True)
        with world.open_dashboard(home) as dashboard:
            steps.follow_repository(dashboard, blog.url)
            steps.add_tunnel(dashboard, INSTALL + token())
            steps.add_link_tunnel(dashboard, INSTALL + token(LINK_SECRET))
            code = steps.invite_parents(dashboard, LINK)
        with world.open_dashboard(world.add_home("parents", 1, cgnat=True)) as dashboard:
            steps.join_home(dashboard, code)
        world.wait_served(f"{URL}plums/", "<em>ripe</em>", "home", "parents")
        blog.push({"content/pears.md": "---\ntitle: Pears\n---\nThey are *hard*.\n"})
        world.wait_served(f"{URL}pears/", "<em>hard</em>", "home", "parents")
        world.internet.cut(home)
        world.wait_served(f"{URL}pears/", "<em>hard</em>", "parents")


def test_a_pi_stands_by_for_a_vps_with_a_jekyll_blog(world):
    internet = world.internet
    internet.start_stun()
    # The name would take ten minutes to move to the VPS.
    settings = {"https": {"issuer": internet.start_pebble().directory}, "dns": {"fail_back": "10s"}}
    world.registry.push("ruby", "docker.io/library/ruby:3.3")
    with (
        PublicGitea(world.providers) as gitea,
        garage(world.providers, address=gitea.address) as bucket,
        provider_at(internet, "route53", "route53.amazonaws.com") as route53,
    ):
        blog = gitea.repository("blog")
        blog.push(BLOG)
        home = world.add_home("home", 1, settings)
        with world.open_dashboard(home) as dashboard:
            steps.follow_repository(dashboard, blog.url)
            steps.add_mirror(dashboard, **bucket.fields(direct=True))
            world.forward_ports(home)
            key = route53.credentials
            steps.use_route_53(dashboard, SITE, key["access_key_id"], key["secret_access_key"])
            steps.get_certificate(dashboard, SITE)
            vps = world.rent_server("vps")
            vps.install_and_join(world.deb, steps.invite_server(dashboard, "vps", vps.public_address))
            steps.wait_for_name_at(dashboard, "vps")
        blog.push({"_config.yml": "title: Pears\n"})
        world.wait_served(URL, "PEARS", "vps")
        internet.wait_until(lambda: b"PEARS" in bucket.visit("/").body, "the bucket has it", world.patience)
        vps.nodes[0].kill()
        world.wait_served(URL, "PEARS", "home")


def test_a_cdn_finds_the_container_in_the_cloud_when_the_home_is_offline(world):
    internet = world.internet
    settings = {"https": {"issuer": internet.start_pebble().directory}}
    world.registry.push("whoami", WHOAMI)
    home, cloud = world.add_home("home", 2, settings), world.rent_server("cloud")
    world.forward_ports(home)
    for place in (home, cloud):
        internet.dns.set(f"{place.name}.example.org", "A", place.public_address)
    with world.open_dashboard(home) as dashboard:
        code = steps.invite_server(dashboard, "cloud", "cloud.example.org", only_follows=True)
        cloud.install_and_join(world.deb, code)
        steps.get_certificate(dashboard, "home.example.org", "cloud.example.org")
        steps.add_container(dashboard)
        world.allow_slow_start(home, "whoami")
    start_cdn(internet, SITE)
    world.wait_served(f"{URL}whoami/", "Hostname", "home")
    world.wait_served("https://cloud.example.org/whoami/", "Hostname", "cloud")
    internet.cut(home)
    world.wait_served(f"{URL}whoami/", "Hostname", "cloud")
