"""The cluster opens its public names, and tells a dead line from a dead server."""

import datetime
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from harness.commands import command
from harness.dns_failover import NAME, at_knot, settings, wait_points_to
from harness.visitor_checks import ROUND, problems, stays_green, wait_address, wait_problems


def start_home(internet, nodes=1, more=None, **options):
    internet.start_stun()
    home = internet.add_home("home", nodes, settings(at_knot(internet, names=[NAME])) | (more or {}), **options)
    internet.start()
    wait_points_to(internet, home, [NAME])
    return home


def test_a_name_is_unknown_without_hairpin_nat_and_down_once_it_has_worked(internet):
    home = start_home(internet, 2)
    stays_green(home, 2 * ROUND)
    wait_address(home, NAME, "unknown")
    home.router.forward(80, 443, hairpin=True)
    wait_address(home, NAME, "works")
    home.router.forward()
    wait_problems(home, ("public_down", NAME))
    wait_address(home, NAME, "down")
    home.router.forward(80, 443, hairpin=True)
    wait_problems(home)


def test_a_second_site_without_a_dns_record_says_so_until_it_has_one(internet, tmp_path):
    home = start_home(internet)
    node, blog = home.nodes[0], f"blog.{NAME}"
    missing = f"There is no DNS record for {blog}"
    (tmp_path / "index.html").write_text("blog")
    said = command(node, "publish", "--site", blog, str(tmp_path)).stdout
    assert missing in said
    home.wait_until(lambda: missing in command(node, "sites").stdout, "the list says so", timeout=3 * ROUND)
    assert command(node, "config", "set", "dns.names", said.split("dns.names '")[1].split("'")[0]).returncode == 0
    wait_points_to(internet, home, [NAME, blog])
    assert missing not in command(node, "sites").stdout


def test_a_drill_checks_each_pi_from_outside(internet):
    home = start_home(internet, 2)
    home.router.forward(80, 443, hairpin=True)
    wait_address(home, NAME, "works")
    done = command(home.nodes[0], "drill")
    assert done.returncode == 0 and done.stdout.count("It works from outside") == 2, done
    home.router.forward()
    done = command(home.nodes[0], "drill")
    assert done.returncode == 1 and f"{NAME} doesn't work from outside" in done.stdout, done


def test_a_linked_home_sees_that_the_ports_are_closed(internet):
    vps = internet.add_vps("vps")
    home = start_home(internet)
    internet.link(home, vps, "--follow-only")
    wait_address(home, NAME, "works")
    wait_address(home, "vps", "works")
    home.router.forward()
    wait_address(home, NAME, "down")


def test_a_certificate_for_another_name_is_reported(internet):
    certificate, key = internet.certificate("other.example.net")
    home = start_home(internet, more={"https": {"certificate": certificate, "key": key}})
    wait_problems(home, ("visit_failed", ""))
    assert "certificate for another name" in home.nodes[0].status().report["conditions"][0]["details"]


def expire_after(seconds, certificate, key):
    """Replaces a certificate with a self-signed copy that expires then."""
    old = x509.load_pem_x509_certificate(Path(certificate).read_bytes())
    private = serialization.load_pem_private_key(Path(key).read_bytes(), None)
    end = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)
    builder = x509.CertificateBuilder(old.subject, old.subject, old.public_key(), 1, extensions=list(old.extensions))
    builder = builder.not_valid_before(end - datetime.timedelta(days=90)).not_valid_after(end)
    new = builder.sign(private, hashes.SHA256())
    Path(certificate).write_bytes(new.public_bytes(serialization.Encoding.PEM))


@pytest.mark.parametrize("seconds", [-60, 30], ids=["before the start", "while it is served"])
def test_an_expired_certificate_is_an_outage(internet, seconds):
    certificate, key = internet.certificate(NAME)
    expire_after(seconds, certificate, key)
    home = start_home(internet, more={"https": {"certificate": certificate, "key": key}})

    def outages() -> list[dict]:
        return [each for each in home.nodes[0].status().report["conditions"] if each["severity"] == "outage"]

    (outage,) = home.wait_until(outages, "it is reported", 90)
    assert "expired" in outage["details"]


def test_a_dead_line_is_one_problem_and_a_dead_server_is_not_offline(internet):
    certificate, key = internet.certificate(NAME)
    home = start_home(internet, 2, {"https": {"certificate": certificate, "key": key}}, hairpin=True)
    wait_address(home, NAME, "works")
    internet.cut(home)
    wait_problems(home, ("offline", ""))
    wait_address(home, NAME, "down")
    home.stays_true(lambda: problems(home.nodes[0]) == [("offline", "")], "it is the only problem", ROUND)
    internet.restore()
    wait_problems(home)
    internet.cut(internet.resolver)
    home.stays_true(lambda: ("offline", "") not in problems(home.nodes[0]), "the home isn't offline", 2 * ROUND)


def test_the_first_visitor_ends_the_advice_to_forward_ports(internet):
    home = internet.add_home("home", 3, {"internet": {"forward_ports": True}})
    internet.start()

    def advised() -> set[bool]:
        return {"port_forwarding" in str(node.status().report["conditions"]) for node in home.nodes}

    home.wait_until(lambda: advised() == {True}, "all give the advice")
    assert internet.visitor.get(f"http://{home.public_address}/").status == 200
    home.wait_until(lambda: advised() == {False}, "the advice is gone")
