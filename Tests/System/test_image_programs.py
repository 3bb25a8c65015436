"""Folders that run in an image, and builds in one."""

import json
import re
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from computer import Computer
from containers import WHOAMI, site_of
from deploy.hugo_releases import add_release, serving
from git_author import BLOG, Author, has_repository
from harness.dashboard import expect, open_dashboard
from harness.dashboard_uploads import choose, drop, make_folder, zipped
from harness.gitea import Gitea
from manual_steps import has
from node import PROJECT

SERVER = """
require("http").createServer((request, response) => {
  response.end(`${TEXT} from ${require("os").userInfo().username} in ${process.cwd()}`)
}).listen(8000, "127.0.0.1")
"""
PYTHON_SERVER = """
from http.server import BaseHTTPRequestHandler, HTTPServer
class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b"HTTP/1.0 200 OK\\r\\n\\r\\nHello")
HTTPServer(("", 8080), Handler).serve_forever()
"""
DOTNET_PROJECT = {
    "Shop.csproj": '<Project Sdk="Microsoft.NET.Sdk.Web"><PropertyGroup><TargetFramework>net10.0</TargetFramework>'
    "<ImplicitUsings>enable</ImplicitUsings><UseAppHost>false</UseAppHost></PropertyGroup></Project>",
    "Program.cs": 'var app = WebApplication.Create(args); app.MapGet("/", () => "Hello"); app.Run();',
}
# The lab has no npm registry, so the project brings its own generator.
VITE_PROJECT = {
    "package.json": b'{"scripts": {"build": "vite build"}, "devDependencies": {"vite": "file:vite"}}',
    "vite/package.json": b'{"name": "vite", "version": "6.0.0", "bin": "vite.js"}',
    "vite/vite.js": b'#!/usr/bin/env node\nconst fs = require("fs"); fs.mkdirSync("dist");'
    b'fs.writeFileSync("dist/index.html", fs.readFileSync(".title") + " at " + process.env.URL)',
    "index.html": b'<script type="module" src="/main.ts"></script>',
    "node_modules/vite/package.json": b"for another processor",
    ".nvmrc": b"20",
}
HUGO_PROJECT = {
    "go.mod": b"module example.org/blog\nrequire example.org/theme v0.0.0\nreplace example.org/theme => ./theme\n",
    "hugo.toml": b'title = "Pears"\n[[module.imports]]\npath = "example.org/theme"\n',
    "content/_index.md": b"",
    "theme/go.mod": b"module example.org/theme\n",
    "theme/layouts/index.html": b"{{ site.Title | upper }}",
}


def test_a_folder_runs_in_the_image_that_bramble_proposes(deb):
    with site_of(1, deb) as site:
        site.registry.push("node", "docker.io/library/node:22-slim")
        folder = site.folder("hello", {"server.js": SERVER.replace("${TEXT}", "Hello")})
        site.add("hello", port=8000)
        proposal = site.refusal("app", "publish", "hello", folder)
        assert 'image = "node:22-slim", command = "node server.js" and port = 8000' in proposal
        site.add("hello", image="node:22-slim", command="node server.js", port=8000)
        site.rack.wait_until(lambda: site.image("hello").get("state") == "waiting", "it waits for its folder")
        site.wait_for_condition("app_down", "it waits for its files")
        assert site.registry.blob_bytes < 100_000
        assert "on 1 node" in site.bramble("app", "publish", "hello", folder)
        assert site.get("/hello/") == "Hello from root in /app"

        site.registry.stop()
        site.folder("hello", {"server.js": SERVER.replace("TEXT", 'require("./built.json")')})
        build = (
            "echo x >>$HOME/count && node -p \"'\\\"' + fs.readFileSync('/cache/count').length + '\\\"'\" >built.json"
        )
        site.bramble("config", "set", "app.hello.build", build)
        site.wait_live("hello")
        site.bramble("app", "publish", "hello", folder)
        assert site.get("/hello/").startswith("4 from"), "the second build finds the cache of the first"
        site.bramble("config", "set", "app.hello.build", "yarn install")
        site.wait_for_problem("hello", "needs the program yarn, which the image doesn't have")
        assert site.get("/hello/").startswith("4 from")


@pytest.mark.longest(600)
def test_a_lone_server_js_needs_one_drop_even_if_the_first_pull_fails(deb, tmp_path):
    with site_of(3, deb) as site, open_dashboard(site.rack) as dashboard:
        site.registry.push("whoami", WHOAMI)
        dashboard.go("apps")
        dashboard.button("Try a sample").click()
        expect(dashboard.page.locator(".card.image")).to_contain_text("Ready")
        site.wait_live("whoami")

        site.registry.bytes_per_second = 20e6
        (tmp_path / "server.js").write_text(SERVER.replace("${TEXT}", "Hello"))
        dashboard.go("apps")
        dashboard.page.locator(".upload [name=archive]").set_input_files(tmp_path / "server.js")
        expect(dashboard.page.locator(".upload")).to_contain_text("This looks like Node.js")
        dashboard.button("Add and run it").click()
        expect(dashboard.page.locator(".upload")).to_contain_text("has no image node:22-slim")
        site.registry.push("node", "docker.io/library/node:22-slim")
        dashboard.button("Try again").click()
        expect(dashboard.page.locator(".upload .image-progress")).to_be_visible()
        expect(dashboard.page.locator(".upload[data-state=done]")).to_contain_text("Your app is live", timeout=300_000)
        assert all(site.get("/server/", machine).startswith("Hello") for machine in site.machines)
        link = dashboard.page.get_by_role("link", name="Open your app").get_attribute("href")
        assert re.fullmatch(r"http://[\d.]+/server/?", link)
        assert dashboard.findings("an app with an image") == []


@pytest.mark.longest(600)
def test_the_page_of_an_app_says_why_its_update_was_taken_back(deb, tmp_path):
    with site_of(1, deb) as site, open_dashboard(site.rack) as dashboard, ThreadPoolExecutor(1) as pool:
        site.registry.push("node", "docker.io/library/node:22-slim")
        site.add("hello", image="node:22-slim", command="node server.js", port=8000, start_timeout="30s")
        # A slow start, so that the page shows the rollback.
        server = "setTimeout(() => {" + SERVER.replace("${TEXT}", "Hello") + "}, 10_000)"
        site.bramble("app", "publish", "hello", site.folder("hello", {"server.js": server}))
        dashboard.go("apps/hello")
        main, card = dashboard.page.locator("main"), dashboard.page.locator(".card.image")
        for text, reason in (
            (server.replace("8000", "8080"), "listens on port 8080, not on 8000. Set the app's port."),
            ('require("express")', "has ended, or listens on no port."),
        ):
            # The command only returns after the rollback.
            refusal = pool.submit(site.refusal, "app", "publish", "hello", site.folder("hello", {"server.js": text}))
            expect(main).to_contain_text("The earlier one starts again.", timeout=400_000)
            refusal.result()
            expect(card).to_contain_text(reason)
            site.wait_live("hello")
            expect(main).to_contain_text("The earlier one keeps running.")
        # The failure of a setting doesn't replace that of the release.
        site.bramble("config", "set", "app.hello.port", "8080")
        site.wait_for_condition("app_rejected", "with its new")
        site.bramble("config", "undo")
        site.wait_live("hello")
        expect(card).to_contain_text(reason)
        expect(card).not_to_contain_text("only a runtime")
        site.bramble("app", "publish", "hello", site.folder("hello", {"server.js": server + "// 2"}))
        expect(card).not_to_contain_text("didn't answer")


def build_and_publish(dashboard, generator):
    box = dashboard.page.locator(".upload")
    expect(box).to_contain_text(f"This looks like {generator}")
    dashboard.button("Build and publish it").click()
    expect(box).to_contain_text("Building your site")
    expect(box).not_to_contain_text("Building your site", timeout=300_000)
    return box


@pytest.mark.longest(900)
def test_the_dropped_sources_of_a_site_are_built(deb, tmp_path):
    with site_of(1, deb) as site, open_dashboard(site.rack) as dashboard:
        dashboard.go("sites")
        project = make_folder(tmp_path / "shop", VITE_PROJECT)
        drop(dashboard, project)
        expect(build_and_publish(dashboard, "Vite")).to_contain_text("node:20")

        site.registry.push("node", "docker.io/library/node:20")
        dashboard.button("Choose other files").click()
        drop(dashboard, project)
        expect(build_and_publish(dashboard, "Vite").locator("pre")).to_contain_text("ENOENT")
        assert dashboard.findings("a failed build") == []

        site.registry.stop()
        (project / ".title").write_text("Quinces")
        dashboard.button("Choose other files").click()
        choose(dashboard, project)
        expect(build_and_publish(dashboard, "Vite")).to_contain_text("Your site is live")
        assert site.get("/").startswith("Quinces at http://")


@pytest.mark.longest(900)
def test_a_zip_with_hugo_modules_is_built(deb, tmp_path):
    if not shutil.which("micromamba"):
        pytest.skip("a Hugo without Debian's libraries comes from conda-forge, and there is no micromamba")
    command = ["micromamba", "create", "--quiet", "--yes", "--prefix", tmp_path / "hugo", "--channel", "conda-forge"]
    subprocess.run([*command, "--no-deps", "hugo"], check=True)
    source = Path(PROJECT, "Sources/Admin/Settings/Values/HugoVersion.swift").read_text()
    version = ".".join(re.search(r"recent = .*\[(\d+), (\d+), (\d+)\]", source).groups())
    add_release(tmp_path, version, (tmp_path / "hugo/bin/hugo").read_bytes())
    with site_of(1, deb) as site, Gitea(site.rack) as gitea, serving(tmp_path, gitea) as url:
        site.registry.push("golang", "docker.io/library/golang:1")
        site.first.systemctl("set-environment", f"BRAMBLE_HUGO_RELEASES={url}")
        site.first.systemctl("restart", "bramble")
        site.rack.wait_formed()
        (tmp_path / "blog.zip").write_bytes(zipped({f"blog/{name}": text for name, text in HUGO_PROJECT.items()}))
        with open_dashboard(site.rack) as dashboard:
            dashboard.go("sites")
            drop(dashboard, tmp_path / "blog.zip")
            expect(build_and_publish(dashboard, "Hugo with modules")).to_contain_text("Your site is live")
        assert "PEARS" in site.get("/")


def test_an_app_changes_between_a_program_and_an_image(deb):
    with site_of(1, deb) as site:
        site.registry.push("python", "docker.io/library/python:3")
        run = '#!/bin/sh\ncd "$STATE_DIRECTORY" && id -u >>starts && exec python3 -m http.server "$PORT"\n'
        folder = site.folder("files", {"run": run})
        site.first.run("chmod", "+x", f"{folder}/run", check=True)
        site.add("files", port=8000)
        site.bramble("app", "publish", "files", folder)
        site.bramble("config", "set", "app.files.image", "python:3")
        site.wait_live("files")
        site.bramble("app", "rollback", "files")
        assert [int(user) > 0 for user in site.get("/files/starts").split()] == [True, False, True]


def test_a_pushed_jekyll_blog_is_built_in_an_image(deb, tmp_path):
    with site_of(1, deb) as site:
        machine = site.first
        site.registry.push("ruby", "docker.io/library/ruby:3.3")
        (tmp_path / "public").mkdir()
        for name, text in BLOG.items():
            (tmp_path / "public" / name).write_text(text)
        site.rack.wait_until(lambda: has_repository(machine), "there is a repository")
        author = Author(Computer(tmp_path, machine))
        machine.run("sh", "-c", "rm /usr/bin/jekyll /usr/bin/ruby", check=True)
        for key, value in (
            ("image", "ruby:3.3"),
            ("folder", "_site"),
            ("build", "bundle install && bundle exec jekyll build"),
        ):
            site.bramble("config", "set", f"git.{key}", value)
        author.push("ssh://root@oak.local/var/lib/bramble/site.git")
        assert has(machine, "/", b"PLUMS")
        site.bramble("config", "unset", "git.image")
        site.rack.wait_until(lambda: not site.packed(machine), "the unused image is removed")


def test_a_new_source_gets_the_image_that_its_generator_needs(deb):
    with site_of(1, deb) as site, Gitea(site.rack) as gitea:
        site.registry.push("ruby", "docker.io/library/ruby:3.3")
        site.first.run("sh", "-c", "rm /usr/bin/jekyll /usr/bin/ruby", check=True)
        blog = gitea.repository("blog")
        blog.push(BLOG)
        site.bramble("source", "add", blog.url)
        assert has(site.first, "/", b"PLUMS") and "ruby:3.3" in site.bramble("config", "get", "source.main-site.image")


@pytest.mark.longest(600)
def test_gitea_keeps_its_volumes_as_its_own_user(deb):
    with site_of(1, deb) as site:
        site.registry.push("gitea", "docker.io/gitea/gitea:1-rootless")
        site.add("git", image="gitea/gitea:1-rootless")
        site.wait_live("git")
        assert "Gitea" in site.get("/git/")
        owners = site.first.run("find", "/var/lib/private/bramble-app/git/volumes", "-type", "f", "-printf", "%U\\n")
        assert set(owners.stdout.split()) == {"1000"}


@pytest.mark.longest(900)
@pytest.mark.parametrize(
    ("image", "reference", "files"),
    [
        ("python", "docker.io/library/python:3.13-slim", {"requirements.txt": "", "app.py": PYTHON_SERVER}),
        ("dotnet", "mcr.microsoft.com/dotnet/sdk:10.0", DOTNET_PROJECT),
    ],
    ids=["python", "dotnet"],
)
def test_the_proposed_settings_run_the_project(deb, image, reference, files):
    with site_of(1, deb) as site:
        site.registry.push(image, reference.replace("mcr.microsoft.com", "ghcr.io"))
        folder = site.folder("shop", files)
        site.add("shop", port=8000)
        proposal = site.refusal("app", "publish", "shop", folder).replace("mcr.microsoft.com", "ghcr.io")
        site.add("shop", **{key: json.loads(value) for key, value in re.findall(r'(\w+) = ("[^"]*"|\d+)', proposal)})
        site.bramble("app", "publish", "shop", folder)
        assert site.get("/shop/") == "Hello"


@pytest.mark.longest(900)
def test_the_manuals_replica_set_keeps_a_write_when_its_primary_is_unplugged(deb):
    manual = Path(PROJECT, "docs/reference/images.md").read_text()
    members = re.findall(r"`rs\.initiate\((.*)\)`", manual)[0]
    for name, ours in (("pi-oak", "n1"), ("pi-elm", "n2"), ("pi-ash", "n3")):
        members = members.replace(name, ours)
    with site_of(3, deb) as site:

        def mongo(machine, code):
            client = f"pymongo.MongoClient({machine.address!r}, directConnection=True)"
            script = f"import pymongo; client = {client}; print({code})"
            command = ["ip", "netns", "exec", site.rack.client, sys.executable, "-c", script]
            return subprocess.run(command, capture_output=True, text=True, check=True, timeout=90).stdout.strip()

        def primary(machines):
            return site.rack.wait_until(
                lambda: next(
                    (
                        machine
                        for machine in machines
                        if mongo(machine, "client.admin.command('hello')['isWritablePrimary']") == "True"
                    ),
                    None,
                ),
                "one is primary",
                120,
            )

        site.registry.push("mongo", "docker.io/library/mongo:8")
        site.define("service.27017", image="mongo:8", command=re.findall(r'command = "(mongod .*)"', manual)[0])
        site.wait_live("service-27017")
        mongo(site.first, f"client.admin.command('replSetInitiate', {members})")
        old = primary(site.machines)
        mongo(old, "client.get_database('shop', write_concern=pymongo.WriteConcern(w=3)).plums.insert_one({})")
        site.rack.pull(old)
        assert (
            mongo(
                primary([machine for machine in site.machines if machine is not old]),
                "client.shop.plums.count_documents({})",
            )
            == "1"
        )
