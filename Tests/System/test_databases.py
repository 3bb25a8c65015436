"""What the owner does with the apps' databases: the real engines, with the settings that Bramble ships."""

import json
import shutil
from pathlib import Path

import psycopg2
import pytest
from containers import WHOAMI
from databases import KEY, data_site, engines, sign
from earlier_program import install_earlier_program, needs_earlier_program
from harness.dashboard import expect, open_dashboard
from namespace import within

LETTERS = "create table letters (text text); insert into letters values ('Grüße'); select lo_from_bytea(0, 'scan')"
READ = "select string_agg(text, ' ') from letters"


@pytest.mark.short
@pytest.mark.longest(900)
def test_an_app_gets_a_database_of_its_own_and_only_a_command_deletes_it(deb):
    with data_site(1, deb) as site:
        machine = site.first
        # Its port and the next ones must not be the engines'.
        site.define("tunnel.own", command="sleep infinity")
        site.add("mail-room", port=8000, database="postgres")
        site.wait_for_condition("database_down", "lack the database engines")
        site.add_engines()
        app = site.add_app("mail-room")
        url = site.bramble("database", "url", "mail-room").strip()
        assert app.run("echo $DATABASE_URL $PGUSER") == f"{url} app_mail_room"
        assert "One Pi has the only copy" in site.bramble("database", "list")
        site.sql("mail-room", LETTERS)
        assert '"bramble"' in machine.run("ss", "-Hltnp", "sport = 7390").stdout

        def connect(text):
            within(site.rack.client, lambda: psycopg2.connect(text, connect_timeout=5).close())

        with pytest.raises(psycopg2.OperationalError, match="no pg_hba.conf entry"):
            connect(url.replace("127.0.0.1:7432", f"{machine.address}:7443"))
        site.add_database("postgres")
        assert "no pg_hba.conf entry" in site.refusal("database", "shell", "postgres", "-c", r"\connect app_mail_room")
        password = url.split(":")[2].split("@")[0]
        assert password not in machine.run("sh", "-c", "journalctl; bramble status --json").stdout

        process = site.engine_process(machine)
        machine.systemctl("restart", "bramble")
        assert site.rack.wait_until(lambda: site.sql("mail-room", READ), "it answers") == "Grüße"
        assert site.engine_process(machine) == process

        dump = "bramble database dump mail-room >/root/all.sql; head -n -8 /root/all.sql >/root/cut.sql"
        machine.run("sh", "-ec", dump, check=True)
        site.bramble("database", "import", "postgres", "/root/all.sql")
        site.sql("postgres", "insert into letters values ('later')")
        assert "cut off" in site.refusal("database", "import", "postgres", "/root/cut.sql")
        assert site.sql("postgres", READ) == "Grüße later"

        assert "add --yes" in site.refusal("database", "delete", "postgres")
        site.bramble("database", "delete", "postgres", "--yes")
        tables = "select count(*) from pg_tables where schemaname = 'public'"
        assert site.rack.wait_until(lambda: site.sql("postgres", tables), "it has a new one") == "0"

        for name in ("postgres", "mail-room"):
            site.bramble("config", "unset", f"app.{name}")
        site.rack.wait_until(lambda: site.engine_process(machine, "etcd") == "0", "the engines stop with the last app")
        site.wait_for_condition("database_unused", "mail-room and postgres")
        assert "Grüße" in site.bramble("database", "dump", "mail-room")
        site.bramble("database", "delete", "postgres", "--yes")
        assert [it["app"] for it in site.data()["databases"]] == ["mail-room"]
        site.add_database("mail-room")
        assert site.sql("mail-room", READ) == "Grüße"


def test_engines_must_be_signed_and_whole_and_need_room(deb, tmp_path):
    with data_site(1, deb) as site:
        damaged = Path(shutil.copy(engines(), tmp_path / "damaged"))
        with open(damaged, "r+b") as file:
            file.write(b"damage")
        foreign = sign(tmp_path / "other.pem")
        for path, words in ((foreign, "isn't signed"), (KEY, "isn't signed"), (damaged, "damaged")):
            shutil.copy(path, site.first.path("/root/engines"))
            assert words in site.refusal("database", "engines", "/root/engines")
        site.add_engines()
        site.first.run("fallocate", "--length=1400M", "/card/filler", check=True)
        site.add("shop", port=8000, database="postgres")
        site.wait_for_condition("database_local", "Free some space")
        assert site.engine_process(site.first, "etcd") == "0"
        site.first.run("rm", "/card/filler", check=True)
        site.wait_copies()


def test_newer_engines_roll_out_one_node_after_the_other(deb, tmp_path):
    with data_site(3, deb) as site:
        site.add_engines()
        site.add_database("shop")
        site.wait_copies()
        with site.writing("shop"):
            before = {machine: site.engine_process(machine) for machine in site.machines}
            # Another signature makes it another file.
            site.add_engines(sign(Path(shutil.copy(KEY, tmp_path))))

            def is_done():
                now = [site.engine_process(machine) for machine in site.machines]
                assert now.count("0") <= 1
                return not set(zip(site.machines, now, strict=True)) & set(before.items()) and "0" not in now

            site.rack.wait_until(is_done, "all have restarted", 240)
            site.wait_copies()


def test_a_backup_of_three_nodes_comes_back_on_a_blank_one(deb):
    with data_site(3, deb) as site:
        site.add_engines()
        site.add_app("shop")
        site.sql("shop", LETTERS)
        site.first.run("sh", "-ec", "bramble backup key >/root/key; bramble backup create /root/backup", check=True)
        restore = ("restore", "/root/backup", "--key-file", "/root/key", "--yes")
        site.sql("shop", "insert into letters values ('later'); create table later ()")
        assert "leaves the database of shop alone" in site.bramble(*restore)
        assert site.sql("shop", READ) == "Grüße later"
        assert "The database of shop is restored" in site.bramble(*restore, "--app-state")
        assert site.sql("shop", f"select to_regclass('later'), ({READ})") == "|Grüße"

        files = {name: Path(site.first.path(f"/root/{name}")).read_bytes() for name in ("backup", "key")}
        site.cut_power(*site.machines)
        blank = site.add_home()
        for name, content in files.items():
            Path(blank.first.path(f"/root/{name}")).write_bytes(content)
        assert "The database of shop is restored" in blank.bramble(*restore)
        assert blank.sql("shop", READ) == "Grüße"


def test_a_container_reaches_its_database_and_another_home_passes_its_requests_there(deb):
    with data_site(1, deb) as site:
        site.registry.push("whoami", WHOAMI)
        site.add_engines()
        site.add("shop", image="traefik/whoami", database="postgres")
        site.add("other", image="traefik/whoami")
        site.wait_live("shop")
        site.wait_live("other")
        # PostgreSQL answers a request for TLS with S.
        ask = r"(printf '\0\0\0\10\4\322\26\57'; sleep 1) | nc 127.0.0.1 7432"
        assert site.inside("shop", f"echo $PGPORT; {ask}") == "7432\nS"
        assert not site.inside("other", ask).startswith("S")

        parents = site.add_home()
        invitation = site.first.run("bramble", "home", "invite", "parents", "--address", site.first.address, "--json")
        parents.bramble("home", "join", json.loads(invitation.stdout)["code"], "--yes")
        parents.wait_live("other")

        def is_up():
            codes = {item["code"] for item in parents.first.status().report.get("conditions", [])}
            return site.rack.http("/shop/", parents.first.address).status == 200 and "app_down" not in codes

        site.rack.wait_until(lambda: parents.data()["databases"] == [{"app": "shop", "home": "home"}], "it is claimed")
        site.rack.wait_until(lambda: site.rack.http("/shop/", parents.first.address).status == 200, "it is passed on")
        assert parents.engine_process(parents.first, "etcd") == "0"
        assert parents.first.run("systemctl", "is-active", "bramble-app@shop").returncode != 0
        assert is_up()

        def warning():
            return site.first.run("bramble", "database", "url", "shop", check=True).stderr

        site.bramble("config", "set", "app.shop.home", "parents")
        assert "runs in the home parents" in warning()
        site.bramble("config", "set", "app.shop.home", "home")
        assert warning() == ""
        site.rack.wait_until(is_up, "it is back", 120)

        site.cut_power(site.first)
        parents.wait_for_condition("app_down", "the home that has its data")
        assert site.rack.http("/shop/", parents.first.address, timeout=30).status == 503
        parents.add("new", port=8001, database="postgres")
        parents.wait_for_condition("database_home", "A home that can't be reached")


DJANGO = """import os
import django
from django.conf import settings
from django.core.management import call_command
from django.http import HttpResponse
from django.urls import path

settings.configure(
    ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="test",
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes"],
    DATABASES={"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}},
)
django.setup()
from django.contrib.auth.models import Group

def sign(request, name):
    Group.objects.get_or_create(name=name)
    return HttpResponse(" ".join(Group.objects.order_by("id").values_list("name", flat=True)))

urlpatterns = [path("<name>", sign)]
call_command("migrate")
call_command("runserver", "0.0.0.0:8000", "--noreload")
"""


@pytest.mark.longest(900)
def test_a_guestbook_in_django_is_one_guestbook_and_survives_a_power_cut(deb):
    with data_site(3, deb) as site:
        site.registry.push("django", "docker.io/library/django:latest")
        site.add_engines()
        site.add("book", image="django", command="python3 book.py", database="postgres")
        site.bramble("app", "publish", "book", site.folder("book", {"book.py": DJANGO}))
        site.wait_live("book")
        assert [site.get(f"/book/{it.name}", it) for it in site.machines] == ["n1", "n1 n2", "n1 n2 n3"]
        site.cut_power(site.wait_copies())
        site.rack.wait_until(lambda: site.rack.http("/book/later").body == b"n1 n2 n3 later", "it goes on", 180)


def test_the_dashboard_gives_an_app_a_database_and_takes_over(deb):
    with data_site(2, deb) as site, open_dashboard(site.rack) as dashboard:
        site.add("shop", port=8000)
        page = dashboard.page
        dashboard.go("apps/shop")
        dashboard.button("Edit").click()
        page.get_by_role("dialog").get_by_text("More", exact=True).click()
        page.get_by_label("Its database", exact=True).select_option(label="PostgreSQL")
        dashboard.button("Save").click()
        expect(page.get_by_role("dialog")).to_have_count(0)
        dashboard.go("databases")
        expect(page.locator(".upload")).to_contain_text("Drop the database engines here")
        page.locator("[name=engines]").set_input_files(engines())
        copies = page.get_by_role("table", name="Copies")
        expect(copies).to_contain_text("Up to date", timeout=180_000)
        expect(page.get_by_role("table", name="Databases")).to_contain_text("MB")
        assert dashboard.findings("the databases") == []

        site.cut_power(site.wait_copies())
        dashboard.button("Take over").first.click(timeout=120_000)
        dashboard.button("They're off, take over").click()
        expect(copies).to_contain_text("Primary", timeout=180_000)
        expect(page.locator("main")).to_contain_text("One Pi has the only copy")


@needs_earlier_program
def test_an_older_node_never_runs_the_app_without_its_database(deb):
    with data_site(2, deb) as site:
        new, old = site.machines
        old.systemctl("stop", "bramble")
        site.bramble("forget", old.name)
        site.add_engines()
        site.add_app("shop")
        install_earlier_program(old)
        old.systemctl("start", "bramble")
        site.wait_for_condition("app_missing", old.name)
        is_active = ("systemctl", "is-active", "bramble-app@shop")
        site.rack.stays_true(lambda: old.run(*is_active).returncode != 0, "it doesn't run the app", 10)
        assert site.wait_copies(new) is new and site.sql("shop", "select 1") == "1"
