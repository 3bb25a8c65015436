"""Following a repository with the package: the fetch unit under systemd, and Debian's Hugo and Jekyll."""

import json
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import urljoin, urlsplit

import pytest
from deploy.hugo_releases import LATEST, add_release, serving
from harness.gitea import Gitea
from harness.hugo_site import HUGO_SITE, HUGO_THEME
from machine import Machine
from manual_steps import has


@pytest.fixture
def gitea(installed: Machine) -> Iterator[Gitea]:
    with Gitea(installed.lab) as server:
        installed.lab.wait_formed()
        yield server


def source(machine: Machine, *words: str) -> str:
    return machine.run("bramble", "source", *words, check=True, timeout=240).stdout


def test_hugo_builds_with_a_deploy_key_and_polls_leave_no_trace(installed: Machine, gitea: Gitea) -> None:
    blog, theme = gitea.repository("blog", private=True), gitea.repository("theme")
    blog.add_submodule("themes/plain", theme.url, theme.push(HUGO_THEME))
    blog.use_lfs("*.jpg")
    blog.commit(HUGO_SITE, "Write about plums")
    look = "hugo; ls /var/lib/private/bramble-fetch/git /var/lib/bramble-fetch/git/ >public/cache.txt; true"
    blog.push({"look": look})
    blog.add_deploy_key(json.loads(source(installed, "key", blog.ssh_url, "--json"))["key"])
    source(installed, "add", blog.ssh_url, "--build", "sh look", "--folder", "public", "--interval", "10s")
    source(installed, "deploy")
    assert has(installed, "/plums/", b"Write about plums") and has(installed, "/plum.jpg", b"a picture")
    assert installed.run("ls", "/var/lib/bramble-fetch/git/").stdout == "cache\n"
    assert installed.lab.http("/cache.txt", address=installed.address).body == b""

    def polls() -> int:
        return int(installed.systemctl("show", "--value", "--property=NAccepted", "bramble-fetch.socket"))

    def traces() -> tuple[str, str]:
        files = installed.run("find", "/var/tmp", "/var/lib/private/bramble-fetch", "-printf", "%p %C@\\n").stdout
        return files, installed.run("journalctl", "--quiet", "--unit=bramble-fetch*").stdout

    def wait_for_polls(count: int) -> None:
        goal = polls() + count
        installed.lab.wait_until(lambda: polls() >= goal, "it polls", timeout=180)

    wait_for_polls(1)
    before = traces()
    wait_for_polls(2)
    assert traces() == before
    assert installed.run("stat", "--format=%U %a", "/run/bramble-fetch.sock").stdout == "bramble 600\n"


def test_the_daemon_downloads_hugo_and_the_build_unit_runs_it(installed: Machine, gitea: Gitea, tmp_path: Path) -> None:
    add_release(tmp_path, LATEST, Path(installed.path("/usr/bin/hugo")).read_bytes())
    blog = gitea.repository("blog")
    blog.push({"hugo.toml": "", "layouts/index.html": '{{ "built" | title }}'})
    with serving(tmp_path, gitea) as url:
        installed.systemctl("set-environment", f"BRAMBLE_HUGO_RELEASES={url}")
        installed.systemctl("restart", "bramble")
        installed.lab.wait_formed()
        source(installed, "add", blog.url, "--build", "hugo && command -v hugo >public/path.txt", "--folder", "public")
    assert has(installed, "/", b"Built") and has(installed, "/path.txt", b"/var/tmp/")


def test_the_daemon_and_the_fetch_unit_resolve_names_in_local(installed: Machine, gitea: Gitea) -> None:
    blog = gitea.repository("blog")
    blog.push({"index.html": "Found"})
    address = urlsplit(blog.url).hostname
    Path(installed.path("/etc/avahi/hosts")).write_text(f"{address} homeassistant.local\n")
    installed.systemctl("restart", "avahi-daemon.service")
    installed.lab.wait_until(lambda: address in installed.run("getent", "ahosts", "homeassistant.local").stdout, "mDNS")
    url = blog.url.replace(address, "homeassistant.local")
    source(installed, "add", url)
    assert has(installed, "/", b"Found")
    script = f"echo {urljoin(url, '/')} | bramble alert add heartbeat && bramble alert test heartbeat"
    installed.run("sh", "-c", script, check=True)


def test_jekyll_builds_a_site(installed: Machine, gitea: Gitea) -> None:
    blog = gitea.repository("blog")
    files = {
        "_config.yml": "title: Garden\n",
        "_layouts/page.html": "<h1>{{ site.title }}</h1>{{ content }}",
        "index.md": "---\nlayout: page\n---\nPlums are *ripe*.\n",
    }
    blog.push(files)
    source(installed, "add", blog.url, "--build", "jekyll build", "--folder", "_site")
    assert has(installed, "/", b"<h1>Garden</h1><p>Plums are <em>ripe</em>")
    blog.push({"Gemfile": 'gem "github-pages"\n', "index.md": "---\n---\nPears\n"})
    source(installed, "add", blog.url, "--build", "JEKYLL_NO_BUNDLER_REQUIRE=true jekyll build", "--folder", "_site")
    assert has(installed, "/", b"Pears")
