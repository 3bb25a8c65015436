"""An owner who works on a card that has missed changes."""

from harness.cluster_settings import config
from harness.linked_sites import ANN, BLOG
from harness.releases import run, write
from lab import Lab
from node import Node


def publish_page(node: Node, text: str, host: str = "") -> None:
    """Publishes a front page and a private one."""
    folder = f"{node.lab.directory}/{text}{host}"
    write(f"{folder}/index.html", text + host)
    write(f"{folder}/private/index.html", "secret")
    assert run(node, "publish", folder, *(("--site", host) if host else ())) == 0, node.log()


def work(node: Node, text: str, password_hash: str | None) -> None:
    """Publishes both sites, and sets the private page's password."""
    publish_page(node, text)
    publish_page(node, text, BLOG)
    if password_hash:
        config(node, "set", ANN, password_hash)


def run_only(lab: Lab, *nodes: Node) -> None:
    """Cuts the power of all other nodes, and starts these."""
    for node in lab.nodes:
        if node.running and node not in nodes:
            node.kill()
    for node in nodes:
        if not node.running:
            node.start(write=False)
    lab.wait_until(lambda: all(len(node.status().alive) == len(nodes) for node in nodes), "they have met")
    lab.wait_until(lambda: all(lab.http("/", node.address).status == 200 for node in nodes), "they serve")


def wait_work(lab: Lab, text: str) -> None:
    """Waits until all nodes that run serve both sites of `work`."""

    def pages(host: str) -> set[bytes]:
        return {lab.http("/", node.address, headers={"Host": host or node.address}).body
                for node in lab.nodes if node.running}

    lab.wait_until(lambda: all(pages(host) == {(text + host).encode()} for host in ("", BLOG)), f"all serve {text}")
