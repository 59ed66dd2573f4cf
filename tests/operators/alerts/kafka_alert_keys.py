"""Listed keys of an alert in a cluster: each is reported once, whichever instance has its shard."""
from __future__ import annotations

import json
import signal

from harness import Place, check, check_equal
from test_cluster_exchange import BEGINNING, Timed

NEVER = [-201, *range(100, 140)]  # in most shards; those that are odd have a time of their own


def test_cluster_alert_reports_listed_keys_once_while_shards_move(place: Place) -> None:
    place.write("keys.csv", "key,since\nk0,\n" + "".join(
        f"k{n},{BEGINNING + 10 * n if n % 2 else ''}\n" for n in NEVER))
    job = Timed(place, """rows = all:alert { silent_after = "1s", keys_since = "since",
        keys = mill.table("keys.csv", { key = "key" }) }""")

    def send(first: int, end: int) -> None:
        job.send_events([(key, at, 0) for at in range(first, end, 100) for key in range(3)])
    job.start("a")
    send(0, 500)
    job.wait_until(job.rows, "the first watermark makes the earliest key silent")
    job.start("b")
    job.wait_for_shares()
    send(500, 1900)
    job.wait_until(lambda: len(job.rows()) > len(NEVER) // 2, "the keys without a time are silent")
    job.running["a"].signal(signal.SIGKILL)
    job.ended("a")
    send(1900, 4000)
    job.wait_until(lambda: len(job.rows()) >= len(NEVER), "all keys are silent")
    job.stop("b")
    rows = sorted((int(r["key"][1:]), r["status"], r["time"] - BEGINNING)
                  for r in map(json.loads, job.rows()))
    check_equal([row[:2] for row in rows], [(n, "silent") for n in NEVER], "rows")
    for n, _, at in rows:
        check(at == 10 * n + 1000 if n % 2 else 950 <= at <= 1350, "k{} is silent at {}", n, at)
