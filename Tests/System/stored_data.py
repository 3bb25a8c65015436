"""Has the package make a database and a folder, and keeps its card and a backup as cards_with_data/NAME.tar.xz.

    SYSTEM=here PYTHONPATH=Tests/Lab:Tests/System python3 -m stored_data NAME

Run it as root, after `make system-test`, whenever a stored format of the apps' data changes. test_stored_data.py opens
each of these with today's program. The keys in them were made for this, and protect nothing.
"""

import lzma
import sys
from pathlib import Path

from databases import data_site
from folders import Book
from machine import package

FOLDER = Path(__file__).with_name("cards_with_data")
# The large files are the engines.
SCRIPT = """
bramble backup key >/card/key
bramble backup create /card/backup
systemctl stop bramble 'bramble-folder@*' 'bramble-engine-*'
umount /run/bramble-data/volumes/*
cd /card
find bramble bramble-data/engines -type f -size +30M -delete
tar --create --sparse --file=/root/card.tar bramble bramble-data key backup cluster-key
"""


def main(name: str) -> None:
    """Writes the archive."""
    with data_site(1, package()) as site:
        site.add_engines()
        site.add_database("shop")
        site.sql("shop", "create table letters (text text); insert into letters values ('Grüße')")
        book = Book(site).add()
        book.post("1")
        book.wait_saved()
        book.post("2")
        site.bramble("folder", "restore", "book", book.versions("snapshot")[0]["id"])
        book.post("3")
        site.bramble("sites", "remove", "17.engines.bramble-app")
        Path(site.first.path("/card/cluster-key")).write_text(site.rack.key, encoding="ascii")
        site.first.run("sh", "-ec", SCRIPT, check=True, timeout=300)
        FOLDER.mkdir(exist_ok=True)
        (FOLDER / f"{name}.tar.xz").write_bytes(lzma.compress(Path(site.first.path("/root/card.tar")).read_bytes()))


if __name__ == "__main__":
    main(sys.argv[1])
