"""The law of event time for join_latest of a table, and for a range as within. Each follows any
operator, and any operator follows it."""
import random

import pytest

import law_jobs
import test_law


def a_job(seed):
    r = random.Random(seed)
    while True:
        if seed % 2:
            job = law_jobs.with_pairs(r, r.choice(law_jobs.KEEPERS), law_jobs.NEW_JOINS)
        else:
            job = law_jobs.with_pairs(r, r.choice(law_jobs.NEW_JOINS), r.sample(law_jobs.USERS, 4))
        if job:
            return job


@pytest.mark.seeds(gate=2, full=40, slow=400)
def test_the_law_of_event_time_holds(seed):
    other = (test_law.OneBatch, test_law.Live, test_law.SeveralRuns)[seed % 3]
    if failure := test_law.check(seed, a_job(seed), [test_law.SmallBatches, other]):
        pytest.fail(failure, pytrace=False)
