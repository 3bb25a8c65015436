"""Pushing a site with git, from the computer of its author."""

from computer import Computer
from machine import Machine

REPOSITORY = "/var/lib/bramble/site.git"
HOOK = f"{REPOSITORY}/hooks/pre-receive"
BEGIN = """
git init --quiet --initial-branch=main
git config user.name Ada
git config user.email ada@example.org
"""
COMMIT = "git add . && git commit --quiet --message='A change'"
# For Jekyll.
BLOG = {
    "Gemfile": 'gem "jekyll"\n',
    "_config.yml": "title: Plums\n",
    "index.html": "---\n---\n{{ site.title | upcase }}",
}


class Author:
    """Somebody who has the site in git: the folder `public` on their computer."""

    def __init__(self, computer: Computer) -> None:
        self.computer = computer
        self.machine = computer.machine
        self.folder = computer.folder / "public"
        self.paste(BEGIN)

    def paste(self, commands: str) -> str:
        return self.computer.paste(f"cd public\n{commands}")

    def push(self, to: str = "pi") -> str:
        """Commits all that has changed, and pushes it; answers what people see."""
        return self.paste(f"{COMMIT}; git push {to} main 2>&1")

    def fail(self, to: str = "pi") -> str:
        """The same for what must be refused."""
        done = self.computer.try_to(f"cd public; {COMMIT}; git push {to} main")
        assert done.returncode != 0, done.stdout + done.stderr
        return done.stderr


def has_repository(machine: Machine) -> bool:
    return machine.run("test", "-e", HOOK).returncode == 0
