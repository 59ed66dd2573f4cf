"""A worker knows only the results that it has seen itself, so this case needs a single one."""
import pytest

CASE = """-- edition 2
== one correction beside the next result is no backlog
values:event_time("t", { unit = "ms" }):key_by("k"):tumbling("5m", { correct_for = "30m" }):count()
   :map_to_pair(function(k, n) return k, n end):running():sum():alert { when = v -> v > 100 }:to_stdout()
-- batch
{k = "a", t = 1000}
-- batch
{k = "a", t = 301000}
-- batch
{k = "a", t = 2000}
{k = "a", t = 601000}
-- warns
-- keep open
"""


@pytest.mark.gate
def test_a_job_that_keeps_up_is_not_warned_of_a_backlog(place):
    place.write("a.case", CASE)
    assert b"1 passed, 0 failed" in place.run("test", "--workers", "1", "a.case").exits(0).out
