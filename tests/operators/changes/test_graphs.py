"""Random graphs of changing rows against SQLite (graph_jobs.py). A seed is one job with about 25
graphs, and each graph counts as a test.

    TIDEMILL_TEST_GRAPH=3       only this graph of each job
    TIDEMILL_TEST_KEYS=20000    the keys of the large tables; so many fill the shuffles
"""
import os

import pytest

import graph_jobs
from harness import Wrong, check


def number_in(variable):
    return int(os.environ[variable]) if variable in os.environ else None


def check_graphs(place, seed, record_property, follows):
    job = graph_jobs.Job(place, seed, number_in("TIDEMILL_TEST_GRAPH"), number_in("TIDEMILL_TEST_KEYS"),
                         follows)
    try:
        job.run()
    except (Wrong, EOFError, OSError) as why:
        why.add_note(f"after: {', '.join(job.story)}\n{job.failures}\n{place.started[-1].err()[-3000:]}")
        raise
    check(not job.failures, "\n".join(f"graph {number}: {text}" for number, text in job.failures.items()))
    record_property("passed", len(job.numbers))


@pytest.mark.part("model")
@pytest.mark.seeds(gate=1, full=7, slow=85)
def test_graphs_of_changing_rows_equal_sql(place, seed, record_property):
    check_graphs(place, seed, record_property, follows=False)


@pytest.mark.part("model")
@pytest.mark.seeds(gate=1, full=7, slow=85)
def test_they_follow_a_moving_clock_and_an_edited_table(place, seed, record_property):
    check_graphs(place, seed, record_property, follows=True)
