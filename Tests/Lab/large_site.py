"""A site as a large project's documentation is, and what serving it takes of a node's memory."""

import os

MEGABYTE = 1 << 20


def make_pages(folder: str, pages: int) -> None:
    """Writes so many pages, each in a folder of its own and with content of its own, a hundred to a section."""
    for number in range(pages):
        place = f"{folder}/docs/section-{number // 100:03d}/page-{number % 100:02d}"
        os.makedirs(place)
        with open(f"{place}/index.html", "w", encoding="utf-8") as page:
            page.write(f"<!doctype html><title>Page {number}</title>" + "text " * 100)


def memory(pid: int) -> tuple[float, float]:
    """The process's data now, and the most memory that it ever had with its code, in MB (RssAnon and VmHWM)."""
    with open(f"/proc/{pid}/status", encoding="ascii") as status:
        sizes = {line.split(":")[0]: line.split()[1] for line in status if line.startswith(("Vm", "Rss"))}
    return int(sizes["RssAnon"]) * 1024 / MEGABYTE, int(sizes["VmHWM"]) * 1024 / MEGABYTE
