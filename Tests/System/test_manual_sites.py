"""The manual's commands that publish a site, and its examples of rules and passwords."""

import base64
import re

import pytest
from reader import Reader, block

pytestmark = pytest.mark.short


@pytest.fixture
def reader(installed, tmp_path):
    made = Reader(installed, tmp_path)
    installed.lab.wait_formed()
    return made


def login(name_and_password: str) -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(name_and_password.encode()).decode()}


def test_a_site_is_published_over_ssh_and_rolled_back(reader):
    for text in ("The first", "A mistake"):
        reader.write("public/index.html", text)
        assert "live" in reader.paste(block("publish-a-site.md", "ssh root@"))
        assert reader.sees(text)
    listed = reader.on_pi(block("undo-a-release.md", "bramble rollback"))
    assert listed.index("2 (") < listed.index("1 (") and reader.sees("The first")

    reader.write("public/index.html", "The second")
    status, refusal = reader.try_to(block("publish-a-site.md", "ssh pi@"))
    assert status != 0 and "group" in refusal and reader.sees("The first"), refusal
    reader.on_pi(block("commands.md", "usermod"))
    assert "live" in reader.paste(block("publish-a-site.md", "ssh pi@"))
    assert reader.sees("The second")

    reader.write("public/index.html", "The third")
    reader.paste("cd public; git init -qb main; git add .; git -c user.name=A -c user.email=a@b commit -qm First")
    hook = "/var/lib/bramble/site.git/hooks/pre-receive"
    reader.lab.wait_until(lambda: reader.machine.run("test", "-e", hook).returncode == 0, "there is a repository")
    assert "is live" in reader.paste("cd public\n" + block("publish.md", "git push pi"))
    assert reader.sees("The third")


def test_a_site_is_uploaded_with_a_token(reader):
    printed = reader.on_pi(block("publish-from-ci.md", "token new --name laptop"))
    reader.variables["TOKEN"] = re.search(r"bramble_\S+", printed).group()
    reader.write("public/index.html", "From the zip")
    reader.paste("cd public; python3 -m zipfile -c ../site.zip index.html")
    reader.paste(block("publish-from-ci.md", "site.zip"))
    assert reader.sees("From the zip")
    reader.write("public/index.html", "From tar")
    reader.paste(block("publish-from-ci.md", "tar cz -C public"))
    assert reader.sees("From tar")

    reader.write("public/new page.html", "Only this is sent")
    reader.mounts["/tmp"] = reader.write("tmp/list", "").parent
    # The second time, no file is missing.
    for _ in range(2):
        reader.paste(block("upload.md", "xargs -0 sha256sum"))
        assert reader.sees("From tar") and reader.sees("Only this is sent", "/new%20page.html")
    del reader.mounts["/tmp"]

    reader.lab.wait_until(lambda: reader.lab.http("/.bramble/authority").status == 200, "there is an authority")
    reader.write("authority.pem", reader.paste(block("upload.md", "/.bramble/authority")))
    trusting = "curl -fsS --cacert authority.pem https://bramble.local/"
    reader.lab.wait_until(lambda: reader.try_to(trusting) == (0, "From tar"), "curl trusts the cluster")


def test_redirects_headers_passwords_and_a_second_site_work(reader):
    lab = reader.lab
    for name in ("index.html", "app/index.html", "assets/a.css", "embed/a.html", "members/a.html", "private/a.html"):
        reader.write(f"public/{name}", f"This is {name}")
    reader.write("public/_redirects", block("web-server.md", "/old-page"))
    reader.write("public/_headers", block("web-server.md", "X-Frame-Options: DENY"))
    reader.paste(block("publish-a-site.md", "ssh root@"))
    for old, status, new in [
        ("/old-page", 301, "/new-page"),
        ("/blog/a/b", 302, "/posts/a/b"),
        ("/news/2026/7", 301, "/archive/2026/7"),
    ]:
        answer = lab.http(old)
        assert (answer.status, answer.headers["location"]) == (status, new)
    assert reader.sees("This is app/index.html", "/app/settings")
    assert lab.http("/").headers["x-frame-options"] == "DENY"
    assert "x-frame-options" not in lab.http("/embed/a.html").headers
    assert "immutable" in lab.http("/assets/a.css").headers["cache-control"]
    assert lab.http("/members/a.html").status == 401
    assert reader.sees("This is members", "/members/a.html", login("anna:secret"))

    reader.on_pi(block("protect-pages.md", "bramble password"), {"Password: ": "plums", "Again: ": "plums"})
    assert lab.http("/private/a.html").status == 401
    assert reader.sees("This is private", "/private/a.html", login("ann:plums"))

    reader.write_on_pi("blog/index.html", "The blog")
    reader.on_pi(block("add-a-site.md", "publish --site"))
    assert reader.sees("The blog", headers={"Host": "blog.example.org"}) and reader.sees("This is index.html")
