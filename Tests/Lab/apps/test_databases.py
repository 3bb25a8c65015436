"""PostgreSQL under Patroni, by itself and behind the floating address."""

import pytest
from apps.patroni import POSTGRESQL, databases
from harness.commands import command
from harness.floating import active
from lab import FLOATING, Lab
from node import toml

SERVICE = """
[[service]]
port = 5432
check = "http://:8008/primary"
"""


def test_a_confirmed_write_outlives_the_primary_which_comes_back_as_a_replica(lab):
    def ask(node, sql):
        return cluster.query(lab.client, node.address, POSTGRESQL, sql)

    with databases(lab) as cluster:
        first = cluster.wait_formed()
        ask(first, "create table notes (words text primary key); insert into notes values ('before')")

        cluster.kill(first)
        second = lab.wait_until(cluster.primary, "another has taken over")
        assert second is not first
        write = "insert into notes values ('later') on conflict (words) do update set words = 'later' returning words"
        lab.wait_until(lambda: ask(second, write), "the new primary takes writes")
        assert ask(second, "select words from notes order by 1").split() == ["before", "later"]

        cluster.start(first)
        assert cluster.wait_formed() is second
        assert ask(first, "select pg_is_in_recovery()") == "t"
        both = "select count(*) = 2 from notes"
        lab.wait_until(lambda: ask(first, both) == "t", "the old primary has both")


@pytest.mark.parametrize("share", [True, False])
def test_the_floating_address_leads_to_the_primary_also_when_that_is_another(share):
    with Lab(3, {"floating": {"share": share}}) as lab, databases(lab) as cluster:
        places = [lab.client, *(node.namespace for node in lab.nodes)]

        def ask(sql, place=lab.client):
            return cluster.query(place, FLOATING, POSTGRESQL, sql)

        for node in lab.nodes:
            node.write_configuration(toml(node.configuration) + SERVICE)
            node.start(write=False)
        first = cluster.wait_formed()
        lab.wait_until(
            lambda: ask("create table if not exists notes (words text); select 'there'"), "it can be written to"
        )
        # Programs on the nodes use it as well, wherever the primary is.
        for place in places:
            lab.wait_until(
                lambda place=place: ask(f"insert into notes values ('{place}') returning words", place) == place, place
            )
        line = f"services     port 5432 on {first.name}\n"
        lab.wait_until(lambda: line in command(first, "status").stdout, "the status names the primary")

        cluster.kill(first)
        lab.wait_until(
            lambda: ask("insert into notes values ('later') returning words"), "whoever connects anew can write again"
        )
        for place in places:
            lab.wait_until(lambda place=place: ask("select 'later' in (select words from notes)", place) == "t", place)
        second = lab.wait_until(cluster.primary, "there is a primary")

        # Whoever holds the address, it leads there.
        assert command(lab.wait_until(lambda: active(lab), "one leads"), "resign").returncode == 0
        for place in places:
            lab.wait_until(lambda place=place: ask("insert into notes values ('last') returning words", place), place)
        assert second is lab.wait_until(cluster.primary, "there is a primary")
