"""The script that fetches repositories, against a real Gitea: credentials, submodules, LFS, limits and errors."""

import contextlib
import http.server
import itertools
import os
import shutil
import socket
import subprocess
import threading
from pathlib import Path

import pytest
from deploy import fetcher
from harness.gitea import Gitea
from harness.sandboxes import Sandboxes
from lab import Lab
from namespace import ip, socket_in, within

# A second address of the lab's client.
OTHER_HOST = "10.77.0.201"
numbers = itertools.count()


@pytest.fixture(scope="module")
def gitea():
    with Lab(1) as lab, Gitea(lab) as server:
        ip("address", "add", f"{OTHER_HOST}/24", "dev", "eth0", inside=lab.client)
        # An address such as git@host:path has no port.
        rule = "table nat { chain c { type nat hook prerouting priority 0; tcp dport 22 redirect to 2222; }; }"
        within(lab.client, lambda: subprocess.run(["nft", rule], check=True))
        yield server


@pytest.fixture
def sandboxes(gitea):
    with Sandboxes(gitea.lab.nodes[0]) as services:
        yield services
    shutil.rmtree(services.folder)


@pytest.fixture
def ask(sandboxes):
    return lambda *arguments, **options: fetcher.receive(fetcher.send(sandboxes, *arguments, **options))


@pytest.fixture
def new(gitea):
    return lambda private=False: gitea.repository(f"r{next(numbers)}", private)


def deploy_key(repository):
    """Lets a new key read a repository, and returns it as the script takes it."""
    path = Path(f"{repository.folder}.key")
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
    repository.add_deploy_key(Path(f"{path}.pub").read_text())
    return {f"{repository.gitea.address}/ada/{repository.name}": path.read_text()}


@contextlib.contextmanager
def login_server(lab):
    """A server on another host that asks each request for a login. Yields its URL and the logins that it got."""
    logins = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            logins.append(self.headers["Authorization"])
            self.send_response(401)
            self.send_header("WWW-Authenticate", 'Basic realm="git"')
            self.send_header("Content-Length", "0")
            self.end_headers()

        do_POST = do_GET

    with within(lab.client, lambda: http.server.HTTPServer((OTHER_HOST, 0), Handler)) as server:
        thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05})
        thread.start()
        try:
            yield f"http://{OTHER_HOST}:{server.server_port}", logins
        finally:
            server.shutdown()
            thread.join()


def test_a_poll_lists_the_branches_and_writes_nothing(new, ask, sandboxes):
    blog = new()
    main, topic = blog.push({"index.html": "main"}), blog.push({"index.html": "topic"}, branch="topic/ü")
    before = sandboxes.state.stat().st_ctime_ns
    assert ask(blog.url, "list").lines == {"branch": [f"{main} main", f"{topic} topic/ü"], "ok": [""]}
    assert sandboxes.state.stat().st_ctime_ns == before
    assert not list((sandboxes.folder / "tmp").iterdir())


def test_errors_are_told_apart(gitea, new, ask):
    blog = new(private=True)
    blog.push({"index.html": "page"})
    token = gitea.token()
    assert ask(blog.url, "list").error == f"access {blog.url} the server asks for a login"
    assert ask(blog.url, "list", token="wrong").error.startswith("access ")
    assert ask(blog.url.replace(blog.name, "none"), "list", token=token).error.startswith("access ")
    assert ask(blog.ssh_url, "list", keys=deploy_key(new())).error.startswith("access ")
    assert ask(blog.url, branch="mai", token=token).error.startswith("branch ")
    assert ask(blog.url.replace(":3000", ":3001"), "list").error.startswith("network ")
    assert ask(blog.ssh_url.replace(":2222", ":2223"), "list").error.startswith("network ")
    assert 'no folder "public"' in ask(blog.url, folder="public", token=token).error
    assert ask(blog.url, token=f"ada:{token}").files == {"index.html": b"page"}


def test_a_second_fetch_downloads_only_what_is_new_and_survives_damage(new, ask, sandboxes):
    blog = new()
    film = os.urandom(1 << 20)
    blog.commit({"deleted": os.urandom(1 << 20)})
    first = blog.push({"deleted": None, "film": film, "index.html": "first"})

    def packs():
        return {path: path.stat() for path in sandboxes.state.rglob("*.pack")}

    assert ask(blog.url).files["film"] == film
    before = packs()
    assert sum(status.st_size for status in before.values()) < 1.5 * len(film)
    second = blog.push({"index.html": "second"}, "Plums\tare ripe")
    response = ask(blog.url)
    assert response.files["index.html"] == b"second" and response.lines["commit"] == [f"{second} Plums are ripe"]
    assert sum(status.st_size for path, status in packs().items() if status != before.get(path)) < len(film) / 10
    blog.git("reset", "--hard", first)
    blog.push({"index.html": "forced"})
    assert ask(blog.url).files["index.html"] == b"forced"
    for path in packs():
        os.truncate(path, 20)
    assert ask(blog.url).files == {"film": film, "index.html": b"forced"}
    assert not (sandboxes.state / "work").exists()


@pytest.mark.parametrize("credential", ["token", "key"])
def test_private_submodules_and_lfs_work(gitea, new, ask, credential):
    blog, theme, fonts, icons = (new(private=True) for _ in range(4))
    fonts.use_lfs("*.woff")
    theme.add_submodule("fonts", f"../{fonts.name}.git", fonts.push({"a.woff": "font"}))
    blog.add_submodule("themes/my theme", theme.url, theme.push({"style.css": "pinned"}))
    theme.push({"style.css": "newer"})
    blog.add_submodule("icons", icons.ssh_url, icons.push({"a.svg": "icon"}))
    blog.use_lfs("*.jpg")
    blog.push({"index.html": "page", "a b.jpg": "picture"})
    if credential == "token":
        response = ask(blog.url, "checkout", token=(secret := gitea.token()))
    else:
        keys = deploy_key(blog) | deploy_key(fonts) | deploy_key(icons)
        assert ask(blog.ssh_url, keys=keys).error.startswith(f"access {theme.url}")
        response = ask(f"git@{gitea.address}:ada/{blog.name}", "checkout", keys=keys | deploy_key(theme))
        secret = "PRIVATE KEY"
    expected = {"a b.jpg": b"picture", "icons/a.svg": b"icon", "themes/my theme/style.css": b"pinned"}
    expected["themes/my theme/fonts/a.woff"] = b"font"
    assert {name: response.files.get(name) for name in expected} == expected, response.lines
    assert not any(secret.encode() in content for content in response.files.values())


def test_a_missing_commit_or_lfs_file_is_an_error(gitea, new, ask):
    blog, theme = new(), new()
    theme.push({"style.css": "pushed"})
    blog.add_submodule("theme", theme.url, theme.commit({"style.css": "not pushed"}))
    blog.push({"docs/index.html": "page"})
    assert "isn't in its repository" in ask(blog.url).error
    assert ask(blog.url, folder="docs").files == {"index.html": b"page"}
    pointer = f"version https://git-lfs.github.com/spec/v1\noid sha256:{'1' * 64}\nsize 5\n"
    blog.push({".gitattributes": "*.jpg filter=lfs\n", "docs/a.jpg": pointer})
    assert ask(blog.url, folder="docs").error.startswith(f"content {blog.url} Git LFS has failed")


def test_the_token_goes_to_no_other_host(gitea, new, ask):
    with login_server(gitea.lab) as (url, logins):
        assert ask(f"{url}/blog", "list", token="own").error.startswith("access ") and any(logins)
        blog, photos = new(private=True), new(private=True)
        blog.add_submodule("theme", f"{url}/theme", "1" * 40)
        blog.push({})
        photos.use_lfs("*.jpg")
        photos.push({"a.jpg": "picture"})
        photos.git("config", "lfs.url", photos.git("remote", "get-url", "origin") + "/info/lfs")
        photos.push({".lfsconfig": f"[lfs]\nurl = {url}/lfs\n"})
        for repository in (blog, photos):
            logins.clear()
            assert ask(repository.url, token=gitea.token()).error
            assert set(logins) == {None}


def test_other_transports_and_options_are_refused(new, ask, sandboxes):
    blog, local = new(), new()
    commit = local.push({"private.txt": "local"})
    marker = sandboxes.folder / "tmp/marker"
    addresses = [str(local.folder), f"file://{local.folder}", f"ext::touch {marker}", f"--upload-pack=touch {marker}"]
    for address in [*addresses, "../../../x"]:
        assert "isn't allowed" in ask(address, "list").error
        blog.add_submodule("theme", address, commit)
        blog.push({})
        assert "isn't allowed" in ask(blog.url).error, address
    local.push({".gitattributes": "*.txt filter=lfs\n", ".lfsconfig": f"[lfs]\nurl = file://{local.folder}\n"})
    assert ".lfsconfig isn't allowed" in ask(local.url).error
    assert not marker.exists()


def test_no_link_leads_out_of_the_checkout(new, ask, sandboxes):
    blog = new()
    links = {"inside": "docs/index.html", "absolute": str(sandboxes.folder), "up": "..", "here": ".", "via": "here/.."}
    for name, target in links.items():
        (blog.folder / name).symlink_to(target)
    blog.push({"docs/index.html": "page"})
    response = ask(blog.url, "checkout")
    assert response.links == {"inside": "docs/index.html", "here": "."} and len(response.lines["log"]) == 3
    for folder in ("absolute", "up", "via"):
        assert "There is no folder" in ask(blog.url, folder=folder).error


def test_a_repository_that_is_too_large_leaves_nothing_behind(new, ask, sandboxes):
    blog = new()
    blog.push({f"{number}.bin": bytes(1 << 20) for number in range(5)})
    assert "more than 4 MB" in ask(blog.url, max_kib=4 << 10).error
    assert not list(sandboxes.state.rglob("*.bin"))


def test_a_server_that_hangs_is_left_at_the_time_limit_or_when_the_client_goes(gitea, ask, sandboxes):
    with socket_in(gitea.lab.client, socket.AF_INET, socket.SOCK_STREAM) as server:
        server.bind((OTHER_HOST, 0))
        server.listen()
        server.settimeout(50)
        url = f"http://{OTHER_HOST}:{server.getsockname()[1]}/blog"
        with fetcher.send(sandboxes, url):
            connection, _ = server.accept()
        with connection:
            # Less than git's own timeout.
            connection.settimeout(50)
            while connection.recv(4096):
                pass
        assert ask(url, seconds=1).error == f"network {url} it took longer than 1 seconds"


def test_a_host_key_is_reported_once_and_another_is_refused(gitea, new, ask, tmp_path):
    blog = new(private=True)
    blog.push({"index.html": "page"})
    keys = deploy_key(blog)
    (line,) = ask(blog.ssh_url, "list", keys=keys).lines["host-key"]
    name = line.split()[0]
    assert name == f"[{gitea.address}]:2222"
    assert ask(blog.ssh_url, "list", keys=keys, known_hosts=f"{line}\n").lines.keys() == {"branch", "ok"}
    for kind in ("ed25519", "ecdsa"):
        subprocess.run(["ssh-keygen", "-q", "-t", kind, "-N", "", "-f", tmp_path / kind], check=True)
        pinned = f"{name} {(tmp_path / f'{kind}.pub').read_text()}"
        response = ask(blog.ssh_url, "list", keys=keys, known_hosts=pinned)
        assert response.error.startswith(f"host-key {blog.ssh_url} SHA256:") and "host-key" not in response.lines
