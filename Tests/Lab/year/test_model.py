"""The model allows what the rules leave open, and nothing else."""

import pytest
from year.model import Change, Key, Knowledge

pytestmark = pytest.mark.short
SITE = Key("site", "blog")


def change(value, time, *seen):
    return Change(SITE, value, time, frozenset(seen), frozenset(seen))


def card(*known, maybe=()):
    return Knowledge({*known}, {*known}, {*known, *maybe})


def test_the_later_of_two_concurrent_changes_wins():
    assert card(change("a", 1), change("b", 2)).allowed(SITE) == {"b"}


def test_a_change_beats_what_its_author_knew_even_without_a_clock():
    first = change("a", 1)
    assert card(first, change("b", None, first)).allowed(SITE) == {"b"}


def test_without_a_clock_either_may_win_but_only_once():
    both = change("a", 1), change("b", None)
    assert card(*both).allowed(SITE) == {"a", "b"}
    card(*both).observe(SITE, "a")
    assert card(*both).allowed(SITE) == {"a"}


def test_a_removal_only_removes_what_its_author_had_seen():
    unseen, seen = change("a", 1), change("b", 2)
    removal = change(None, 3, seen)
    assert card(seen, removal).allowed(SITE) == {None}
    assert card(unseen, seen, removal).allowed(SITE) == {"a"}


def test_a_change_without_an_acknowledgement_may_or_may_not_apply():
    assert card(maybe=[change("a", 1)]).allowed(SITE) == {None, "a"}


def test_a_power_cut_only_excuses_what_was_not_stored():
    knowledge = card(change("a", 1), change("b", 2))
    knowledge.learn({change("c", 3)}, is_stored=False)
    assert knowledge.allowed(SITE) == {"c"}
    knowledge.lose_power()
    assert knowledge.allowed(SITE) == {"b", "c"}
