"""The cluster's settings when something goes wrong: bad changes, splits, full cards, damaged files and kills."""

import json
import os
import random
import socket
import subprocess
import time

import pytest
from harness.cluster_settings import (
    PEAR,
    PLUM,
    SHARED,
    add_pages,
    cluster,
    config,
    history,
    listing,
    no_request_fails,
    protection,
    refusal,
    reload_file,
    request,
    run,
    status_at,
    statuses,
    values,
    wait_private,
    wait_warning,
    wait_well,
)
from harness.damage import lose
from harness.floating import RATE
from harness.releases import all_serve, publish
from harness.sharing import answering, wait_answering, wait_shared
from lab import FLOATING, Lab
from namespace import socket_in
from strangers import Stranger

TAKEN = "10.77.0.251"


def test_a_port_that_is_taken_on_one_node_is_refused_and_an_address_that_nobody_can_hold_is_undone():
    with cluster() as lab:
        first, _, third = lab.nodes
        before = values(first)
        with socket_in(third.namespace, socket.AF_INET, socket.SOCK_STREAM) as other, no_request_fails(lab, RATE):
            other.bind(("0.0.0.0", 8080))
            other.listen()
            said = refusal(first, "set", "http.port", "8080")
            assert "Nothing was changed" in said and third.name in said and "8080 is in use" in said, said

            reload_file(first, http={"port": 8080})
            wait_warning(first, "8080 is in use")
            reload_file(first)
            wait_well(lab)
        assert "8080" not in json.dumps(history(third))

        Stranger(lab).take(TAKEN)
        # One that another device has, and one in no network of the nodes.
        for address in (TAKEN, "10.99.0.250"):
            said = refusal(first, "set", "floating.addresses", f'["{address}"]')
            assert "undone" in said and f"no node can hold {address}" in said, said
            assert [values(node) for node in lab.nodes] == [before] * 3
            wait_answering(lab, lab.nodes)
            assert f"no node can hold {address}" in history(third)[0]["undone"]
        # The second change comes before a node has taken the old address again.
        for _ in range(2):
            assert "undone" in refusal(first, "set", "floating.addresses", '["10.99.0.250"]')
        wait_well(lab)


@pytest.mark.promise(8)
def test_changes_on_both_sides_of_a_split_survive():
    with cluster() as lab:
        first, second, alone = lab.nodes
        lab.blackhole(alone)
        lab.wait_until(lambda: alone.status().alive == [alone.name] and len(first.status().alive) == 2, "it's split")
        config(first, "set", "site.listings", "true")
        config(second, "set", "http.idle_timeout", "31s")
        config(alone, "set", 'protect."/private".users.ann', PLUM)
        config(alone, "set", "http.idle_timeout", "32s")
        assert status_at(first) == 200

        lab.unblackhole(alone)
        lab.wait_until(lambda: all(listing(lab)) and statuses(lab) == {401}, "all have both changes")
        lab.wait_until(lambda: values(first) == values(second) == values(alone), "all have the same")
        assert values(first)["http.idle_timeout"] in ('"31s"', '"32s"')
        for node in lab.nodes:
            said = config(node, "history")
            assert "31s" in said and "32s" in said, said


@pytest.mark.promise(8)
def test_a_node_that_cannot_store_a_change_neither_answers_nor_leads():
    with cluster() as lab:
        behind = wait_shared(lab)
        others = lab.backups(behind)
        # A mount point can't be replaced, so that saving fails as on a broken card.
        path = f"{behind.data_path}/settings"
        lab.wait_until(lambda: os.path.exists(path), "it has stored its settings")
        subprocess.run(["mount", "--bind", "-o", "ro", path, path], check=True)
        try:
            reload_file(others[0], protection())
            lab.wait_until(lambda: status_at(behind) == 503, "it answers no visitors")
            lab.wait_until(lambda: lab.holders() in ([others[0]], [others[1]]), "another node leads")
            wait_answering(lab, others)
            wait_warning(behind, "newer settings")
            assert run(behind, "status").returncode != 0
            assert {lab.http("/private/").status for _ in range(30)} == {401}
        finally:
            subprocess.run(["umount", path], check=True)
        wait_private(behind)
        wait_answering(lab, lab.nodes)


def test_a_rollback_keeps_the_protection():
    with cluster(nodes=2) as lab:
        first, second = lab.nodes
        publish(first, "public")
        all_serve(lab, "public")
        config(second, "set", 'protect."/private".users.ann', PLUM)
        publish(first, "private")
        all_serve(lab, "private")
        assert run(second, "rollback").returncode == 0
        all_serve(lab, "public")
        assert statuses(lab) == {401} and statuses(lab, login="ann:plum") == {200}


def test_a_node_with_damaged_settings_serves_nothing_until_it_gets_them_back():
    with cluster(nodes=2) as lab:
        first, second = lab.nodes
        config(first, "set", 'protect."/private".users.ann', PLUM)
        for node in lab.nodes:
            assert node.stop() == 0
        lose(first, "settings", "flipped")
        for _ in ("when it finds them", "and after a restart"):
            first.kill()
            first.start()
            wait_warning(first, "damaged")
            assert lab.wait_until(lambda: status_at(first), "its web server listens") == 503
            lab.stays_true(lambda: status_at(first) == 503 and not lab.holders(), "it serves nothing", seconds=1)
        assert "damaged" in refusal(first, "set", "site.listings", "true")
        second.start()
        wait_private(first)
        wait_well(lab)

        # Without another node, a person decides.
        for node in lab.nodes:
            assert node.stop() == 0
        lose(first, "settings", "flipped")
        first.start()
        wait_warning(first, "bramble config confirm")
        config(first, "confirm")
        lab.wait_until(lambda: set(answering(lab, FLOATING, 1)) == {first.name}, "it serves with its file's settings")


def kill_and_change(lab: Lab, rounds: int, seed: int) -> None:
    """Each round adds a private path and changes a number, while one node, or every fifth time all, are killed."""
    chance = random.Random(seed)
    acknowledged: list[int] = []
    took, last = 0.5, 0
    for number in range(1, rounds + 1):
        author = chance.choice(lab.nodes)
        # The first author survives, so that at least one change is acknowledged.
        candidates = lab.backups(author) if number == 1 else lab.nodes
        victims = lab.nodes if number % 5 == 0 else [chance.choice(candidates)]
        wanted = f"{lab.directory}/wanted.toml"
        current = request(author, "show", local=False)["settings"]["toml"]
        with open(wanted, "w", encoding="utf-8") as file:
            file.write(current.replace(f"max_connections = {3000 + last}", f"max_connections = {3000 + number}"))
            file.write(protection(f"/{number}").replace(PLUM, PEAR))
        began = time.monotonic()
        command = subprocess.Popen(
            author.command("config", "apply", wanted, "--socket", author.socket_path),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        # Spread over the time that a change takes, and a little beyond.
        try:
            command.wait(chance.uniform(0, took))
            took = 1.2 * (time.monotonic() - began)
        except subprocess.TimeoutExpired:
            took = min(1.1 * took, 5)
        for victim in victims:
            victim.kill()
        if number % 2 == 1:
            command.wait(120)
        # A node must have every change that ended before its start. A change that ends later may reach it a moment
        # after the command has returned, because the author doesn't wait for a suspect member.
        required = [*acknowledged, number] if command.poll() == 0 else acknowledged
        lab.start(*victims)
        for victim in victims if required else []:
            wait_private(victim, f"/{required[-1]}/")
        said, _ = command.communicate(timeout=120)
        context = f"seed {seed}, round {number}, by {author.name}, killed {[node.name for node in victims]}: {said}"
        if command.returncode == 0:
            acknowledged.append(number)

        def agreed() -> dict | None:
            if any(len(node.status().alive) < len(lab.nodes) for node in lab.nodes):
                return None
            found = [values(node) for node in lab.nodes]
            return found[0] if found.count(found[0]) == len(found) else None

        settings = lab.wait_until(agreed, f"all have the same settings; {context}")
        now = int(settings["http.max_connections"]) - 3000
        assert now == number if command.returncode == 0 else now in (last, number), context
        assert (f'protect."/{number}"' in settings) == (now == number), f"a part of a change is in force; {context}"
        assert not [kept for kept in acknowledged if f'protect."/{kept}"' not in settings], context
        last = now
    print(f"{len(acknowledged)} of {rounds} changes were acknowledged")
    assert acknowledged


@pytest.mark.parametrize("rounds", [6, pytest.param(200, marks=pytest.mark.slow)])
def test_kills_in_the_middle_of_changes_lose_nothing(rounds):
    with Lab(3, SHARED | {"http": {"max_connections": 3000}}) as lab:
        add_pages(*lab.nodes)
        lab.start()
        wait_shared(lab)
        kill_and_change(lab, rounds, seed=random.randrange(10_000))
