"""The tar of an old machine's data, and a blank node to restore it on."""

import shlex
import subprocess
from pathlib import Path

from backups.restoring import flash, wait_serving
from lab import new_key
from node import BRAMBLE, Node

CARD, PACKAGE = "boot/firmware/bramble.toml", "etc/bramble/bramble.toml"
STATE = "var/lib/private/bramble-app/guestbook"


def make_tar(root: Path, command: str) -> str:
    """Runs the manual's command, with `root` as the old machine's root folder. Returns the tar's path."""
    (root / "usr").mkdir()
    for name in ("bin", "lib", "lib64"):
        (root / name).symlink_to(f"usr/{name}")
    inside = 'mount --bind -o ro /usr "$0/usr" && exec chroot "$0" "$@"'
    ssh = f'ssh() {{ shift; unshare --mount sh -c {shlex.quote(inside)} {root} "$@"; }}\n'
    subprocess.run(["bash", "-ec", ssh + command], cwd=root.parent, check=True, timeout=60)
    return f"{root.parent}/old-pi.tar"


def start_blank(node: Node, environment: dict[str, str] | None = None) -> None:
    """Starts today's program on a new card."""
    flash(node, new_key())
    node.program = BRAMBLE
    node.start(environment=environment)
    wait_serving(node)
