"""The simulation: docs/internals/simulation.md."""
import pathlib

import pytest

from choosing import FRESH_SEED
from programs import folder_of

pytestmark = [pytest.mark.long, pytest.mark.needs("debug", "sim")]
SIMULATE = ("tests/sim/run", folder_of("debug"))
FOUND = pathlib.Path(__file__).parent / "job/found"


def slow(first, end, step):
    return [pytest.param(at, min(step, end - at), marks=pytest.mark.slow)
            for at in range(first, end, step)]


@pytest.mark.parametrize("first, count", [
    pytest.param(1, 50, marks=pytest.mark.quick), pytest.param(51, 250, marks=pytest.mark.gate),
    (301, 500), (FRESH_SEED, 100), *slow(801, 20_001, 1600)])
def test_jobs_give_the_same_rows_in_any_history(run_tests, first, count):
    run_tests(*SIMULATE, "job", first, count)


@pytest.mark.gate
@pytest.mark.parametrize("case", sorted(FOUND.iterdir()), ids=lambda path: path.stem)
def test_a_case_that_has_failed_before(run_tests, case):
    run_tests(*SIMULATE, "job", case)


@pytest.mark.parametrize("first, count", [
    pytest.param(1, 20, marks=pytest.mark.gate), (21, 130), (FRESH_SEED, 25), *slow(151, 2001, 925)])
def test_a_job_that_is_cut_in_two_gives_the_same_rows(run_tests, first, count):
    run_tests(*SIMULATE, "cuts", first, count)


@pytest.mark.parametrize("first, count", [
    pytest.param(1, 10, marks=pytest.mark.quick), pytest.param(11, 40, marks=pytest.mark.gate),
    (51, 200), (FRESH_SEED, 25), *slow(251, 10_001, 975)])
def test_simulated_clusters_are_right(run_tests, first, count):
    run_tests(*SIMULATE, "cluster", first, count)


@pytest.mark.parametrize("first, count", [
    pytest.param(1, 10, marks=pytest.mark.gate), (11, 25), (FRESH_SEED, 5), *slow(36, 1001, 965)])
def test_simulated_clusters_of_changing_rows_are_right(run_tests, first, count):
    run_tests(*SIMULATE, "changes", first, count)


@pytest.mark.parametrize("first, count", [
    pytest.param(1, 5, marks=pytest.mark.gate), (6, 95), (FRESH_SEED, 5), *slow(101, 1001, 900)])
def test_their_rows_follow_the_clock_and_a_side_table(run_tests, first, count):
    run_tests(*SIMULATE, "following", first, count)


@pytest.mark.parametrize("first, count", [
    pytest.param(1, 3, marks=pytest.mark.gate), (4, 17), (FRESH_SEED, 3), *slow(21, 201, 180)])
def test_a_single_job_feeds_them(run_tests, first, count):
    run_tests(*SIMULATE, "fed", first, count)


@pytest.mark.parametrize("first, count", [
    pytest.param(1, 300, marks=pytest.mark.quick), (301, 700), (FRESH_SEED, 300),
    *slow(1001, 20_001, 9500)])
def test_copies_of_a_data_directory_lose_no_row_silently(run_tests, first, count):
    run_tests(*SIMULATE, "copies", first, count)


@pytest.mark.parametrize("first, count", [
    pytest.param(1, 25, marks=pytest.mark.gate), (26, 200), (FRESH_SEED, 25), *slow(226, 2001, 600)])
def test_syncs_make_targets_right(run_tests, first, count):
    run_tests(*SIMULATE, "syncs", first, count)


@pytest.mark.parametrize("kind", [pytest.param("cluster", marks=pytest.mark.gate), "job", "syncs"])
def test_each_mutant_is_found(run_tests, kind):
    run_tests(*SIMULATE, "-M", kind)
