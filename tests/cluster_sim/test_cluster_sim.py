"""Simulated clusters: docs/internals/cluster-simulation.md."""
import pytest

from choosing import FRESH_SEED
from programs import folder_of

pytestmark = [pytest.mark.long, pytest.mark.needs("debug", "cluster_sim")]
SIMULATE = ("tests/cluster_sim/run", folder_of("debug"))


@pytest.mark.parametrize("first, count", [
    pytest.param(1, 10, marks=pytest.mark.quick), pytest.param(11, 40, marks=pytest.mark.gate),
    (51, 200), (FRESH_SEED, 25),
    *(pytest.param(first, 975, marks=pytest.mark.slow) for first in range(251, 10_000, 975))])
def test_simulated_clusters_are_right(run_tests, first, count):
    run_tests(*SIMULATE, first, count)


@pytest.mark.parametrize("first, count", [
    pytest.param(1, 10, marks=pytest.mark.gate), (11, 25), (FRESH_SEED, 5),
    pytest.param(36, 965, marks=pytest.mark.slow)])
def test_simulated_clusters_of_changing_rows_are_right(run_tests, first, count):
    run_tests(*SIMULATE, "-c", first, count)


@pytest.mark.gate
def test_each_mutant_is_found(run_tests):
    run_tests(*SIMULATE, "-M")
