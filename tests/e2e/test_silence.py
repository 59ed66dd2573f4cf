"""Silence goes on counting over kills, and the past repeats it."""
import pytest

import oracle
from harness import check, check_equal
from past_jobs import Job, SteppedJob

T0 = 1700000040000
WAITING = {
    "alert": 'alert{silent_after = "2s"}:map("status")',
    "window": 'tumbling("2s"):count()',
    "timer": """map_with_state(function(k, e, state)
        if state.woke_at then return k end
        state:update(1)
        state:wake_at(state.time + 2000)
    end, {order = "time"})""",
}


def script(kind, idle):
    return (f'events:event_time("t", {{idle = "{idle}"}}):key_by("k")'
            f':{WAITING[kind]}:to_files("out")')


def rows(place):
    return oracle.part_bytes(place / "out").splitlines()


@pytest.mark.parametrize("kind", WAITING)
def test_silence_goes_on_counting_over_kills(place, kind):
    """No run is as long as `idle`, or as the wait after it. Each saves a second at least."""
    job = Job(place, script(kind, "2s"), 'batch = "100ms"').start()
    job.feed([{"k": "pump", "t": T0}])
    for _ in range(8):
        job.wait_for_batches(14)
        job.kill()
        job.start()
        if rows(place):
            break
    job.stop()
    check_equal(len(rows(place)), 1, "rows")
    check_equal(job.check()["rows"], 1, "rows of the past")


@pytest.mark.parametrize("end", ("kill", "stop"))
def test_a_silent_partition_turns_idle_over_restarts_while_another_is_busy(place, end):
    job = SteppedJob(place, script("window", "10s"), 'batch = "1s"').start()
    job.write([{"k": "quiet", "t": T0}])
    for run in range(4):
        check(not rows(place) or run == 3, "the window has closed in run {}", run)
        for second in range(4):
            place.append("in/busy.jsonl", f'{{"k":"busy","t":{T0 + 9000 + 4 * run + second}}}\n')
            job.running.advance()
        getattr(job, end)()
        job.start()
    job.stop()
    check_equal(len(rows(place)), 1, "rows")
    check_equal(job.check()["rows"], 1, "rows of the past")


def test_a_record_ends_the_silence_that_was_saved(place):
    """Also one that is older than those before it."""
    job = SteppedJob(place, script("window", "10s"), 'batch = "1s"').start()
    job.feed([{"k": "a", "t": T0 + 1}])
    job.wait_for_batches(8)
    place.append("in/0001.jsonl", f'{{"k":"a","t":{T0}}}\n')
    job.wait_for_batches(1)
    job.kill()
    job.start().wait_for_batches(8)
    check_equal(rows(place), [], "rows")
    job.wait_for_batches(5)
    check_equal(len(rows(place)), 1, "rows")
