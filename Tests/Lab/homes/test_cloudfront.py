"""The CloudFront recipe of internet.md. moto takes the commands, and a real node gives the origin's responses."""

import json
import subprocess
import sys
from pathlib import Path

from harness.dns_providers import PYTHON
from harness.programs import SETTINGS, Program
from homes.manual_reader import Reader
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block  # noqa: E402


def test_the_commands_are_accepted_and_the_bucket_gets_only_public_pages(internet):
    subprocess.run([f"{PROJECT}/.ci/setup-providers"], check=True)
    home, moto = internet.add_home("home"), internet.add_host("moto")
    moto.start(PYTHON, "-B", "-m", "moto.server", "--host", moto.address, "--port", "80", port=80)
    internet.start()
    me = Reader(home)
    me.write("bin/aws", f'#!/bin/sh\nexec {Path(PYTHON).parent}/aws "$@"\n').chmod(0o755)
    me.variables |= {"AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", "AWS_EC2_METADATA_DISABLED": "true"}
    me.variables |= {"AWS_ENDPOINT_URL": f"http://{moto.address}", "AWS_DEFAULT_REGION": "us-east-1"}
    me.paste(block("internet.md", "aws s3 mb"))

    hidden = {"family/a.html": "private", "_headers": "/*\n  X-A: b\n", "_redirects": "/a /b\n"}
    home.bramble("password", "ann", "--protect", "/family", typed="a long password")
    home.publish({"index.html": "first", "old.html": "old"} | hidden)
    words = block("internet.md", "mirror add copy").split()[2:]
    home.bramble(*words, "--endpoint", f"http://{moto.address}", typed="b")
    home.publish({"index.html": "again", "style.css": "a {}"} | hidden)
    home.bramble("mirror", "sync")
    keys = me.paste("aws s3api list-objects-v2 --bucket example-copy --query 'Contents[].Key'")
    assert json.loads(keys) == ["index.html", "style.css"]
    page = internet.visitor.get(f"http://{moto.address}/example-copy/index.html")
    assert (page.body, page.headers["cache-control"]) == (b"again", "no-cache")

    # moto only takes an origin as a target, and doesn't check groups or quantities.
    def check_quantity(fields: dict) -> dict:
        assert fields.get("Quantity") == (len(fields["Items"]) if "Items" in fields else None), fields
        return fields

    distribution = json.loads(block("internet.md", "OriginGroups"), object_hook=check_quantity)
    (group,), default = distribution["OriginGroups"]["Items"], distribution["DefaultCacheBehavior"]
    members = [member["OriginId"] for member in group["Members"]["Items"]]
    assert default["TargetOriginId"] == group["Id"]
    assert members == [origin["Id"] for origin in distribution["Origins"]["Items"]]
    default["TargetOriginId"] = members[0]
    me.write("distribution.json", json.dumps(distribution))
    assert ".cloudfront.net" in me.paste(block("internet.md", "create-distribution"))


def test_only_a_failure_of_the_home_has_a_status_that_fails_over(internet):
    distribution = json.loads(block("internet.md", "OriginGroups"))
    codes = distribution["OriginGroups"]["Items"][0]["FailoverCriteria"]["StatusCodes"]["Items"]
    origin = distribution["Origins"]["Items"][0]["DomainName"]
    home = internet.add_home("home")
    internet.dns.set(origin, "A", home.public_address)
    program = Program(home.nodes[0])
    home.start(sections=SETTINGS)
    home.wait_formed()
    home.publish({"index.html": "first", "folder/index.html": "second"})
    home.bramble("password", "ann", "--protect", "/family", typed="a long password")

    def get(path: str):
        return internet.visitor.get(f"https://{origin}{path}", "--tls-max", "1.2", "--http1.1", verify=False)

    health = "/.bramble/health?app=guestbook"
    internet.wait_until(lambda: get(health).status == 200, "the app is up")
    answers = [get(path) for path in ("/", "/guestbook/", "/missing", "/family/", "/folder")]
    assert [answer.status for answer in answers[:4]] == [200, 200, 404, 401]
    assert not {answer.status for answer in answers} & set(codes)
    assert answers[4].headers["location"] == "/folder/", "a redirect keeps visitors at the CDN's name"

    program.kill()
    assert get("/guestbook/").status in codes
    internet.wait_until(lambda: get(health).status in codes, "the health check fails")
    assert get("/").status == 200
