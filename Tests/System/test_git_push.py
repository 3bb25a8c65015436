"""Sites that are pushed with git, over real SSH, and the unit that builds them."""

import os
import signal
import subprocess
from pathlib import Path

import pytest
from computer import Computer
from git_author import COMMIT, HOOK, REPOSITORY, Author, has_repository
from machine import Machine
from manual_steps import has, make_user, page, write
from repack import repacked


def there(user: str) -> str:
    return f"ssh://{user}@oak.local{REPOSITORY}"


@pytest.fixture
def author(computer: Computer) -> Author:
    computer.machine.lab.wait_until(lambda: has_repository(computer.machine), "there is a repository")
    return Author(computer)


def settings(machine: Machine, **values: str) -> None:
    machine.configuration["git"] = values
    machine.write_configuration()


@pytest.mark.short
def test_a_site_is_pushed_as_the_manual_says(author: Author) -> None:
    machine = author.machine
    commands, = page("publish.md").commands("With git push")
    author.paste(f"{COMMIT}\n{commands}")
    assert has(machine, "/", b"The first")
    write(author.folder / "index.html", "The second")
    assert "remote: Release 2 is live" in author.push()
    assert has(machine, "/", b"The second")
    (author.folder / "index.html").rename(author.folder / "other.html")
    assert "no index.html" in author.fail()
    assert has(machine, "/", b"The second")


def test_who_was_let_in_may_push_and_others_may_not(author: Author) -> None:
    machine = author.machine
    make_user(author.computer, "pi")
    machine.run("useradd", "--create-home", "--shell", "/bin/bash", "eve", check=True)
    author.computer.let_in("eve", "/home/eve")
    write(author.folder / "index.html", "The second")
    author.fail(there("eve"))
    assert not has(machine, "/", b"The second")
    # Also one after the other.
    for user, text in (("pi", "The third"), ("root", "The fourth"), ("pi", "The fifth")):
        write(author.folder / "index.html", text)
        author.push(there(user))
        assert has(machine, "/", text.encode())
    author.paste(f"git push {there('pi')} main:draft; git push {there('pi')} --delete draft")
    # What each push adds doesn't pile up.
    author.paste(f"for number in $(seq 22); do git commit --quiet --allow-empty --message=$number; git push {there('pi')} main; done")
    count = f"ls {REPOSITORY}/objects/pack/*.pack | wc -l"
    machine.lab.wait_until(lambda: int(machine.run("sh", "-c", count).stdout) < 10, "git has packed them")
    author.paste(f"git clone --quiet {there('pi')} ../again; git -C ../again fsck")
    # Whoever pushes runs the hook: nobody but root may change it, the daemon neither.
    for user in ("pi", "bramble"):
        for path in (HOOK, f"{REPOSITORY}/config", f"{REPOSITORY}/hooks/update", f"{REPOSITORY}/commondir"):
            tried = machine.run("setpriv", f"--reuid={user}", f"--regid={user}", "--init-groups", "sh", "-c", f"echo >>{path}")
            assert tried.returncode != 0, (user, path)
    # Where the daemon puts a repository of its own in its place, git works with it for nobody.
    machine.run("setpriv", "--reuid=bramble", "--regid=bramble", "--init-groups", "sh", "-ec",
                f"rm {REPOSITORY}; cp -r /var/lib/bramble-site.git {REPOSITORY}", check=True)
    for user in ("pi", "root"):
        write(author.folder / "index.html", f"The last of {user}")
        assert "dubious ownership" in author.fail(there(user))


def test_the_repository_comes_with_git_and_an_update_keeps_a_changed_hook(plain: Machine, deb: str, tmp_path: Path) -> None:
    plain.run("mv", "/usr/bin/git", "/usr/bin/git.away", check=True)
    plain.install(deb)
    assert plain.run("test", "-L", REPOSITORY).returncode != 0
    plain.run("mv", "/usr/bin/git.away", "/usr/bin/git", check=True)
    # As dpkg does when it installs git.
    plain.run("dpkg-trigger", "--by-package=git", "/usr/bin/git", check=True)
    plain.run("dpkg", "--triggers-only", "--pending", check=True)
    plain.run("sh", "-ec", f"echo '# mine' >>{HOOK}", check=True)
    version = plain.run("dpkg-query", "-W", "-f", "${Version}", "bramble").stdout
    plain.install(repacked(deb, version + "+next", str(tmp_path)))
    assert "# mine" in plain.run("cat", HOOK, check=True).stdout


def test_on_a_card_it_lies_on_the_data_partition_and_is_roots_alone(plain: Machine, deb: str, tmp_path: Path) -> None:
    """The folders are a card's, and the rest is a machine with the package."""
    plain.run("sh", "-ec", """
mkdir -p /data/bramble/site /var/lib/bramble /usr/lib/bramble
echo first >/data/bramble/site/index.html
systemd-sysusers --inline 'u bramble 900 "Bramble" /var/lib/bramble'
chown -R bramble: /data/bramble
mount --bind /data/bramble /var/lib/bramble
touch /usr/lib/bramble/mount-card
""", check=True)
    plain.write_configuration()
    plain.install(deb)
    plain.lab.wait_until(lambda: has_repository(plain), "there is a repository")
    (tmp_path / "public").mkdir()
    write(tmp_path / "public" / "index.html", "From the card")
    Author(Computer(tmp_path, plain)).push(there("root"))
    assert has(plain, "/", b"From the card")
    assert plain.run("readlink", REPOSITORY).stdout.strip() == "/data/bramble-site.git"
    assert plain.run("find", "/data/bramble-site.git", "-perm", "/022", "-o", "!", "-user", "root").stdout == ""
    assert plain.run("git", "config", "--system", "--get-all", "safe.directory").stdout == ""


@pytest.mark.short
def test_a_build_can_read_neither_the_key_nor_the_nodes_data(author: Author) -> None:
    machine = author.machine
    look = """
mkdir out; exec >out/index.html 2>&1
id -u; id -G; grep CapEff /proc/self/status
for path in /etc/bramble /etc/bramble/bramble.toml /boot/firmware /var/lib/bramble /var/lib/bramble-site.git /run/bramble /root; do
  ls "$path"/* && echo "open: $path"; cat "$path" && echo "open: $path"
done
bramble status && echo open: status
touch /etc/mine /usr/mine /var/lib/mine && echo open: system
true
"""
    machine.run("sh", "-c", "mkdir -p /boot/firmware; echo secret >/boot/firmware/bramble.key; chmod 644 /boot/firmware/bramble.key", check=True)
    settings(machine, build="sh ./look", folder="out")
    (author.folder / "look").write_text(look, encoding="utf-8")
    author.paste(f"git remote add pi {there('root')}")
    assert "is live" in author.push()
    seen = machine.lab.http("/", address=machine.address).body.decode()
    user, groups, rights, *_ = seen.splitlines()
    daemon = machine.run("id", "--user", "bramble", check=True).stdout.strip()
    group = machine.run("id", "--group", "bramble", check=True).stdout.strip()
    assert user not in ("0", daemon) and group not in groups.split() and int(rights.split()[1], 16) == 0, seen
    assert "open:" not in seen and "secret" not in seen and machine.lab.key not in seen, seen
    limits = machine.systemctl("show", "--property=MemoryMax,TasksMax,RuntimeMaxUSec", "bramble-build@x.service")
    assert "infinity" not in limits, limits


def builds(machine: Machine) -> list[str]:
    """The units of the builds that are running."""
    return [line.split()[0] for line in machine.systemctl("list-units", "--plain", "--no-legend", "bramble-build@*").splitlines()]


@pytest.mark.short
def test_a_build_has_all_the_room_of_var_tmp_and_leaves_nothing_there(author: Author) -> None:
    machine = author.machine
    settings(machine, build="sh ./look", folder="out")
    size = "stat --file-system --format='%b*%S'"
    (author.folder / "look").write_text(f'mkdir out; {size} . "$HOME" "$TMPDIR" >out/index.html', encoding="utf-8")
    author.push(there("root"))
    room = machine.run("sh", "-c", f"{size} /var/tmp", check=True).stdout.strip()
    assert machine.lab.http("/", address=machine.address).body.decode().split() == [room] * 3
    machine.lab.wait_until(lambda: not machine.run("find", "/var/tmp", "-name", "look").stdout, "its files are gone")


@pytest.mark.short
def test_two_builds_at_once_have_two_users(installed: Machine) -> None:
    connect = 'use IO::Socket::UNIX; my @open = map { IO::Socket::UNIX->new("/run/bramble-build.sock") or die } 1, 2; sleep'
    # The caller's user ID is part of a build's user name, so take a long one.
    installed.run("systemd-run", "setpriv", "--reuid=4000000000", "--regid=bramble", "--clear-groups", "perl", "-e", connect, check=True)

    def users() -> list[str] | None:
        found = installed.run("ps", "--no-headers", "-o", "uid", "-C", "build-site").stdout.split()
        return found if len(found) == 2 else None

    first, second = installed.lab.wait_until(users, "two builds run")
    assert first != second


@pytest.mark.short
def test_a_push_that_is_stopped_ends_its_build_and_publishes_nothing(author: Author) -> None:
    machine = author.machine
    settings(machine, build="sh ./make", folder="out", time_limit="3600s")
    finish = "mkdir out; cp index.html out"
    (author.folder / "make").write_text(finish, encoding="utf-8")
    author.push(there("root"))
    before = author.paste("git rev-parse HEAD")
    machine.run("git", "clone", "--quiet", REPOSITORY, "/root/clone", check=True)
    write(author.folder / "index.html", "The second")
    clients = {
        "ssh": ["env", f"GIT_SSH={author.computer.folder}/ssh", "git", "-C", str(author.folder), "push", there("root"), "main"],
        "local": ["nsenter", f"--target={machine.leader}", "--all", "--", "git", "-C", "/root/clone", "push", "origin", "origin/next:refs/heads/main"],
    }
    # Neither build ends by itself: one is silent, and one fills every pipe on the way to the client.
    for work in ("sleep infinity", "yes"):
        (author.folder / "make").write_text(f"trap '' TERM; {work}; {finish}", encoding="utf-8")
        author.paste(f"{COMMIT}; git push {there('root')} main:next")
        machine.run("git", "-C", "/root/clone", "fetch", check=True)
        for way, command in clients.items():
            for number in (signal.SIGINT, signal.SIGKILL):
                case = f"{way}, {number.name}, {work}"
                client = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                                          start_new_session=True, preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))
                machine.lab.wait_until(lambda: machine.run("pgrep", "--full", f"^{work}$").stdout, f"it builds ({case})")
                if (way, number) == ("local", signal.SIGKILL):
                    # Only the client: the hook is in its process group.
                    machine.run("kill", "-KILL", machine.run("pgrep", "--full", "^git -C /root/clone push").stdout.strip(), check=True)
                else:
                    os.killpg(client.pid, number)
                client.wait()
                machine.lab.wait_until(lambda: not builds(machine), f"the build ends ({case})")
                machine.lab.wait_until(lambda: not machine.run("pgrep", "--full", "receive-pack|publish").stdout, f"the hook ends ({case})")
                assert has(machine, "/", b"The first"), case
                assert machine.run("git", "-C", REPOSITORY, "rev-parse", "main").stdout == before, case
    (author.folder / "make").write_text(finish, encoding="utf-8")
    author.push(there("root"))
    assert has(machine, "/", b"The second")


@pytest.mark.short
def test_hugo_builds_a_site_that_is_pushed(author: Author) -> None:
    """Debian's Hugo, with a theme, a page in Markdown, and what git knows of it."""
    machine = author.machine
    text, = page("publish.md").blocks("Build it on the Pi", "toml")
    machine.write_configuration()
    with open(machine.path("/etc/bramble/bramble.toml"), "a", encoding="utf-8") as file:
        file.write("\n" + text)
    site = author.folder
    (site / "index.html").unlink()
    files = {
        "hugo.toml": 'baseURL = "/"\ntitle = "Garden"\ntheme = "plain"\nenableGitInfo = true\n',
        "content/posts/plums.md": "---\ntitle: Plums\n---\nThey are *ripe*.\n",
        "themes/plain/layouts/index.html": "<h1>{{ .Site.Title }}</h1>{{ range .Site.RegularPages }}<a href='{{ .RelPermalink }}'>{{ .Title }}</a>{{ end }}",
        "themes/plain/layouts/_default/single.html": "{{ $css := resources.Get \"main.css\" | minify | fingerprint }}<link href='{{ $css.RelPermalink }}'>{{ .Content }}, {{ .GitInfo.Subject }}",
        "themes/plain/assets/main.css": "body {\n  color: black;\n}\n",
    }
    for name, content in files.items():
        (site / name).parent.mkdir(parents=True, exist_ok=True)
        (site / name).write_text(content, encoding="utf-8")
    author.paste(f"git remote add pi {there('root')}")
    said = author.push()
    assert "Pages" in said and "is live" in said, said
    assert has(machine, "/", b"<h1>Garden</h1>") and has(machine, "/posts/plums/", b"<em>ripe</em>.</p>\n, A change")
    assert machine.lab.http("/content/posts/plums.md", address=machine.address).status == 404
    (site / "content/posts/plums.md").write_text("---\ntitle: [\n---\n", encoding="utf-8")
    assert "The build failed" in author.fail()
    assert has(machine, "/", b"<h1>Garden</h1>")
