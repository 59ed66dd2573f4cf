"""What `run`, `law`, `repair`, `rebuild` and `flink` share: the programs, disorder, a kill, what was
published, and the loop over seeds."""
import collections
import concurrent.futures
import json
import os
import pathlib
import random
import signal
import subprocess
import sys
import traceback

import model

REPOSITORY = pathlib.Path(__file__).resolve().parents[2]
RELEASE = str((REPOSITORY / os.environ.get("TIDEMILL", "build/tidemill")).resolve())
SLICES = {"TIDEMILL_TEST_SLICE_RECORDS": "0"}  # the debug program makes them of small batches too
DEBUG = str((REPOSITORY / os.environ.get("TIDEMILL_DEBUG", "build/debug/tidemill")).resolve())
TIMEOUT_S = 120
# Each epoch reaches the first two; the others if it has rows.
FAILPOINTS = ("commit_before_write", "commit_after_write", "outbox_before_sync",
              "outbox_after_sync", "publish_before", "publish_after", "epochs_before_write",
              "epochs_after_sync", "file_output_before_sync", "file_output_after_sync",
              "file_output_before_rename", "file_output_after_rename")


class Wrong(Exception):
    """The program and the model differ."""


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
                          cwd=folder, env={**os.environ, **SLICES, "TIDEMILL_FAILPOINT": failpoint},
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


def main(one, usual, slow):
    """@param one gives what is wrong with the job of a seed, or None
    @param usual, slow how many seeds there are if the command line names none"""
    def guarded(seed):
        try:
            return seed, one(seed)
        except Exception:  # the others go on
            return seed, f"the test itself failed\n{traceback.format_exc()}"

    given = [int(word) for word in sys.argv[1:]]
    all_seeds = (1, slow if os.environ.get("TIDEMILL_TEST_SLOW") == "yes" else usual)
    first, count = (*given, 1)[:2] if given else all_seeds
    if sys.argv[1:2] and sys.argv[1].startswith("+"):
        first, count = 1 + given[0], all_seeds[1] - given[0]
    failed = 0
    # Most of the time goes to waiting for the disk.
    with concurrent.futures.ThreadPoolExecutor(2 * os.cpu_count()) as pool:
        for seed, message in pool.map(guarded, range(first, first + count)):
            print(f"not ok seed {seed}: {message}" if message else f"ok seed {seed}", flush=True)
            failed += message is not None
    print(f"# {count - failed} passed, {failed} failed")
    return failed > 0
