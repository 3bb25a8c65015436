"""Makes another version of the Debian package."""

import os
import re
import subprocess


def repacked(deb: str, version: str, directory: str) -> str:
    """The same package with another version."""
    tree = os.path.join(directory, "tree")
    subprocess.run(["dpkg-deb", "--raw-extract", deb, tree], check=True)
    control = os.path.join(tree, "DEBIAN", "control")
    with open(control, encoding="utf-8") as file:
        text = re.sub(r"(?m)^Version: .*$", f"Version: {version}", file.read())
    with open(control, "w", encoding="utf-8") as file:
        file.write(text)
    path = os.path.join(directory, f"bramble_{version}_amd64.deb")
    build = ["dpkg-deb", "--root-owner-group", "-Znone", "--build", tree, path]
    subprocess.run(build, check=True, stdout=subprocess.DEVNULL)
    return path
