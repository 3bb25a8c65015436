"""A card that gets full when all files of an upload are there already."""

import os

import pytest
from harness.commands import shell
from harness.releases import page
from harness.small_disks import on_a_disk_of
from harness.uploads import curl, new_token


@pytest.mark.short
def test_the_answer_is_507(single):
    node = single.nodes[0]
    node.start(through=on_a_disk_of(node, "40m"))
    before = single.wait_until(lambda: page(single, node), "it serves")
    token = new_token(node)
    shell(single, "mkdir new; cd new; echo new >index.html; tar cf ../files.tar .; sha256sum index.html >../list")
    assert curl(single, node, token, "-T", "files.tar", place="/files")[0] == 200
    filler = f"/proc/{node.pid}/root{node.data_path}/filler"
    assert shell(single, f"cat /dev/zero >{filler}").returncode != 0
    status, text = curl(single, node, token, "-T", "list", place="/list")
    assert status == 507 and page(single, node) == before, text
    os.remove(filler)
    assert curl(single, node, token, "-T", "files.tar")[0] == 200
