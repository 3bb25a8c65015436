"""HTTPS: every node shows a certificate that one file makes browsers trust, whoever leads."""

import os
import socket
import subprocess

import pytest
from harness.certificates import make_certificate
from harness.https import authority, curl
from lab import FLOATING
from namespace import socket_in


@pytest.mark.short
def test_whoever_trusts_one_node_trusts_all_before_and_after_a_takeover(formed):
    lab, leader = formed
    trusted = authority(lab, leader)
    for node in lab.nodes:
        with open(trusted, "rb") as mine, open(authority(lab, node), "rb") as other:
            assert mine.read() == other.read()
        lab.wait_until(
            lambda node=node: curl(lab, "--cacert", trusted, f"https://{node.address}/").returncode == 0,
            f"{node.name} has a certificate of the authority",
        )
    for address in (FLOATING, f"[{leader.address6}]"):
        done = curl(
            lab, "--cacert", trusted, "-o", "/dev/null", "-w", "%{http_version} %{http_code}", f"https://{address}/"
        )
        assert done.stdout == b"2 200", done.stderr
    named = ("--resolve", f"bramble.local:443:{FLOATING}", "https://bramble.local/")
    assert curl(lab, "--cacert", trusted, *named).returncode == 0
    leader.kill()
    lab.wait_until(lambda: curl(lab, "--cacert", trusted, *named).returncode == 0, "the next leader is trusted, too")
    # It is no authority for the rest of the world.
    strange = ("--resolve", f"example.org:443:{FLOATING}", "https://example.org/")
    assert curl(lab, "--cacert", trusted, *strange).returncode == 60


def test_the_clusters_certificate_has_the_new_name_after_a_reload(single):
    node = single.nodes[0]
    node.start()
    single.wait_formed()
    trusted = authority(single, node)

    def outcome(name: str) -> int:
        return curl(single, "--cacert", trusted, "--resolve", f"{name}:443:{FLOATING}", f"https://{name}/").returncode

    single.wait_until(lambda: outcome("bramble.local") == 0, "the first name is trusted")
    assert outcome("kitchen.local") == 60
    node.configuration["floating"]["mdns"] = "Kitchen"
    node.write_configuration()
    node.reload()
    single.wait_until(lambda: outcome("kitchen.local") == 0, "the new name is trusted")
    assert outcome("bramble.local") == 60


def test_a_certificate_of_ones_own_is_used_and_renewed(single):
    node = single.nodes[0]
    files = {"certificate": f"{node.directory}/cert.pem", "key": f"{node.directory}/key.pem"}
    node.configuration["https"] = {**files, "redirect": True, "strict": True}
    make_certificate(node.directory, "one.example")
    node.start()
    single.wait_until(lambda: single.http("/.bramble/leader").status == 200, "it leads")

    def trusts(name: str) -> bool:
        done = curl(
            single,
            "--cacert",
            files["certificate"],
            "--resolve",
            f"{name}:443:{FLOATING}",
            "-D",
            "-",
            "-o",
            "/dev/null",
            f"https://{name}/",
        )
        return b"max-age=31536000" in done.stdout

    single.wait_until(lambda: trusts("one.example"), "the certificate is used")
    answer = single.http("/?a=1")
    assert (answer.status, answer.headers["location"]) == (301, f"https://{FLOATING}/?a=1")
    assert single.http("/.bramble/health").status == 200
    make_certificate(node.directory, "two.example")
    single.wait_until(lambda: trusts("two.example"), "the new one is used")
    with open(files["key"], "w", encoding="utf-8") as file:
        file.write("nothing\n")
    single.wait_until(lambda: "can't be used" in str(node.status().report["warnings"]), "the node says what is wrong")
    assert trusts("two.example")


def test_a_taken_port_is_no_reason_not_to_lead(single):
    node = single.nodes[0]
    with socket_in(node.namespace, socket.AF_INET, socket.SOCK_STREAM) as other:
        other.bind(("0.0.0.0", 443))
        other.listen()
        node.start()
        assert single.wait_formed() is node
        single.wait_until(lambda: "port 443" in str(node.status().report["warnings"]), "the node says so")
    single.wait_until(
        lambda: curl(single, "-k", f"https://{FLOATING}/").returncode == 0, "HTTPS is there when the port is free"
    )
    assert "port 443" not in str(node.status().report["warnings"])


@pytest.mark.parametrize("version", ["--http1.1", "--http2"])
def test_a_site_can_be_uploaded_by_https(single, version):
    node = single.nodes[0]
    node.start()
    single.wait_formed()
    made = node.run_command("token", "new", "--name", "ci", "--socket", node.socket_path)
    assert made.returncode == 0, made
    token = made.stdout.strip()
    folder = os.path.join(single.directory, "new")
    os.makedirs(folder)
    with open(f"{folder}/index.html", "wb") as page:
        page.write(b"new")
    with open(f"{folder}/large.bin", "wb") as large:
        large.write(os.urandom(5 << 20))
    archive = f"{single.directory}/site.tar"
    subprocess.run(["tar", "cf", archive, "-C", folder, "."], check=True)
    send = (
        "-k",
        version,
        "-T",
        archive,
        "-H",
        f"Authorization: Bearer {token}",
        f"https://{node.address}/.bramble/api/site",
    )
    done = single.wait_until(
        lambda: (lambda done: done if done.returncode == 0 else None)(curl(single, *send)), "it is taken"
    )
    assert b"is live" in done.stdout, done
    fetched = curl(single, "-k", version, f"https://{node.address}/large.bin").stdout
    with open(f"{folder}/large.bin", "rb") as large:
        assert fetched == large.read()
