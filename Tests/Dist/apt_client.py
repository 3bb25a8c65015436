"""This machine's apt, with a root folder of its own: it reads none of the machine's sources, keys or settings."""

import subprocess
from pathlib import Path


class Apt:
    """Starts without sources. `proxy` gets all its requests."""

    def __init__(self, root: Path, architecture: str = "arm64", proxy: str = "DIRECT") -> None:
        self.root = root
        for name in ("etc/apt/apt.conf.d", "etc/apt/preferences.d", "etc/apt/sources.list.d", "var/lib/dpkg", "got"):
            (root / name).mkdir(parents=True)
        (root / "var/lib/dpkg/status").touch()
        (root / "apt.conf").write_text(
            f'Dir "{root}"; Dir::State::status "{root}/var/lib/dpkg/status"; APT::Sandbox::User "root";\n'
            f'APT::Architecture "{architecture}"; APT::Architectures {{ "{architecture}"; }};\n'
            f'APT::Update::Error-Mode "any"; Acquire::http::Proxy "{proxy}"; Acquire::Retries "0";\n'
        )
        self.variables = {"APT_CONFIG": str(root / "apt.conf"), "PATH": "/usr/sbin:/usr/bin:/sbin:/bin"}

    def add(self, name: str, text: str) -> None:
        """Writes a file in sources.list.d."""
        (self.root / "etc/apt/sources.list.d" / name).write_text(text)

    def try_to(self, *arguments: str) -> tuple[int, str]:
        """Runs apt-get. Returns the status and the output."""
        command = ["apt-get", "-q", *arguments]
        done = subprocess.run(
            command, cwd=self.root / "got", env=self.variables, capture_output=True, text=True, check=False
        )
        return done.returncode, done.stdout + done.stderr

    def run(self, *arguments: str) -> str:
        status, output = self.try_to(*arguments)
        assert status == 0, output
        return output

    def download(self, package: str) -> tuple[str, str]:
        """Updates the lists and downloads a package. Returns the version and the architecture in that file."""
        self.run("update")
        self.run("download", package)
        (file,) = (self.root / "got").iterdir()
        fields = subprocess.check_output(["dpkg-deb", "-W", "--showformat=${Version} ${Architecture}", file], text=True)
        file.unlink()
        version, architecture = fields.split()
        return version, architecture
