"""Where the engines come from, and the way from one major version of PostgreSQL to the next."""

import json
import shutil

import pytest
from databases import KEY, data_site, engines, sign
from folders import Book
from registry import HOST

VERSION = "select current_setting('server_version_num')::int / 10000"
SCHEMA = """create extension citext; create table letters (id serial, text citext);
    insert into letters (text) values ('Grüße'); select lo_from_bytea(4711, 'scan')"""
READ = "select string_agg(id || text::text, ' ' order by id), convert_from(lo_get(4711), 'utf8') from letters"
UPGRADE = ("database", "upgrade", "--backup", "/root/before", "--yes")


def test_the_first_app_fetches_the_engines_from_the_release(deb):
    with data_site(1, deb) as site:
        feed = json.dumps({"version": "9", "bundles": [], "engines": {HOST: "files/pinned.engines"}})
        folder = site.folder("release", {"update.json": feed, "files/other": "not the engines"})
        server = ("python3", "-m", "http.server", "--bind", "127.0.0.1", "--directory", folder, "8080")
        site.first.run("systemd-run", *server, check=True)
        assert "update.from" in site.refusal("database", "engines")
        site.bramble("config", "set", "update.from", "http://127.0.0.1:8080/update.json")
        site.add("shop", port=8000, database="postgres")
        site.wait_for_condition("database_local", "can't be downloaded")
        assert "isn't signed" in site.refusal("database", "engines", "http://127.0.0.1:8080/files/other")

        shutil.copy(engines(), site.first.path(f"{folder}/files/pinned.engines"))
        site.first.systemctl("restart", "bramble")
        site.rack.wait_until(lambda: site.sql("shop", VERSION) == "17", "the database is there", 180)


@pytest.mark.longest(1500)
def test_an_upgrade_from_15_to_17_needs_a_backup_loses_no_commit_and_has_a_way_back(deb):
    with data_site(3, deb) as site:
        site.add_engines(sign(KEY, 15))
        site.add_database("shop")
        book = Book(site).add()
        book.post("1")
        site.sql("shop", SCHEMA)
        assert "no engines with a later major version" in site.refusal(*UPGRADE)
        assert "stay with PostgreSQL 15" in site.add_engines()
        site.wait_copies()
        site.rack.wait_until(lambda: "recovery key" in site.refusal(*UPGRADE), "only the backup is missing")
        site.bramble("backup", "key")

        # This constraint holds for the stored row only in the old version.
        site.sql("shop", f"""create function major() returns int immutable language sql as $${VERSION}$$;
            create table picky (n int check (n = public.major())); insert into picky values (15)""")
        with site.writing("shop") as writer:
            assert "violates check constraint" in site.refusal(*UPGRADE)
            site.wait_copies()
            writer.wait_for_writes()
            assert site.sql("shop", f"drop table picky; {VERSION}").endswith("15")
            assert "run with PostgreSQL 17" in site.bramble(*UPGRADE)
            site.wait_copies()
        site.first.run("test", "-s", "/root/before", check=True)
        site.sql("shop", "insert into letters (text) values ('later')")
        assert site.sql("shop", f"select ({VERSION}), * from ({READ}) it") == "17|1Grüße 2later|scan"
        site.wait_for_condition("database_kept", "bramble database kept --delete")
        book.wait_copies()
        assert book.rows() == {1}

        assert "add --yes" in site.refusal("database", "upgrade", "--back")
        site.bramble("database", "upgrade", "--back", "--yes")
        site.wait_copies()
        assert site.sql("shop", f"select ({VERSION}), * from ({READ}) it") == "15|1Grüße|scan"
        tar = f"bramble database kept {site.machines[1].name} | tar x -O --wildcards '*/postgres/PG_VERSION'"
        assert site.first.run("sh", "-c", tar, check=True).stdout.split()[-1] == "17"
        site.bramble("database", "kept", "--delete", "--yes")
        for machine in site.machines:
            assert len(machine.run("sh", "-c", "ls -d /var/lib/bramble-data/*/postgres").stdout.split()) == 1
