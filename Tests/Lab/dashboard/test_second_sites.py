"""What the dashboard says about a second site, and about its drafts."""

from harness.commands import command
from harness.dashboard import expect, open_dashboard

BLOG = "blog.example.org"


def test_a_second_site_says_what_it_lacks_and_its_draft_never_passes_for_the_live_site(formed, tmp_path):
    lab, leader = formed

    def publish(text, *options):
        (tmp_path / text).mkdir()
        (tmp_path / text / "index.html").write_text(f"<h1>{text}</h1>")
        done = command(leader, "publish", *options, str(tmp_path / text))
        assert done.returncode == 0, done
        return done.stdout

    with open_dashboard(lab) as dashboard:

        def follow(link, heading):
            with dashboard.page.context.expect_page() as tab:
                dashboard.page.get_by_role("link", name=link).click()
            expect(tab.value.get_by_role("heading")).to_have_text(heading)
            return tab.value

        publish("main")
        said = publish("blog", "--site", BLOG)
        publish("next", "--site", BLOG, "--draft")
        dashboard.go(f"sites/site/{BLOG}")
        expect(dashboard.main).to_contain_text("The last four stay")
        follow("Preview Draft", "next").close()
        dashboard.go("")
        follow("Open your site", "main").close()

        dashboard.go(f"sites/site/{BLOG}")
        for need in (f"DNS record for {BLOG}", f"no trusted certificate for {BLOG}"):
            assert need in said and need in command(leader, "sites").stdout
            expect(dashboard.main).to_contain_text(need)
        expect(dashboard.main).to_contain_text("Once the site is on the Internet, get the certificate.")
        dashboard.button("Get the certificate").click()
        expect(dashboard.dialog).to_contain_text(f"It's for {BLOG}.")
        dashboard.button("Cancel").click()
        with follow("Preview Draft", "next") as draft:
            draft.get_by_role("link", name="Show the live site").click()
            expect(draft.get_by_role("heading")).to_have_text("main")
