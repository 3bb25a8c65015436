"""Certificates from an issuer that behaves like Let's Encrypt, and from one that needs an account."""

import json
import sys
import time

import pytest
from certificates import boulder
from certificates.boulder import Boulder
from harness import issuer as pebble
from harness.commands import on_node
from harness.issuer import ADDRESS, Issuer
from harness.public_names import in_charge, start_one, wait_shown, wait_told, warnings
from lab import FLOATING
from node import PROJECT

sys.path.append(f"{PROJECT}/Tests/Manual")

from blocks import block  # noqa: E402

SUDO = 'sudo() { "$@"; }\n'

GOOD, BAD, FORBIDDEN = "www.example.org", "old.example.org", "bank.example.org"


def start(lab, issuer, names, directory=boulder.DIRECTORY, **settings):
    for node in lab.nodes:
        node.configuration["https"] = {"names": names, "issuer": directory, **settings}
        start_one(node, issuer)


def command(node, *arguments):
    return node.run_command("certificate", *arguments, "--config", node.config_path, timeout=200)


def report(node):
    return json.loads(command(node, "--json").stdout)


@pytest.mark.short
def test_a_challenge_is_posted_once_and_a_revoked_certificate_is_replaced(single):
    node = single.nodes[0]
    with Boulder(single, revoke_first=True) as issuer:
        issuer.lead(GOOD, FLOATING)
        start(single, issuer, [GOOD])
        single.wait_until(lambda: len(issuer.certificates) == 2, "the revoked one is replaced", timeout=120)
        assert len(issuer.posts) == 1 and not issuer.missed_tokens
        assert issuer.replaced == issuer.certificates[:1]
        # The issuer's window, instead of the 60 days after which a third of the time is left.
        single.wait_until(
            lambda: 39 < (report(node).get("next_attempt", 0) - time.time()) / 86400 < 42, "it follows the issuer"
        )
        assert issuer.certificate(FLOATING, GOOD) and "certificate" not in warnings(node)
        text = on_node(single, SUDO + block("https.md", "certificate\n")).stdout
        assert all(words in text for words in (GOOD, boulder.DIRECTORY, "Expires:", "Next attempt:", "none")), text


def test_a_node_that_takes_over_during_validation_keeps_polling(lab):
    with Boulder(lab) as issuer:
        # Each name would take as long, so the second node meets a challenge that is still pending.
        boulder_pause, boulder.SECONDS_BETWEEN_PERSPECTIVES = boulder.SECONDS_BETWEEN_PERSPECTIVES, 7
        try:
            start(lab, issuer, [GOOD])
            lab.wait_until(lambda: all(node.status() for node in lab.nodes), "all have begun")
            first = in_charge(*lab.nodes)
            other = next(node for node in lab.nodes if node is not first)
            issuer.lead(GOOD, other.address)
            lab.wait_until(lambda: issuer.posts, "the challenge is posted")
            first.kill()
            wait_shown(issuer, other, GOOD)
        finally:
            boulder.SECONDS_BETWEEN_PERSPECTIVES = boulder_pause
        assert len(issuer.posts) == 2 and len(set(issuer.posts)) == 1 and not issuer.missed_tokens


def test_names_that_work_get_their_certificate_and_the_others_follow_on_request(lab):
    with Boulder(lab, rejected=(FORBIDDEN,)) as issuer:
        issuer.lead(GOOD, FLOATING)
        issuer.lead(BAD, ADDRESS)
        issuer.lead(FORBIDDEN, FLOATING)
        start(lab, issuer, [GOOD, BAD, FORBIDDEN])
        for node in lab.nodes:
            wait_shown(issuer, node, GOOD)
            wait_told(lab, node, "The other names have their certificate")
        asked = next(node for node in lab.nodes if node is not in_charge(*lab.nodes))
        assert all(words in warnings(asked) for words in (BAD, FORBIDDEN, "forbidden by policy", "refused"))
        assert report(asked)["names"] == [GOOD]
        assert [entry["name"] for entry in report(asked)["failed_names"]] == [FORBIDDEN, BAD]
        assert not issuer.missed_tokens, "a token was taken away during its validation"

        assert command(asked, "renew").returncode == 1
        assert len(issuer.certificates) == 1, "the same names got a second certificate"
        issuer.lead(BAD, FLOATING)
        issuer.rejected = ()
        done = command(asked, "renew", "--json")
        assert done.returncode == 0 and json.loads(done.stdout)["names"] == [FORBIDDEN, BAD, GOOD], done
        wait_shown(issuer, asked, BAD)
        lab.wait_until(lambda: "certificate" not in warnings(asked), "the warning is gone")


def test_a_name_that_fails_at_a_renewal_keeps_its_old_certificate(single):
    node = single.nodes[0]
    issuer = Issuer(single, lifetime=75, PEBBLE_AUTHZREUSE="0")
    for name in (GOOD, BAD):
        issuer.lead(name, FLOATING)
    start(single, issuer, [GOOD, BAD], pebble.DIRECTORY)
    first = single.wait_until(lambda: issuer.certificate(FLOATING, GOOD), "there is one")
    issuer.lead(BAD, ADDRESS)
    with_both = {first}

    def renewed() -> bool:
        # Even with PEBBLE_AUTHZREUSE=0, Pebble reuses one authorization in a hundred. That renewal keeps both names.
        time.sleep(1)
        serial = issuer.certificate(FLOATING, BAD)
        is_renewed = report(node)["names"] == [GOOD]
        if serial and not is_renewed:
            with_both.add(serial)
        return is_renewed

    single.wait_until(renewed, "it is renewed without the name", timeout=240)
    single.wait_until(lambda: issuer.certificate(FLOATING, GOOD) not in {None, *with_both}, "the new one is shown")
    wait_told(single, node, f"The certificate for {BAD} ")
    shown = issuer.certificate(FLOATING, BAD)
    if shown is None:
        # On a busy machine it has expired by now, and the warning follows a moment later.
        wait_told(single, node, "has expired")
    else:
        assert shown in with_both


def test_an_issuer_that_needs_an_account_gets_it(single):
    node, key = single.nodes[0], "zWNDZM6eQGHWpSRTPal5eIUYFTu7EajVIoguysqZ9wG44nMEtx3MUAsUDkMTQ12W"
    issuer = Issuer(single, accounts={"kid-1": key})
    issuer.lead(GOOD, FLOATING)
    start(single, issuer, [GOOD], pebble.DIRECTORY)
    wait_told(single, node, "set eab_key_id and eab_hmac_key")
    node.stop()
    start(single, issuer, [GOOD], pebble.DIRECTORY, eab_key_id="kid-1", eab_hmac_key=key, email="me@example.org")
    single.wait_formed()
    done = on_node(single, SUDO + block("https.md", "certificate renew"))
    assert done.returncode == 0, done
    wait_shown(issuer, node, GOOD)
    checked = node.run_command("check", "--config", node.config_path)
    assert key not in node.log() + checked.stdout + json.dumps(node.status().report)
