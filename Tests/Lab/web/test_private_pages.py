"""Pages that the settings protect: over each protocol, after a reload, and when there is a mistake in the settings."""

import os
import subprocess

import pytest
from harness.private_pages import hash_of, protect
from lab import Lab
from node import Node, toml


def status(lab: Lab, node: Node, path: str, *arguments: str) -> str:
    """The protocol and the status that a browser gets."""
    command = [
        "nsenter",
        f"--net=/run/netns/{lab.client}",
        "--",
        "curl",
        "-ksS",
        "--max-time",
        "20",
        "-o",
        "/dev/null",
    ]
    address = f"{'https' if '--http2' in arguments else 'http'}://{node.address}{path}"
    command += ["-w", "%{http_version} %{http_code}", *arguments, address]
    return subprocess.run(command, capture_output=True, text=True, check=False).stdout


@pytest.mark.promise(8)
def test_private_pages_follow_the_settings_and_no_mistake_opens_them(single):
    node = single.nodes[0]
    os.makedirs(os.path.join(node.site_path, "team"))
    with open(
        os.path.join(node.site_path, "team", "index.html"), "w", encoding="utf-8"
    ) as page:
        page.write("for the team")
    one, two = hash_of("one"), hash_of("two")
    protect(node, "/team", f'{{ ann = "{one}" }}')
    node.start(write=False)
    single.wait_formed()
    single.wait_until(
        lambda: status(single, node, "/", "--http2") == "2 200",
        "it is there over HTTPS",
    )
    for protocol in ("--http1.1", "--http2"):
        version = protocol.removeprefix("--http")
        assert status(single, node, "/team/", protocol) == f"{version} 401"
        assert (
            status(single, node, "/team/", protocol, "-u", "ann:two")
            == f"{version} 401"
        )
        assert (
            status(single, node, "/team/", protocol, "-u", "ann:one")
            == f"{version} 200"
        )
        assert status(single, node, "/", protocol) == f"{version} 200"

    # Another password holds after a reload, and the log tells no hash.
    protect(node, "/team", f'{{ ann = "{two}" }}')
    node.reload()
    single.wait_until(
        lambda: status(single, node, "/team/", "-u", "ann:two") == "1.1 200",
        "the new password holds",
    )
    assert status(single, node, "/team/", "-u", "ann:one") == "1.1 401"

    # A mistake is told with its line, and what was private stays so, also after a restart.
    protect(node, "/team", '{ ann = "two" }')
    node.reload()
    single.wait_until(
        lambda: "[[protect]] users: has no hash of a password" in node.log(),
        "it tells the mistake",
    )
    assert status(single, node, "/team/") == "1.1 401"
    node.stop()
    node.start(write=False)
    single.wait_until(lambda: status(single, node, "/") == "1.1 200", "it serves again")
    assert status(single, node, "/team/") == "1.1 401"
    assert status(single, node, "/team/", "-u", "ann:two") == "1.1 200"
    assert not any(hash[7:] in node.log() for hash in (one, two))

    # Without the section, everybody may see the pages, once a person has confirmed that.
    node.write_configuration()
    node.reload()
    single.wait_until(lambda: "bramble config confirm" in node.log(), "it asks")
    assert status(single, node, "/team/") == "1.1 401"
    assert node.run_command("config", "confirm", "--config", node.config_path).returncode == 0
    single.wait_until(
        lambda: status(single, node, "/team/") == "1.1 200", "the pages are open"
    )


def test_a_path_without_a_page_is_named(single):
    node = single.nodes[0]
    protect(node, "/taem", f'{{ ann = "{hash_of("one")}" }}')
    node.start(write=False)
    single.wait_formed()

    def warning() -> str:
        return " ".join(node.status().report["warnings"])

    single.wait_until(lambda: "no page at /taem" in warning(), "it says so")
    os.makedirs(os.path.join(node.site_path, "taem"))
    with open(
        os.path.join(node.site_path, "taem", "index.html"), "w", encoding="utf-8"
    ) as page:
        page.write("for the team")
    node.reload()
    single.wait_until(lambda: "/taem" not in warning(), "there is a page now")


def test_private_pages_in_some_files_are_private_on_all_nodes(lab):
    """Else a page would be open as soon as the address moves there."""
    section = f'[[protect]]\npath = "/team"\nusers = {{ ann = "{hash_of("one")}" }}\n'
    for node in lab.nodes:
        node.write_configuration(toml(node.configuration) + (section if node.name != "n3" else ""))
        node.start(write=False)
    lab.wait_settled()
    assert [lab.http("/team/", address=node.address).status for node in lab.nodes] == [401] * 3
