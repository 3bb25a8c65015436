"""The page Backups, and a restore in a new cluster's first steps, in Chromium."""

import os
import shutil
import subprocess
from pathlib import Path

from backups.restoring import back_up, fill_state, flash, page, publish, state, wait_serving, waiting
from harness.cluster_settings import config, get
from harness.dashboard import PASSWORD, browser, expect, open_dashboard, set_password
from harness.dashboard_deploy import download, fill, machine, submit
from harness.dashboard_uploads import confirm, drop
from lab import Lab, new_key

BLOG = "blog.example.org"


def test_a_backup_is_downloaded_made_every_night_restored_and_undone(single, tmp_path):
    node = single.nodes[0]
    with machine(node) as pi:
        pi.start()
        single.wait_formed()
        publish(node, {"index.html": "old"})
        publish(node, {"index.html": "old blog"}, "--site", BLOG)
        with open_dashboard(single) as dashboard:
            main, dialog, verdict = dashboard.main, dashboard.dialog, dashboard.page.locator("#verdict")
            dashboard.page.get_by_role("link", name="Backups").click()
            expect(verdict).to_have_text("No nightly backup yet.")
            dashboard.wait_loaded()
            dashboard.check("backups-off")

            # A backup is of no use without the key, so that comes first.
            dashboard.button("Download a backup").click()
            key = dialog.locator(".copyable code").inner_text()
            key_file = download(dashboard, "Download the key", tmp_path)
            assert key in key_file.read_text("ascii")
            dashboard.button("I've saved it").click()
            dashboard.check("backups-key")
            dialog.get_by_label("I have a copy").check()
            file = download(dashboard, "I've saved it", tmp_path)
            expect(main).to_contain_text(f"{file.name} has")
            opened = subprocess.run(f"age -d -i {key_file} {file} | tar t", shell=True, capture_output=True, check=True)
            assert b"index.html" in opened.stdout
            dashboard.button("Show the key").click()
            expect(dialog).to_contain_text(key)
            submit(dashboard, "Done")

            dashboard.button("Replace the key").click()
            submit(dashboard, "Replace")
            expect(dialog).to_contain_text("AGE-SECRET-KEY-1")
            expect(dialog).not_to_contain_text(key)
            submit(dashboard, "Cancel")
            expect(main).to_contain_text("Not saved yet")
            main.locator('[name="backup.to"]').select_option("folder")
            fill(dashboard, {"backup.folder": "/srv/backups"})
            dashboard.button("Save").click()
            expect(verdict).to_have_text("The nightly backup waits.")
            dashboard.go("overview")
            dashboard.button("Show the key").click()
            dialog.get_by_label("I have a copy").check()
            submit(dashboard, "I've saved it")
            expect(verdict).to_have_text("The nightly backup has failed.")
            main.get_by_role("link", name="Show the backups").click()
            expect(verdict).to_have_text("There is no good backup yet.")
            expect(dashboard.condition("backup")).to_contain_text("no folder /srv/backups")
            dashboard.wait_loaded()
            dashboard.check("backups-failed")
            folder = pi.storage.make_folder("/srv/backups")
            dashboard.button("Back up now").click()
            expect(verdict).to_contain_text("The last good backup was made")
            name = max(name for name in os.listdir(folder) if name.endswith(".tar.age"))
            expect(main.get_by_role("table", name="Backups")).to_contain_text(name)
            dashboard.check("backups-ok")

            publish(node, {"index.html": "new"})
            publish(node, {"index.html": "new blog"}, "--site", BLOG)
            config(node, "set", "site.listings", "true")
            dashboard.button(f"Restore {name}").click()
            main.get_by_text("Show the settings").click()
            expect(main).to_contain_text("site.listings")
            dashboard.check("restore-running")
            assert page(node) == b"new"
            # A failure isn't missed while another page is shown.
            held = []
            dashboard.page.route("**/apply", lambda route: held.append(route), times=1)
            confirm(dashboard, "Restore", "Restore")
            dashboard.go("overview")
            held[0].abort()
            expect(dashboard.toasts).to_contain_text("The connection broke")
            dashboard.toasts.get_by_role("alert").get_by_role("button", name="Dismiss").click()
            dashboard.go("backups/restore")
            confirm(dashboard, "Restore", "Restore")
            expect(verdict).to_have_text("The backup is restored.")
            assert (page(node), page(node, host=BLOG), get(node, "site.listings")) == (b"old", b"old blog", False)
            dashboard.check("restore-done")
            confirm(dashboard, "Undo the restore", "Undo")
            assert (page(node), page(node, host=BLOG), get(node, "site.listings")) == (b"new", b"new blog", True)

            # The download has the key from before the replacement.
            shutil.copy(file, folder)
            dashboard.button("Folder").click()
            dashboard.button(f"Restore {file.name}").click()
            dashboard.button("Enter the key").click()
            dialog.get_by_label("Recovery key").fill(key)
            submit(dashboard, "Continue")
            dashboard.button("Discard").click()
            dashboard.button("USB stick").click()
            dashboard.button("Look again").click()
            expect(main.locator(".state")).to_contain_text("stick")
            dashboard.button("Bucket").click()
            expect(main.get_by_label("What is the access key's ID?")).to_be_visible()
            dashboard.wait_loaded()
            dashboard.check("restore-places")


def test_a_new_cluster_is_restored_from_its_first_page(tmp_path):
    with Lab(2) as lab, machine(lab.nodes[0]) as first, machine(lab.nodes[1]) as second:
        node = first.node
        for pi in (first, second):
            pi.start()
            fill_state(pi.storage.state_of("guestbook"), pi.node.name)
        lab.wait_formed()
        publish(node, {"index.html": "old", "photo.txt": os.urandom(1 << 20).hex()})
        config(node, "set", "app.guestbook", '{ path = "/guestbook", port = 8000 }')
        file, _, key_file = back_up(node)
        cut_off = tmp_path / "cut-off.tar.age"
        cut_off.write_bytes(Path(file).read_bytes()[:-1000])
        for each in lab.nodes:
            flash(each, new_key())
        first.start()
        wait_serving(node)
        set_password(node)

        with browser(lab, node.address) as dashboard:
            main, dialog, tab = dashboard.main, dashboard.dialog, dashboard.page

            def give_key() -> None:
                dialog.get_by_label("Or its file").set_input_files(key_file)
                submit(dashboard, "Continue")

            dashboard.sign_in(PASSWORD)
            dashboard.go("start")
            dashboard.check("start-with-restore")
            main.get_by_role("link", name="Restore a backup").click()
            expect(main).to_contain_text("Drop a backup here")
            dashboard.check("restore-start")
            drop(dashboard, cut_off)
            dashboard.button("Continue").click()
            expect(dialog.get_by_role("alert")).to_contain_text("That isn't a recovery key.")
            dashboard.check("restore-key")
            give_key()
            expect(main.get_by_role("alert")).to_contain_text("Nothing was changed.")
            dashboard.check("restore-refused")
            dashboard.button("Choose another file").click()

            network = tab.context.new_cdp_session(tab)
            slow = {"offline": False, "latency": 0, "downloadThroughput": -1, "uploadThroughput": 20_000}
            network.send("Network.enable")
            network.send("Network.emulateNetworkConditions", slow)
            with tab.expect_file_chooser() as chooser:
                dashboard.button("Choose a file").click()
            chooser.value.set_files(file)
            give_key()
            expect(main.get_by_role("progressbar")).to_be_visible()
            dashboard.check("restore-upload")
            dashboard.button("Cancel").click()
            network.send("Network.emulateNetworkConditions", slow | {"uploadThroughput": -1})

            drop(dashboard, Path(file))
            give_key()
            expect(main).to_contain_text("This cluster is new")
            stored = main.get_by_label("What the apps have stored")
            stored.uncheck()
            expect(main.get_by_role("table", name="The apps' state")).to_have_count(0)
            stored.check()
            credentials = main.get_by_label("Credentials")
            credentials.uncheck()
            with tab.expect_response(lambda reply: reply.url.endswith("/preview")
                                     and reply.request.post_data_json.get("credentials") is not False) as preview:
                credentials.check()
            assert "credentials" not in preview.value.request.post_data_json
            expect(credentials).to_be_checked()
            main.get_by_label("Where the state of n1 goes").select_option("wait")
            main.get_by_label("Where the state of n2 goes").select_option("n1")
            dashboard.check("restore-preview")
            dashboard.button("Restore").click()
            expect(tab.locator("#verdict")).to_have_text("The backup is restored.")
            folder = first.storage.state_of("guestbook")
            assert page(node) == b"old" and state(folder)["db/entries"][0] == b"n2" and not lab.holders()
            dashboard.check("restore-waiting")

            main.get_by_label("Where the state of n1 goes").select_option("n1")
            confirm(dashboard, "Assign", "Assign")
            expect(dashboard.button("Assign")).to_have_count(0)
            assert state(folder)["db/entries"][0] == b"n1"
            confirm(dashboard, "Skip these settings", "Skip them")
            expect(dashboard.button("Skip these settings")).to_have_count(0)
            assert not waiting(node) and not lab.holders()
            dashboard.button("Done").click()

            dashboard.go("backups/restore")
            drop(dashboard, Path(file))
            give_key()
            confirm(dashboard, "Restore", "Restore")
            dashboard.button("Done").click()
            main.get_by_role("link", name="Show the restore").click()
            dashboard.button("Confirm the restore").click()
            expect(dialog).to_contain_text("floating.addresses")
            dashboard.check("restore-confirm")
            submit(dashboard, "Confirm")
            lab.wait_until(lambda: lab.holders() == [node], "it has the floating address")
