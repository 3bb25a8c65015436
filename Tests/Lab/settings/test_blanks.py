"""Stray blanks in forms, commands and files."""

import json

from harness.cluster_settings import PLUM, cluster, config, get, protection, run, status_at, wait_private
from harness.dashboard import expect, open_dashboard, set_password
from harness.dashboard_uploads import make_folder


def test_a_form_protects_the_path_and_keeps_the_blanks_of_passwords():
    with cluster(nodes=1) as lab, open_dashboard(lab) as dashboard:
        node = lab.nodes[0]
        dashboard.go("settings/private")
        dashboard.button("Protect a path").click()
        for label, text in (("Which pages", "/private "), ("Who may", "\u200bAnn "), ("password", " plum pie ")):
            dashboard.dialog.get_by_label(label).fill(text)
        dashboard.button("Save").click()
        expect(dashboard.toasts).to_contain_text("Saved")
        logins = ("", "Ann: plum pie ", "Ann : plum pie ", "Ann:plum pie")
        assert [status_at(node, login=login) for login in logins] == [401, 200, 200, 401]
        set_password(node, " with blanks ")
        dashboard.sign_in(" with blanks ")


def test_files_and_commands_ignore_blanks(tmp_path):
    twice = f'[[protect]]\npath = "/private\u00a0"\nusers = {{ "Bob\t" = "{PLUM} " }}\n'
    with cluster(protection("/private/ ") + twice + '[sites." a.example.org"]\nlistings = true\n', nodes=1) as lab:
        node = lab.nodes[0]
        assert [status_at(node, login=login) for login in ("", "ann:plum", "Bob:plum")] == [401, 200, 200]
        assert get(node, "sites.a.example.org.listings") is True
        config(node, "apply", node.config_path)
        assert [status_at(node, login=login) for login in ("ann:plum", "Bob:plum")] == [200, 200]
        for number, blank in enumerate((" ", "\t", "\u00a0", "\u200b", "\r\n")):
            for words in (
                ("password", f"Cy{blank}", "--protect", f"{blank}/p{number}{blank}"),
                ("token", "new", "--name", f"laptop{blank}", f"--scope=read{blank}"),
                ("token", "revoke", f"{blank}laptop"),
                ("identify", f"{node.name}{blank}"),
                ("config", "set", f"http.status_names{blank}", f"pi{number}.example.org{blank}"),
                ("config", "set", "site.listings", f"true{blank}"),
                ("config", "set", "site.fallback", f"index.html{blank}"),
            ):
                done = run(node, *words, typed="plum\n")
                assert done.returncode == 0, (words, done.stderr)
            assert [status_at(node, f"/p{number}", login) == 401 for login in ("", "Cy:plum")] == [True, False]
            assert get(node, "http.status_names") == [f"pi{number}.example.org"]
            assert get(node, "site.fallback") == "index.html"

        # Folders may really end in a blank.
        rules = "/club/*\u3000\n\u00a0 Basic-Auth: \u200bdee:pear\n".encode()
        files = {"index.html": b"new", "private /a.txt": b"a", "club/a.txt": b"a", "_headers": rules}
        done = run(node, "publish", str(make_folder(tmp_path / "site ", files)), "--json")
        assert json.loads(done.stdout)["files"] == len(files)
        wait_private(node, "/private%20/a.txt")
        assert [status_at(node, "/club/a.txt", login) for login in ("", "dee :pear")] == [401, 200]
