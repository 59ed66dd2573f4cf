"""What the tests of random jobs share: disorder, a kill, and what was published."""
import collections
import json
import os
import random
import signal
import subprocess

import model
from harness import DEBUG, RELEASE, TIMEOUT_S, Wrong

SLICES = {"TIDEMILL_TEST_SLICE_RECORDS": "0"}  # the debug program makes them of small batches too
ITEMS = {"TIDEMILL_TEST_SESSIONS_BYTES": "90"}  # a key's value holds one small session at most
# Each epoch reaches the first two; the others if it has rows.
FAILPOINTS = ("commit_before_write", "commit_after_write", "outbox_before_sync",
              "outbox_after_sync", "publish_before", "publish_after", "epochs_before_write",
              "epochs_after_sync", "file_output_before_sync", "file_output_after_sync",
              "file_output_before_rename", "file_output_after_rename")


def in_disorder(events, disorder, seed):
    """The events, each delayed by at most the disorder. Those of equal time keep their order."""
    def arrival(event):
        r = random.Random(f"{seed} {event['id']}")
        return event["t"] + r.choice([0, disorder, r.randint(0, disorder)]), r.random()

    waiting = collections.defaultdict(collections.deque)
    for event in events:
        waiting[event["t"]].append(event)
    return [waiting[event["t"]].popleft() for event in sorted(events, key=arrival)]


def start(program, folder, options, failpoint=""):
    return subprocess.run([program, "run", "--once", *options, "job.lua"],
                          cwd=folder,
                          env={**os.environ, **SLICES, **ITEMS, "TIDEMILL_FAILPOINT": failpoint},
                          capture_output=True, text=True, timeout=TIMEOUT_S, check=False)


def check_exit(code, messages):
    if code != 0:
        raise Wrong(f"exit code {code}:\n{messages}")


def run_once(folder, options):
    ended = start(RELEASE, folder, options)
    check_exit(ended.returncode, ended.stderr)


def run_with_kill(folder, options, failpoint, hit):
    """Kill it at that hit of the failpoint, or at an earlier one if it has not so many, and start it again.
    @return whether it reached the failpoint at all"""
    while hit > 0:
        ended = start(DEBUG, folder, ["--fresh", *options], f"{failpoint}:kill@{hit}")
        if ended.returncode == -signal.SIGKILL:
            run_once(folder, options)
            return True
        check_exit(ended.returncode, ended.stderr)
        hit //= 2
    return False


def published(folder, stream):
    """@return the rows of each part"""
    parts = sorted((folder / f"out{stream}").glob("part-*"))
    return [[json.loads(line) for line in part.read_text("utf-8").splitlines()] for part in parts]


def check_rows(came, wanted):
    came, wanted = (collections.Counter(map(model.text, rows)) for rows in (came, wanted))
    if came != wanted:
        raise Wrong(f"rows differ:\n   only came   {sorted((came - wanted).elements())[:8]}"
                    f"\n   only wanted {sorted((wanted - came).elements())[:8]}")


def as_json(row):
    if row.key is None:
        return row.value
    return [row.key, row.value, row.window] if row.window else [row.key, row.value]


def check_letters(folder, dead, late):
    """Dead letters and late records, which are published exactly once, too."""
    for name, wanted in (("late", late), ("dead_letters", dead)):
        parts = sorted((folder / ".tidemill/model" / name).glob("part-*"))
        came = [line for part in parts for line in part.read_text("utf-8").splitlines()]
        if len(came) != wanted:
            raise Wrong(f"{len(came)} lines in {name}, wanted {wanted}; the first: {came[:1]}")
