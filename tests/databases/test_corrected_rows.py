"""Sessions that late records correct, in each database."""
import pytest

from harness import check_equal
from targets import ALL, Job, Redis


@pytest.mark.parametrize("kind", ALL)
def test_a_null_and_its_successor_leave_the_right_rows(place, kind):
    target = kind(place)
    to = target.to("" if kind is Redis else 'create = true, key = {"k", "window_start"}')
    job = Job(place, "records:event_time('t'):key_by(function(r) return r.k end)"
                     f":session('10ms', {{correct_for = '1h'}}):count():{to}")
    for times, wanted in (
            ({"a": [100, 120], "b": [100], "c": [100], "d": [200]},
             [("a", 1), ("a", 1), ("b", 1), ("c", 1), ("d", 1)]),
            ({"a": [110], "b": [95], "c": [105]}, [("a", 3), ("b", 2), ("c", 2), ("d", 1)])):
        job.write(*({"k": k, "t": t} for k in times for t in times[k])).once().exits(0)
        rows = target.sql("SELECT k, value FROM t") if kind is not Redis else \
            [(key.split(":")[0], int(n)) for key, n in target.client.hgetall("t").items()]
        check_equal(sorted(rows), wanted, "rows")
