"""A real Gitea on a lab's network, with HTTP, SSH and Git LFS, and clones of its repositories to push from."""

import base64
import json
import os
import secrets
import shutil
import subprocess
from pathlib import Path
from typing import Any

from harness.dashboard import tool
from lab import Lab

USER = "ada"
HTTP_PORT = 3000
SSH_PORT = 2222
ENVIRONMENT = {
    "PATH": "/usr/sbin:/usr/bin:/sbin:/bin",
    "LANG": "C.UTF-8",
    "GIT_CONFIG_NOSYSTEM": "1",
    "GIT_AUTHOR_NAME": "Ada",
    "GIT_AUTHOR_EMAIL": "ada@example.org",
    "GIT_COMMITTER_NAME": "Ada",
    "GIT_COMMITTER_EMAIL": "ada@example.org",
}
SETTINGS = """
RUN_USER = nobody
[server]
HTTP_PORT = {http_port}
DOMAIN = {address}
ROOT_URL = http://{address}:{http_port}/
START_SSH_SERVER = true
BUILTIN_SSH_SERVER_USER = git
SSH_USER = git
SSH_PORT = {ssh_port}
SSH_SERVER_HOST_KEYS = host-key
LFS_START_SERVER = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
[security]
INSTALL_LOCK = true
PASSWORD_HASH_ALGO = pbkdf2_v1
[webhook]
ALLOWED_HOST_LIST = private
SKIP_TLS_VERIFY = true
[indexer]
ISSUE_INDEXER_TYPE = db
[actions]
ENABLED = false
[cron.update_checker]
ENABLED = false
"""


class Gitea:
    """The server, by default at the lab's client. Use it in a `with` statement. The user `ada` owns all repositories.

    `lab.http` must reach `address`.
    """

    def __init__(self, lab: Lab, namespace: str | None = None, address: str = "10.77.0.200") -> None:
        self.lab, self.namespace, self.address = lab, namespace or lab.client, address
        self.folder = Path(lab.directory, f"gitea-{address}")
        self.process: subprocess.Popen[bytes] | None = None
        self.password = secrets.token_hex(12)
        # Gitea refuses to run as root, and `nobody` may be unable to reach the project's folder.
        self.program = self.folder / "gitea"
        (self.folder / "data").mkdir(parents=True)
        shutil.copy(tool("gitea") / "bin/gitea", self.program)
        settings = SETTINGS.format(address=address, http_port=HTTP_PORT, ssh_port=SSH_PORT)
        (self.folder / "app.ini").write_text(settings)
        os.chmod(lab.directory, 0o755)
        for path in (self.folder, self.folder / "data", self.folder / "app.ini"):
            shutil.chown(path, "nobody")
        self.new_host_key()
        self._run("migrate")
        account = ["--username", USER, "--password", self.password, "--email", "ada@example.org"]
        self._run("admin", "user", "create", *account, "--must-change-password=false")

    def __enter__(self) -> "Gitea":
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _command(self, *arguments: str) -> list[str]:
        user = ["setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups"]
        environment = ["env", "-i", f"PATH={ENVIRONMENT['PATH']}", f"HOME={self.folder}", "USER=nobody"]
        options = ["--work-path", str(self.folder), "--config", f"{self.folder}/app.ini"]
        inside = ["nsenter", f"--net=/run/netns/{self.namespace}", "--"]
        return [*inside, *user, *environment, str(self.program), *options, *arguments]

    def _run(self, *arguments: str) -> None:
        done = subprocess.run(self._command(*arguments), cwd=self.folder, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr

    def start(self) -> None:
        """Starts the server, and waits until it answers."""
        with open(self.folder / "log", "ab") as log:
            self.process = subprocess.Popen(
                self._command("web"), cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )
        self.lab.wait_until(
            lambda: self.lab.http("/api/v1/version", self.address, port=HTTP_PORT).status == 200, "Gitea answers"
        )

    def stop(self) -> None:
        """Kills the server. Its repositories stay."""
        if self.process:
            self.process.kill()
            self.process.wait()

    def new_host_key(self) -> None:
        """Replaces the SSH host key, from the next start on."""
        path = self.folder / "data/host-key"
        path.unlink(missing_ok=True)
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", path], check=True)
        shutil.chown(path, "nobody")

    def api(self, method: str, path: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
        """Calls the API below /api/v1 as `ada`, and returns the JSON response. The call must succeed."""
        login = base64.b64encode(f"{USER}:{self.password}".encode()).decode()
        headers = {"Authorization": f"Basic {login}", "Content-Type": "application/json"}
        content = None if body is None else json.dumps(body).encode()
        answer = self.lab.http(f"/api/v1{path}", self.address, method, headers, HTTP_PORT, 60, content)
        assert answer.status < 300, (answer.status, answer.body)
        return json.loads(answer.body or "{}")

    def token(self) -> str:
        """Makes a token that reads all repositories."""
        request = {"name": secrets.token_hex(4), "scopes": ["read:repository"]}
        return str(self.api("POST", f"/users/{USER}/tokens", request)["sha1"])

    def repository(self, name: str, private: bool = False) -> "Repository":
        """Makes an empty repository."""
        self.api("POST", "/user/repos", {"name": name, "private": private, "default_branch": "main"})
        return Repository(self, name)


class Repository:
    """A repository at the server, and its owner's clone in `folder`. `url` and `ssh_url` are its addresses."""

    def __init__(self, gitea: Gitea, name: str) -> None:
        self.gitea, self.name = gitea, name
        self.url = f"http://{gitea.address}:{HTTP_PORT}/{USER}/{name}.git"
        self.ssh_url = f"ssh://git@{gitea.address}:{SSH_PORT}/{USER}/{name}.git"
        self.folder = Path(f"{gitea.folder}-clones", name)
        self.folder.mkdir(parents=True)
        self.git("init", "--initial-branch=main")
        self.git("remote", "add", "origin", self.url.replace("//", f"//{USER}:{gitea.password}@"))

    def git(self, *arguments: str) -> str:
        """Runs git in the clone, and returns its output. It must succeed."""
        command = ["nsenter", f"--net=/run/netns/{self.gitea.namespace}", "--", "git", *arguments]
        environment = {**ENVIRONMENT, "HOME": str(self.folder.parent)}
        done = subprocess.run(
            command, cwd=self.folder, env=environment, capture_output=True, text=True, timeout=120, check=False
        )
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout.strip()

    def commit(self, files: dict[str, str | bytes | None], subject: str = "A change") -> str:
        """Writes files, or deletes those that are None, and commits everything. Returns the commit's full ID."""
        for name, content in files.items():
            path = self.folder / name
            path.parent.mkdir(parents=True, exist_ok=True)
            if content is None:
                path.unlink()
            else:
                path.write_bytes(content.encode() if isinstance(content, str) else content)
        self.git("add", "--all")
        self.git("commit", "--allow-empty", f"--message={subject}")
        return self.git("rev-parse", "HEAD")

    def push(self, files: dict[str, str | bytes | None], subject: str = "A change", branch: str = "main") -> str:
        """Commits, and force-pushes the commit to a branch. Returns the commit's full ID."""
        commit = self.commit(files, subject)
        self.git("push", "--force", "origin", f"HEAD:refs/heads/{branch}")
        return commit

    def set_default_branch(self, branch: str) -> None:
        """Changes the default branch. Gitea sets it too, when a background queue handles the first push."""
        path = f"/repos/{USER}/{self.name}"
        self.gitea.lab.wait_until(lambda: not self.gitea.api("GET", path)["empty"], "Gitea has handled the first push")
        self.gitea.api("PATCH", path, {"default_branch": branch})

    def delete_branch(self, branch: str) -> None:
        """Deletes a branch at the server. Gitea refuses that for `main`."""
        self.git("push", "origin", "--delete", branch)

    def add_submodule(self, path: str, url: str, commit: str) -> None:
        """Adds or changes a submodule for the next commit, without cloning it."""
        (self.folder / path).mkdir(parents=True, exist_ok=True)
        self.git("config", "--file=.gitmodules", f"submodule.{path}.path", path)
        self.git("config", "--file=.gitmodules", "--", f"submodule.{path}.url", url)
        self.git("update-index", "--add", "--cacheinfo", f"160000,{commit},{path}")

    def use_lfs(self, pattern: str) -> None:
        """Stores the files that match a pattern in Git LFS, from the next commit on."""
        self.git("lfs", "install", "--local")
        self.git("lfs", "track", pattern)

    def add_deploy_key(self, public_key: str) -> None:
        """Lets an SSH key read the repository."""
        request = {"title": secrets.token_hex(4), "key": public_key, "read_only": True}
        self.gitea.api("POST", f"/repos/{USER}/{self.name}/keys", request)

    def add_webhook(self, url: str, secret: str, content_type: str = "json") -> None:
        """Has Gitea call a URL for pushes and deletions. `content_type` is json or form."""
        config = {"url": url, "secret": secret, "content_type": content_type}
        request = {"type": "gitea", "active": True, "events": ["push", "delete"], "config": config}
        self.gitea.api("POST", f"/repos/{USER}/{self.name}/hooks", request)
