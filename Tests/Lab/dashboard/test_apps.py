"""The page Apps and services in a real browser."""

import contextlib
import re
import shutil
from pathlib import Path

import pytest
from harness.dashboard import expect, open_dashboard
from harness.dashboard_uploads import MARKUP, choose, confirm, drop
from harness.programs import ask
from harness.published_programs import RUN, cluster
from harness.system_helper import Helper


@pytest.fixture
def helpers(lab):
    with contextlib.ExitStack() as stack:
        yield {node: stack.enter_context(Helper(node)) for node in lab.nodes}


def test_a_program_is_published_drained_and_rolled_back_through_a_takeover(lab, helpers, program):
    def version(name: str, run: str = RUN) -> Path:
        # Browsers don't pass links on.
        folder = Path(program(name, run))
        (folder / "link").unlink()
        return folder

    def runs(release: int, count: int) -> None:
        expect(copies.filter(has_text=re.compile(f"Up for .*Release {release} \\d"))).to_have_count(count)

    with cluster(lab, helpers) as leader, open_dashboard(lab) as dashboard:
        page, main = dashboard.page, dashboard.main
        copies = main.get_by_role("table", name="Copies").get_by_role("row")
        assert (
            leader.run_command("config", "set", "service.5000.to", "6000", "--socket", leader.socket_path).returncode
            == 0
        )
        dashboard.go("apps")
        expect(main.get_by_role("table", name="Services")).to_contain_text("Port 5000Down")
        main.get_by_role("link", name="guestbook").click()
        # A browser doesn't know which files are executable, and tar's plain header has no room for this name.
        helper = "bin/" + "long" * 30
        first = version("one", f"#!/bin/sh\nexec ./{helper}\n")
        (first / "bin").mkdir()
        (first / helper).write_text(RUN.format(name="one"), encoding="ascii")
        drop(dashboard, first)
        runs(1, 3)
        expect(main).to_contain_text("Your app is live")
        assert ask(lab)["app"] == "one" and Path(leader.data_path, "apps/guestbook/current/.hidden").exists()

        dashboard.button("Publish again").click()
        second = version("two", RUN.replace("exec", "sleep 2; exec"))
        choose(dashboard, Path(shutil.make_archive(str(second), "zip", second)))
        expect(main).to_contain_text(re.compile("Changing to release 2, one Pi after the other: [12] of 3 run it"))
        runs(2, 3)

        one, other = lab.backups(leader)
        lab.pull(leader)
        dashboard.wait_live(lab.wait_formed(one, other))
        dashboard.button(f"Drain on {one.name}").click()
        expect(copies.filter(has_text=one.name)).to_contain_text("Drained")
        dashboard.check("apps-app")
        dashboard.button(f"Resume on {one.name}").click()
        runs(2, 2)

        confirm(dashboard, "Roll back to release 1", "Roll back")
        runs(3, 2)
        assert ask(lab)["app"] == "one"
        drop(dashboard, version("bad", RUN.replace("app.py {name}", "-m http.server")))
        expect(main).to_contain_text("The earlier one keeps running")
        expect(main).to_contain_text("Your app didn't start")
        dashboard.check("apps-refused")
        helpers[one].add_line("app guestbook", "Listening on port 8000")
        helpers[other].add_line("app guestbook", f"Can't open {MARKUP}", 3)
        main.get_by_role("link", name="The log shows why.").click()
        expect(main.get_by_role("log")).to_contain_text(f"{other.name}error Can't open {MARKUP}")
        expect(main).to_contain_text(f"No lines from {leader.name}")
        dashboard.check("apps-log")
        main.get_by_label("Level").select_option("error")
        expect(main.get_by_role("log")).not_to_contain_text("Listening")
        dashboard.button("Pause").click()
        dashboard.button("Follow").click()
        helpers[one].add_line("app guestbook", "Out of memory", 3)
        expect(main.get_by_role("log")).to_contain_text("Out of memory")

        main.get_by_role("link", name="Statistics").click()
        missing = main.get_by_role("row", name="refused or not found").get_by_role("cell").first
        expect(missing).to_have_text("0")
        lab.wait_until(lambda: lab.http("/guestbook/?status=404").status == 404, "the app answers")
        expect(missing).to_have_text("1")
        dashboard.check("apps-statistics")
        main.get_by_role("link", name="Apps", exact=True).click()
        expect(main.get_by_role("table", name="Services")).to_be_visible()
        dashboard.check("apps-list")

        assert other.run_command("drain", "--socket", other.socket_path).returncode == 0
        dashboard.wait_live(one)
        page.get_by_role("link", name="guestbook").click()
        main.get_by_role("link", name="The Pi is drained").click()
        expect(main.get_by_role("heading", level=1)).to_have_text("Nodes")

        dashboard.go("apps/guestbook")
        confirm(dashboard, "Remove the program", "Remove")
        lab.wait_until(lambda: lab.http("/guestbook/").status == 503, "it's gone")


def test_an_app_is_added_edited_and_removed(single):
    single.start()
    single.wait_formed()
    with open_dashboard(single) as dashboard:
        main, dialog = dashboard.main, dashboard.dialog
        dashboard.go("apps/shop")
        expect(main).to_contain_text("The settings have no such app")
        main.get_by_role("link", name="Apps", exact=True).click()
        dashboard.button("Add an app").click()
        dialog.get_by_label("Where should visitors find it?").fill("/shop")
        dashboard.button("Save").click()
        expect(main).to_contain_text("Drop your program here")
        dashboard.button("Edit").click()
        dialog.locator("[name=port]").fill("8001")
        dashboard.button("Save").click()
        expect(main).to_contain_text("At /shop, port 8001")
        dashboard.check("apps-new")
        confirm(dashboard, "Remove the app", "Remove")
        expect(main).to_contain_text("No apps yet")


def test_a_new_app_asks_for_its_program_and_says_when_that_is_taken_back(single, program):
    with cluster(single), open_dashboard(single) as dashboard:
        main = dashboard.main
        dashboard.go("apps")
        expect(main).to_contain_text("The app guestbook is down")
        dashboard.go("apps/guestbook")
        expect(main).to_contain_text(re.compile("Next, drop your program.*Drop your program here.*Nothing listens"))
        expect(main).not_to_contain_text("is down")
        folder = Path(program("bad", "#!/bin/sh\nexit 1\n"))
        (folder / "link").unlink()
        drop(dashboard, folder)
        expect(main).to_contain_text("was taken back", timeout=40_000)
        expect(main.locator(".upload")).to_contain_text("Your app didn't start")
        dashboard.page.reload()
        expect(main).to_contain_text("was taken back")
