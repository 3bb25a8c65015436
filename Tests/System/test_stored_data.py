"""Cards and backups with a database and a folder that follows open completely. stored_data.py makes them."""

import shutil

import pytest
from databases import data_site
from folders import Book
from stored_data import FOLDER

pytestmark = pytest.mark.parametrize("path", sorted(FOLDER.iterdir()), ids=lambda path: path.name)


def unpack(site, path, folder):
    shutil.copy(path, site.first.path("/root/card.tar.xz"))
    script = f"import tarfile; tarfile.open('/root/card.tar.xz').extractall('{folder}', filter='fully_trusted')"
    site.first.run("python3", "-c", script, check=True)


def check(site):
    book = Book(site)
    assert site.rack.wait_until(lambda: site.sql("shop", "select text from letters"), "it answers", 180) == "Grüße"
    book.wait_copies()
    assert book.rows() == {1, 3}
    return book


def test_a_card_opens(deb, path):
    with data_site(1, deb) as site:
        machine = site.first
        machine.run("sh", "-ec", "systemctl stop bramble; find /card/bramble* -mindepth 1 -delete", check=True)
        unpack(site, path, "/card")
        machine.configuration["cluster"]["key"] = machine.run("cat", "/card/cluster-key").stdout
        machine.write_configuration()
        machine.systemctl("start", "bramble")
        site.rack.wait_until(lambda: site.data().get("needs_engines"), "it knows its apps")
        site.add_engines()
        book = check(site)
        assert book.kept_rows() == {1, 2}


def test_a_backup_opens(deb, path):
    with data_site(1, deb) as site:
        unpack(site, path, "/root/old")
        site.add_engines()
        site.bramble(
            "restore", "/root/old/backup", "--key-file", "/root/old/key", "--app-state", "--keep-added", "--yes"
        )
        check(site)
