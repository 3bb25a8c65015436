"""The site's size and the node's memory: it is locked, so what one node takes, nobody else has."""

import pytest

from bounds import ends_within
from large_site import make_pages, memory


def serve_again_and_again(lab, pages: int, reloads: int) -> tuple[list[float], list[float], float]:
    """Serves a site of so many pages, and changes one page at each reload. Returns the data's size and the peak after each, and the overall peak."""
    node = lab.nodes[0]
    make_pages(node.site_path, pages)
    node.start()
    lab.wait_until(lambda: node.status().report["site"]["files"] >= pages, "it serves the site", timeout=600)
    # 15 s after the start, the daemon releases its free memory, and the next reload takes some of it back.
    lab.wait_until(lambda: node.status().report["node"]["uptime_seconds"] > 20, "it has released its startup memory")
    startup_peak = memory(node.pid)[1]
    # Resets VmHWM, so that the startup's code doesn't hide a reload's peak.
    with open(f"/proc/{node.pid}/clear_refs", "w") as file:
        file.write("5")
    samples = [memory(node.pid)]
    for number in range(reloads):
        text = f"<h1>{number}</h1>".encode()
        with open(f"{node.site_path}/index.html", "wb") as page:
            page.write(text)
        node.reload()
        lab.wait_until(lambda: lab.http("/", address=node.address).body == text, "the new page is served", timeout=120)
        samples.append(memory(node.pid))
    sizes, peaks = map(list, zip(*samples))
    most = max(startup_peak, peaks[-1])
    print(f"{pages} pages: {sizes[0]:.0f} MB of data after the start, {sizes[-1]:.0f} after {reloads} reloads, {most:.0f} at most")
    return sizes, peaks, most


def test_publishing_again_and_again_takes_no_more_memory(single):
    sizes, peaks, _ = serve_again_and_again(single, pages=3_000, reloads=10)
    # The site's names are 300 kB.
    assert peaks[-1] < peaks[0] + 25
    # The first few reloads may still find memory that was never used before.
    assert sizes[-1] < max(sizes[2:4]) + 3


@pytest.mark.slow
def test_the_largest_site_takes_less_than_100_megabytes(single):
    with ends_within(2400):
        sizes, _, most = serve_again_and_again(single, pages=99_990, reloads=50)
    assert most < 100
    assert sizes[-1] < sizes[5] + 5
