"""A card forgets installed programs when it restarts. It keeps those that were published for apps."""

import base64
import json
import textwrap

import pytest
from cards import BOOT, failed_units, floating_address, image
from dhcp import Dnsmasq
from guest import Bench
from guestbook import PROGRAM, SETTINGS

pytestmark = pytest.mark.card


def test_a_program_and_its_data_are_back_after_a_power_cut() -> None:
    with Bench(1, image()) as bench, Dnsmasq(bench):
        (guest,) = bench.guests
        guest.write_boot("bramble.toml", f'[cluster]\nkey = "{bench.key}"\n' + SETTINGS.replace("15s", "120s"))
        guest.start()
        guest.boot(BOOT)
        address = floating_address(bench)

        def said() -> dict | None:
            answer = bench.http("/guestbook/", address=address)
            return json.loads(answer.body) if answer.status == 200 else None

        for line in textwrap.wrap(base64.b64encode(PROGRAM.encode()).decode(), 200):
            guest.run(f"echo {line} >>/tmp/packed")
        guest.run("mkdir /tmp/book && base64 -d /tmp/packed >/tmp/book/run && chmod +x /tmp/book/run")
        assert "on 1 node" in guest.run("bramble app publish guestbook /tmp/book && sync", BOOT)
        first = bench.wait_until(said, "it answers", BOOT)
        assert (first["starts"], first["secrets"], first["writes"]) == (1, "", 0)
        guest.kill()
        guest.start()
        guest.boot(BOOT)
        assert bench.wait_until(said, "it answers again", BOOT)["starts"] == 2
        assert not failed_units(guest)
