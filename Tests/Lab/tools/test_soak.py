"""A few rounds of `make test-soak`, and its verdict on growth."""

import pytest
from tools import soak
from tools.soak_resources import Usage, growth

BASE = Usage(memory=50, anonymous=20, descriptors=60, threads=30, data=10, files=80)


def test_two_rounds_have_no_problem():
    result = soak.run(rounds=2, seconds=3, seed=1)
    assert result["problems"] == []
    assert all(sample.data > 5 and sample.threads > 5 for sample in result["samples"]["parents"])


@pytest.mark.parametrize(
    "name, per_round",
    [("memory", 0.1), ("anonymous", 0.05), ("descriptors", 0.25), ("threads", 0.1), ("data", 0.02), ("files", 0.25)],
)
@pytest.mark.short
def test_a_slow_leak_is_found(name, per_round):
    samples = [BASE._replace(**{name: getattr(BASE, name) + per_round * index}) for index in range(120)]
    assert [line.split()[0] for line in growth(samples)] == [name]


def test_warming_up_and_single_peaks_are_no_leak():
    samples = [BASE._replace(memory=min(50, 20 + index)) for index in range(120)]
    samples[-1] = BASE._replace(descriptors=500)
    assert growth(samples) == []


def test_threads_may_grow_to_what_another_node_had_early_on():
    samples = [BASE] * 60 + [BASE._replace(threads=BASE.threads + 4)] * 60
    assert growth(samples, threads=BASE.threads + 4) == []
    assert len(growth(samples, threads=BASE.threads + 1)) == 1
