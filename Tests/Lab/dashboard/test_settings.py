"""The page Settings in Chromium."""

import subprocess
from pathlib import Path

from dashboard.settings_page import fill, submit, unplug_leader
from harness.cluster_settings import PRIVATE, add_pages, config, get, history, statuses, values, wait_value
from harness.dashboard import PASSWORD, PORT, expect, open_dashboard
from harness.dashboard_access import role
from harness.own_certificate import new_certificate, wait_served, wait_source

NEW_ADDRESS = "10.77.0.251"
MARKUP = "<img src=x onerror=alert(1)>"
# The next change of the settings is made, but its reply never reaches the page.
LOSE_REPLY = """() => {
  const send = fetch;
  window.fetch = async (url, options) => {
    const response = await send(url, options);
    if (options.method !== "PATCH" || options.body.includes("dry_run")) return response;
    window.fetch = send;
    return new Promise(() => {});
  };
}"""


def test_forms_entries_toml_and_history(formed):
    lab, node = formed
    with open_dashboard(lab) as dashboard:
        dashboard.go("settings")
        count = len(history(node))
        fill(dashboard, {"http.idle_timeout": "soon", "git.build": "hugo", "git.folder": "public"})
        dashboard.page.get_by_label("Search").fill("listings")
        dashboard.page.locator('[name="site.listings"]').check()
        expect(dashboard.page.locator('[name="git.build"]')).to_have_count(0)
        dashboard.page.get_by_label("Search").fill("")
        dashboard.button("Save").click()
        timeout = dashboard.page.locator('[name="http.idle_timeout"]')
        expect(timeout).to_have_attribute("aria-invalid", "true")
        expect(timeout).to_be_focused()
        dashboard.check("settings-error")
        unplug_leader(lab, dashboard)
        timeout.fill("90s")
        config(node, "set", "git.folder", "theirs")
        dashboard.button("Save").click()
        expect(dashboard.main).to_contain_text('somebody has meanwhile set git.folder to "theirs"')
        dashboard.button("Save").click()
        expect(dashboard.toasts).to_contain_text("Saved on 3 nodes.")
        assert len(history(node)) == count + 2 and len(history(node)[0]["differences"]) == 4
        dashboard.button("Reset site.listings").click()
        dashboard.button("Save").click()
        wait_value(lab, "site.listings", None)

        expect(dashboard.main.locator(".save-bar")).to_be_hidden()
        timeout.fill("91s")
        dashboard.button("Discard").click()
        expect(timeout).to_have_value("90s")
        dashboard.page.get_by_label("Also this node's own").check()
        expect(dashboard.page.locator('[name="node.name"]')).to_be_disabled()
        dashboard.page.get_by_label("Only changed").check()
        expect(dashboard.page.locator('[name="site.listings"]')).to_have_count(0)
        expect(timeout).to_be_visible()

        dashboard.go("settings/general?search=sites")
        dashboard.button("Add site").click()
        submit(dashboard, "Cancel")
        dashboard.button("Add site").click()
        fill(dashboard, {"host": "blog.example.org"})
        dashboard.dialog.get_by_text("More", exact=True).click()
        dashboard.dialog.locator("[name=listings]").check()
        submit(dashboard, "Save")
        assert get(node, 'sites."blog.example.org"') == {"listings": True}

        dashboard.go("settings/general?search=apps")
        dashboard.button("Add app").click()
        fill(dashboard, {"path": "/book", "port": "70000"})
        dashboard.dialog.get_by_text("More", exact=True).click()
        fill(dashboard, {"env": "KEY = hunter2"})
        dashboard.button("Save").click()
        expect(dashboard.dialog.locator("[name=port]")).to_have_attribute("aria-invalid", "true")
        dashboard.check("settings-entry")
        fill(dashboard, {"port": "8000"})
        submit(dashboard, "Save")
        dashboard.button("Edit book").click()
        expect(dashboard.dialog.locator("[name=env]")).to_have_value("KEY = <secret>")
        fill(dashboard, {"port": "8001"})
        submit(dashboard, "Save")
        assert get(node, "app.book") == {"path": "/book", "port": 8001, "env": {"KEY": "<secret>"}}
        dashboard.button("Remove book").click()
        submit(dashboard, "Remove")
        wait_value(lab, "app.book", None)

        dashboard.go("settings/toml")
        text = dashboard.page.locator("[name=toml]").input_value()
        fill(dashboard, {"toml": text.replace('"hugo"', "hugo")})
        dashboard.button("Review changes").click()
        expect(dashboard.main.locator(".form-error")).to_contain_text("settings.toml:")
        dashboard.button("Discard").click()
        expect(dashboard.page.locator("[name=toml]")).to_have_value(text)
        fill(dashboard, {"toml": text.replace("hugo", MARKUP)})
        config(node, "set", "git.branch", "theirs")
        dashboard.button("Review changes").click()
        expect(dashboard.dialog.locator("ins")).to_have_text(f'"{MARKUP}"')
        dashboard.check("settings-toml")
        submit(dashboard, "Save")
        wait_value(lab, "git.build", f'"{MARKUP}"')
        assert get(node, "git.branch") == "theirs"

        dashboard.go("settings/history")
        dashboard.check("settings-history")
        latest, earlier = (change["id"] for change in history(node)[:2])
        dashboard.button(f"Compare change {earlier} with now").click()
        expect(dashboard.dialog.locator("li")).to_have_count(1)
        submit(dashboard, "Close")
        dashboard.button(f"Undo change {latest}").click()
        submit(dashboard, "Undo")
        wait_value(lab, "git.build", '"hugo"')


def test_a_new_address_is_kept_at_that_address_and_a_lockout_ends_by_itself(formed):
    lab, node = formed
    with open_dashboard(lab) as dashboard:
        dashboard.go("settings")
        fill(dashboard, {"http.status_names": "pi.example.org"})
        dashboard.button("Save").click()
        dashboard.dialog.get_by_role("button", name="Save").click()
        submit(dashboard, "Undo now")
        wait_value(lab, "http.status_names", None)
        fill(dashboard, {"http.status_names": "kept.example.org"})
        dashboard.page.evaluate(LOSE_REPLY)
        dashboard.button("Save").click()
        dashboard.dialog.get_by_role("button", name="Save").click()
        submit(dashboard, "Keep the change")
        config(node, "set", "http.status_names", "other.example.org", "--undo-after", "60s")
        dashboard.button("Undo now").click()
        wait_value(lab, "http.status_names", '["kept.example.org"]')

        fill(dashboard, {"floating.addresses": NEW_ADDRESS})
        dashboard.button("Save").click()
        expect(dashboard.dialog).to_contain_text(f"you sign in again at {NEW_ADDRESS}:{PORT}")
        dashboard.button("Save").click()
        link = dashboard.dialog.get_by_role("link", name=f"Open {NEW_ADDRESS}:{PORT}")
        url = link.get_attribute("href")
        wait_value(lab, "floating.addresses", f'["{NEW_ADDRESS}"]')
        lab.wait_until(lambda: lab.holders(NEW_ADDRESS), "a node has the new address")
        dashboard.page.goto("about:blank")
        dashboard.origin = f"http://{NEW_ADDRESS}:{PORT}"
        dashboard.page.goto(url)
        dashboard.page.get_by_label("Password", exact=True).fill(PASSWORD)
        dashboard.button("Sign in").click()
        dashboard.button("Keep the change").click()
        expect(dashboard.toasts).to_contain_text("The change stays.")
        expect(dashboard.button("Keep the change")).to_have_count(0)

        dashboard.go("settings")
        fill(dashboard, {"http.show_status_to": "nobody"})
        dashboard.button("Save").click()
        dashboard.dialog.get_by_role("button", name="Save").click()
        wait_value(lab, "http.show_status_to", '"nobody"')
        dashboard.check("settings-countdown")
        lab.pull(lab.holders(NEW_ADDRESS)[0])
        lab.wait_until(lambda: all("http.show_status_to" not in values(node) for node in lab.nodes), "undone", 120)
        dashboard.wait_live()
        dashboard.go("settings/history")
        expect(dashboard.main).to_contain_text("nobody kept it within 60 s")
        assert get(node, "floating.addresses") == [NEW_ADDRESS]


def test_private_pages_tokens_ssh_keys_and_certificates(lab):
    add_pages(*lab.nodes)
    lab.start()
    node = lab.wait_formed()
    with open_dashboard(lab) as dashboard:
        dashboard.go("settings/private")
        dashboard.button("Protect a path").click()
        fill(dashboard, {"path": "/private", "user": "ann", "password": "ann's password"})
        submit(dashboard, "Save")
        assert statuses(lab) == {401} and statuses(lab, PRIVATE, "ann:ann's password") == {200}
        dashboard.button("Add user to /private").click()
        fill(dashboard, {"user": MARKUP, "password": "ben's password"})
        submit(dashboard, "Save")
        dashboard.button("Change password of ann").click()
        fill(dashboard, {"password": "another password"})
        submit(dashboard, "Save")
        assert statuses(lab, PRIVATE, "ann:another password") == {200}
        dashboard.check("settings-private")
        dashboard.button(f"Remove {MARKUP}").click()
        submit(dashboard, "Remove")
        expect(dashboard.main).not_to_contain_text(MARKUP)
        dashboard.button("Make public: /private").click()
        submit(dashboard, "Make public")
        lab.wait_until(lambda: statuses(lab) == {200}, "the page is public")

        dashboard.go("settings/tokens")
        dashboard.button("New token").click()
        fill(dashboard, {"name": "grafana"})
        dashboard.dialog.locator("[name=scope]").select_option("read")
        dashboard.button("Create").click()
        token = dashboard.dialog.locator(".copyable code").inner_text()
        dashboard.button("Copy the token").click()
        expect(dashboard.toasts).to_contain_text("Copied.")
        assert dashboard.page.evaluate("String(getSelection())") == token
        submit(dashboard, "Done")
        expect(dashboard.main).to_contain_text("Read the statistics")
        lab.wait_until(lambda: role(node, token) == "read", "the token works")
        assert token not in dashboard.page.content()
        dashboard.check("settings-tokens")
        unplug_leader(lab, dashboard)
        dashboard.button("Revoke grafana").click()
        submit(dashboard, "Revoke")
        lab.wait_until(lambda: role(node, token) == 401, "the token is revoked")

        key = Path(lab.directory, "key")
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "ann@laptop", "-f", key], check=True)
        dashboard.go("settings/ssh")
        dashboard.button("Add keys").click()
        fill(dashboard, {"keys": key.with_suffix(".pub").read_text()})
        submit(dashboard, "Add")
        expect(dashboard.main).to_contain_text("ann@laptop")
        dashboard.check("settings-ssh")
        dashboard.button("Remove ann@laptop").click()
        submit(dashboard, "Remove")
        expect(dashboard.main).to_contain_text("No SSH keys")

        dashboard.go("settings/certificates")
        with dashboard.page.expect_download() as download:
            dashboard.button("Download the authority").click()
        assert download.value.path().read_bytes() == lab.http("/.bramble/authority").body
        folder = new_certificate(lab, "own")
        dashboard.button("Use your own").click()
        dashboard.dialog.locator("[name=chain]").set_input_files(f"{folder}/cert.pem")
        dashboard.dialog.locator("[name=key]").set_input_files(f"{folder}/key.pem")
        submit(dashboard, "Upload")
        wait_served(lab, folder)
        expect(dashboard.main).to_contain_text("Your own files")
        dashboard.check("settings-certificates")
        dashboard.button("Remove yours").click()
        submit(dashboard, "Remove")
        wait_source(lab, "cluster")


def test_a_card_that_has_failed_does_not_count_as_having_saved(lab):
    failed, *others = lab.nodes
    script = 'mount -t tmpfs notices /run; mkdir /run/bramble-notices; exec "$@"'
    failed.start(through=("unshare", "--mount", "sh", "-ec", script, "-"))
    lab.start(*others)
    lab.wait_formed()
    with open_dashboard(lab, failed.address) as dashboard:
        dashboard.go("settings")
        Path(f"/proc/{failed.process.pid}/root/run/bramble-notices/data-unwritten").write_text("The card has failed.")
        fill(dashboard, {"http.idle_timeout": "90s"})
        dashboard.button("Save").click()
        expect(dashboard.toasts).to_contain_text(f"Saved on 2 nodes. The card of {failed.name} has failed")
