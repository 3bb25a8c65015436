"""Updates of a card that something has filled."""

import functools
from pathlib import Path

from harness.ext4_disk import Ext4Disk
from updates.card import bundle, cards
from updates.cluster import ONE_NODE, update, wait_known, wait_state
from updates.server import as_file, failure

SIZE = 6 << 20


def test_a_full_card_updates_and_has_room_for_the_next_bundle(single, monkeypatch):
    node = single.nodes[0]
    disk = Ext4Disk(node, 128)
    monkeypatch.setattr(node, "start", functools.partial(node.start, through=disk.through))
    with cards(single) as (card,):
        node.start()
        single.wait_formed()
        wait_known(single, [card])
        single.wait_until(Path(disk.path, "updates").exists, "the room is reserved")
        with disk.filling():
            for _ in range(3):
                assert "refused" in failure(node, as_file(single, bytes(SIZE - 8192)))
            update(node, as_file(single, bundle("2.0", size=SIZE)), "--no-wait", "--yes")
        single.wait_until(lambda: card.confirmed_version == "2.0", "it has confirmed", ONE_NODE)
        wait_state(single, "done")
        with disk.filling():
            update(node, as_file(single, bundle("3.0", size=SIZE)), "--no-wait", "--yes")
