"""A database and a folder that follows on three cards with 1 GB, set up in the browser."""

import json
from pathlib import Path

import pytest
from card_cluster import set_long_timeouts, succeed
from cards import BOOT, customized, failed_units, image, leader
from dhcp import Dnsmasq
from guest import Bench
from harness.dashboard import PASSWORD, browser, expect
from harness.dashboard_uploads import drop, make_folder

pytestmark = pytest.mark.card

# Emulation makes the engines start tens of times slower.
PATIENCE = 3600
# It adds a request's path to a file, and answers with all of them.
PROGRAM = rb"""#!/usr/bin/perl
use IO::Socket::INET;
my $server = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ENV{PORT}", Listen => 9, ReuseAddr => 1) or die;
chdir $ENV{STATE_DIRECTORY};
while (my $client = $server->accept) {
    my ($word) = <$client> =~ m{^GET /(\w*)} or next;
    while (<$client>) { last unless /\S/ }
    my $book = `date >last; printf %s '$word' >>book; cat book`;
    print $client "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: ${\length $book}\r\n\r\n$book";
}
"""


def switch_on(guests):
    for guest in guests:
        guest.start(memory=1024)
    for guest in guests:
        guest.boot(BOOT)


@pytest.mark.longest(2 * PATIENCE)
def test_both_survive_a_power_cut(tmp_path, monkeypatch):
    monkeypatch.setattr("harness.dashboard.TIMEOUT", 300_000)
    card = customized(str(tmp_path / "card.img"), "--key", "new")
    with Bench(3, card) as bench, Dnsmasq(bench, lifetime="12h"):
        for guest in bench.guests:
            set_long_timeouts(guest, "")
        bench.guests[0].write_boot("admin-password.txt", PASSWORD)
        switch_on(bench.guests)
        address, first, _ = leader(bench)
        bench.wait_until(
            lambda: json.loads(bench.http("/api/setup", address, port=7380).body)["has_password"], "it has one", BOOT
        )

        def sign(word):
            return bench.http(f"/book/{word}", address=address, timeout=120).body.decode()

        def data(guest):
            return guest.status().report["data"]

        with browser(bench, address) as dashboard:
            page = dashboard.page
            dashboard.sign_in()
            dashboard.go("apps")
            drop(dashboard, make_folder(tmp_path / "book", {"run": PROGRAM}))
            dashboard.button("Add and run it").click()
            expect(page.locator(".upload")).to_contain_text("Your app is live", timeout=1000 * PATIENCE)
            dashboard.go("apps/book")
            dashboard.button("Edit").click()
            page.get_by_role("dialog").get_by_text("More", exact=True).click()
            page.get_by_label("Its database", exact=True).select_option(label="PostgreSQL")
            page.get_by_label("Its folder", exact=True).select_option(label="It follows the app")
            page.get_by_label("Size limit of a folder that follows", exact=True).fill("64MB")
            dashboard.button("Save").click()
            expect(page.get_by_role("dialog")).to_have_count(0)
            dashboard.go("databases")
            page.locator("[name=engines]").set_input_files(Path(image()).with_suffix(".engines"))
            expect(page.locator(".upload")).to_contain_text("Drop newer engines")
            expect(page.locator("main")).to_contain_text("Three Pis have a copy", timeout=1000 * PATIENCE)
            # The health checks have left files on each card.
            dashboard.go("apps/book")
            dashboard.button("Use this one").first.click()
            dashboard.button("Use it").click()
            expect(page.get_by_text("Runs the app", exact=True)).to_be_visible()
            dashboard.errors.clear()

        bench.wait_until(lambda: sign("") == "", "the app answers", BOOT)
        assert sign("one") == "one"
        since = int(first.run("date +%s"))
        succeed(first, "bramble database shell book -c 'create table if not exists rows as select 4711'")

        def saved_owner():
            copies = data(first)["folders"][0]["copies"]
            is_saved = sign("") and all(it.get("time", 0) > since for it in copies)
            return is_saved and next((it["name"] for it in copies if it["state"] == "owner"), None)

        owner = bench.wait_until(saved_owner, "the others have a snapshot", BOOT)
        victim = next(guest for guest in bench.guests if guest.run("hostname") == owner)
        assert victim.run("findmnt --noheadings --output=FSTYPE /var/lib/bramble-data") == "ext4"
        assert "app_state_unsaved" not in first.run("bramble status --json")
        victim.kill()
        survivor = next(guest for guest in bench.guests if guest is not victim)
        bench.wait_until(lambda: sign("") == "one", "another one goes on", PATIENCE)
        assert "4711" in succeed(survivor, "bramble database shell book -c 'select * from rows'")

        switch_on([victim])

        def is_whole():
            report = data(survivor)
            states = {it["state"] for it in report["copies"] + report["folders"][0]["copies"]}
            return states == {"primary", "replica", "owner", "current"}

        bench.wait_until(is_whole, "it has its copies again", PATIENCE)
        for guest in bench.guests:
            assert failed_units(guest) == "" and guest.run("journalctl -k | grep -c 'Out of memory'") == "0"
