"""Writes a release store in the format of an earlier version."""

import hashlib
import os


def write(path: str, content: bytes) -> None:
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(content)


def write_store(store: str, *sites: dict[str, bytes]) -> list[str]:
    """Writes the store that version 6b67471 had after publishing these sites in order, without its optional cache.
    The last site is active. Returns the names of the releases."""
    releases = []
    for site in sites:
        manifest = f"bramble-manifest 1 entries {len(site)}\n"
        for path, content in sorted(site.items()):
            name = hashlib.sha256(content).hexdigest()
            write(f"{store}/objects/{name[:2]}/{name[2:]}", content)
            manifest += f"{name} {len(content)} {path}\n"
        releases.append(hashlib.sha256(manifest.encode()).hexdigest())
        write(f"{store}/releases/{releases[-1]}", manifest.encode())
    write(f"{store}/active", "".join(f"{release}\n" for release in reversed(releases)).encode())
    write(f"{store}/format", b"bramble-store 1\n")
    os.makedirs(f"{store}/tmp")
    return releases
