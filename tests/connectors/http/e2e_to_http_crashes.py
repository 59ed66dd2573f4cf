"""to_http, with servers that answer status 500: for some rows, for all, or for a while."""
import json
import signal

import pytest

import stepping
from e2e_to_http_refusals import ONCE, Hook, kept, write_job, write_lines
from harness import Place, check, check_equal, wait_until
from web_server import serve

SKIPS = "skip_refused = true, skip_after = '100ms'"

# The rows, those at fault, the rows of a batch, and those of a request.
CASES = {"alone": (3, {1}, 9, 1), "in a request": (300, {0, 170, 299}, 300, 1000),
         "in a row": (6, {1, 2, 4}, 9, 1), "in their own batches": (4, {0, 1}, 1, 1),
         "first in each batch": (4, {0, 1, 2}, 2, 1000), "last": (3, {2}, 9, 1),
         "last, in its own batch": (3, {2}, 1, 1)}


def kept_rows(place: Place) -> list[str]:
    return [json.loads(row["data"])[0] for row in kept(place)]


@pytest.mark.quick("in_their_own_batches")
@pytest.mark.parametrize("name", CASES)
def test_to_http_keeps_the_rows_that_always_get_500(place: Place, name: str) -> None:
    count, bad, per_batch, per_request = CASES[name]
    lines, hook = write_lines(place, range(count)), Hook(lambda row: int(row) in bad, refusal=500)
    with serve(hook) as server:
        write_job(place, server, f"{SKIPS}, max_rows_per_request = {per_request}", per_batch)
        place.run(*ONCE).exits(0).says(r"set aside after 0.1 s \(skip_after\)", "has refused")
    taken = [row for request, status in zip(server.requests, hook.statuses) if status == 200
             for row in json.loads(request.body)]
    check_equal(sorted(taken, key=int), [row for row in lines if not hook.is_bad(row)], "rows")
    check_equal(kept_rows(place), [str(row) for row in sorted(bad)], "kept")


@pytest.mark.parametrize("case", [(0, 1000), (2, 1), (7, 1), (5, 1000)])
def test_to_http_keeps_no_row_in_an_outage_with_500(place: Place, case: tuple[int, int]) -> None:
    """The outage begins after so many rows; in the last case, during the search for a bad row."""
    before, per_request = case
    bad = ["3"] if before == 5 else []
    lines = write_lines(place, range(9))
    hook = Hook(lambda row: row in bad or len(hook.rows) >= before, refusal=500)
    with serve(hook) as server:
        write_job(place, server, f"{SKIPS}, max_rows_per_request = {per_request}")
        running = place.start(*ONCE)
        wait_until(lambda: len(hook.rows) >= before, "the outage begins")
        begun = len(hook.statuses)
        wait_until(lambda: len(hook.statuses) > begun + (12 if before == 7 else 25), "more tries")
        hook.is_bad = lambda row: row in bad
        running.wait().exits(0)
    check_equal(sorted(hook.rows), [row for row in lines if row not in bad], "rows")
    check_equal(kept_rows(place), bad, "kept")


@pytest.mark.parametrize("options", ["skip_refused = true, skip_after = '1h'", ""])
def test_to_http_repeats_a_request_with_500_until_its_time(place: Place, options: str) -> None:
    lines, hook = write_lines(place, range(3)), Hook(lambda row: row == "1", refusal=500)
    with serve(hook) as server:
        write_job(place, server, options)
        running = stepping.start(place, "job.lua", "--option", "batch=10m")
        running.try_advance(5)
        check(len(hook.statuses) > 4, "fewer than five tries: {}", hook.statuses)
        running.signal(signal.SIGKILL).wait(may_die=True)
        hook.is_bad = lambda row: False
        place.run(*ONCE).exits(0)
    check_equal((hook.rows, len(hook.bodies), kept(place)), (lines, 1, []), "rows and keys")


@pytest.mark.gate
def test_an_advance_uses_up_skip_after(place: Place) -> None:
    hook = Hook(lambda row: row == "1", refusal=500)
    write_lines(place, range(3))
    with serve(hook) as server:
        write_job(place, server, "skip_refused = true, skip_after = '1h'", job="batch = '10m'")
        running = stepping.start(place, "job.lua")
        running.try_advance(6)
        check_equal((hook.rows, kept(place)), ([], []), "rows after 50 minutes")
        running.advance(6)
    check_equal((sorted(hook.rows), kept_rows(place)), (["0", "2"], ["1"]), "rows")


@pytest.mark.parametrize("how", ["a run that has sent nothing", "a job that goes on"])
def test_to_http_keeps_no_lone_row_with_500_in(place: Place, how: str) -> None:
    """Nothing shows that the server works, or a later row may still show it."""
    is_once = how.startswith("a run")
    lines = write_lines(place, range(1 if is_once else 2))
    hook = Hook(lambda row: row == lines[-1], refusal=500)
    with serve(hook) as server:
        write_job(place, server, SKIPS, 1)
        running = place.start(*(ONCE if is_once else ("run", "job.lua")))
        wait_until(lambda: len(hook.statuses) > 9, "the time to guess is over")
        hook.is_bad = lambda row: False
        wait_until(lambda: hook.rows == lines, "the row is sent")
        running.signal(signal.SIGKILL).wait(may_die=True)
    check_equal(kept_rows(place), [], "kept")
