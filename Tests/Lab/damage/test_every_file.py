"""Damages each file that a node has in its data folder, in five ways, alone and with a peer."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

import pytest
from harness import published_programs as programs
from harness.cluster_settings import run
from harness.damage import DAMAGES, Contents, codes, serves, wait_code
from harness.data_folder import HOST
from harness.pairing import KEYLESS, close, fingerprints, one_cluster
from harness.programs import ask
from lab import Lab
from node import Node

pytestmark = pytest.mark.parametrize("damage", DAMAGES)
alone_and_with_a_peer = pytest.mark.parametrize("nodes", [1, 2], ids=["alone", "peer"])


class Victim:
    """The first node of a cluster whose keys exist only in the data folders."""

    def __init__(self, lab: Lab) -> None:
        self.lab, self.node = lab, lab.nodes[0]
        lab.start()
        lab.wait_until(lambda: one_cluster(lab, *lab.nodes), "they have paired")
        close(lab, *lab.nodes)
        lab.wait_formed()
        assert run(self.node, "key", "rotate").returncode == 0
        self.contents = Contents.create(self.node)
        self.identity = self.node.status().node_id, fingerprints(lab, self.node)
        assert self.node.stop() == 0
        # As after a reboot, when a missing pairing file is damage.
        Path(self.node.data_path, "stopped").unlink()

    def check(self, what: object) -> None:
        """Starts the node, and kills it once it has everything."""
        print(what)
        self.node.start()
        self.contents.wait_at(self.node)
        assert (self.node.status().node_id, fingerprints(self.lab, self.node)) == self.identity, what
        self.lab.wait_until(lambda: one_cluster(self.lab, *self.lab.nodes), "it is in its cluster")
        self.lab.wait_until(self.has_equal_manifests, "both are whole")
        self.node.kill()

    def has_equal_manifests(self) -> bool:
        try:
            return self.manifests("releases") == self.manifests("release-copies")
        except FileNotFoundError:
            # Garbage collection is running.
            return False

    def manifests(self, folder: str) -> list[bytes]:
        return [path.read_bytes() for path in files(self.node, f"store/{folder}")]

    def damage_object(self, path: Path, damage: str) -> None:
        """A site's file has no second copy on the card, so a lone node can only report it."""
        node, content = self.node, path.read_bytes()
        DAMAGES[damage](path)
        if len(self.lab.nodes) == 1 and content in (b"main", b"blog"):
            node.start()
            host = HOST if content == b"blog" else ""
            self.lab.wait_until(lambda: not serves(node, content.decode(), host) and "release_damaged" in codes(node),
                                f"it reports {content!r}")
            node.kill()
            path.write_bytes(content)
        self.check(path)


@contextlib.contextmanager
def stopped_victim(nodes: int) -> Iterator[Victim]:
    with Lab(nodes, KEYLESS) as lab:
        yield Victim(lab)


def files(node: Node, folder: str = "") -> list[Path]:
    return sorted(path for path in Path(node.data_path, folder).rglob("*") if path.is_file())


def is_copy(path: Path) -> bool:
    return path.suffix == ".copy" or path.parent.name == "release-copies"


@alone_and_with_a_peer
def test_one_copy_of_all_files_at_once(nodes, damage):
    with stopped_victim(nodes) as victim:
        node = victim.node
        originals = {path: path.read_bytes() for path in files(node) if "objects" not in path.parts}
        for copies in (False, True):
            for path in originals:
                if is_copy(path) == copies and path.exists():
                    DAMAGES[damage](path)
            node.start()
            wait_code(node, "state_repaired")
            victim.contents.wait_at(node)
            assert node.stop() == 0
            victim.check(f"copies: {copies}")
        for name in ("keys", "keys.copy", "bramble.toml.last", "store/format"):
            path = Path(node.data_path, name)
            assert path.read_bytes() == originals[path]
            assert Path(f"{path}.damaged").exists() == (damage != "missing")
        for path in [path for path in files(node, "store/objects") if path.read_bytes() in (b"main", b"blog")]:
            victim.damage_object(path, damage)


@pytest.mark.slow
@alone_and_with_a_peer
def test_each_file_by_itself(nodes, damage):
    with stopped_victim(nodes) as victim:
        # The reserve's files are all alike.
        for path in sorted(set(files(victim.node)) - set(files(victim.node, "reserve")[1:])):
            if not path.exists():
                continue
            if "objects" in path.parts:
                victim.damage_object(path, damage)
            else:
                DAMAGES[damage](path)
                victim.check(path)


def test_the_files_of_a_program(single, tmp_path, damage):
    with programs.cluster(single) as node:
        assert programs.publish(node, programs.make_program(tmp_path, "one")).returncode == 0
        assert node.stop() == 0
    originals = {path: path.read_bytes() for path in files(node, "apps")}
    for path in originals:
        DAMAGES[damage](path)
    node.start(write=False)
    single.wait_until(lambda: all(path.exists() and path.read_bytes() == old for path, old in originals.items()),
                      "all files are repaired")
    node.kill()
    with programs.cluster(single):
        single.wait_until(lambda: single.http("/guestbook/").status == 200, "the app answers")
        assert ask(single)["app"] == "one"
