"""Examples of scripts/ run for a year of a manual clock, with keys that come and go and 1 % of bad
records. From day 60 on, nothing grows by more than a tenth, and there is no trouble.

A batch is two hours long. Sizes are read each day, when the job is at rest. They go up and down
with each week, so the peak of the second month is compared with the peak after it. The machine's
speed varies, so the last month's processor time is compared with that of a second job in its second
month, which runs in turns with the first.

`pytest -s` prints the figures.
"""
import collections
import datetime
import os
import pathlib
import re
import shutil
import time

import pytest

import stepping
import year_input
from harness import REPOSITORY, check, check_equal, wait_until

BEGIN_MS = int(datetime.datetime.fromisoformat(stepping.START[:-1] + "+00:00").timestamp() * 1000)
BATCHES_A_DAY = 12
BATCH_MS = year_input.DAY_MS // BATCHES_A_DAY
DAYS, SETTLED, MONTH = 365, 60, 30
GROWTH_MAX = 1.1

OPTIONS = {"batch": "2h", "workers": "2", "keep": "2d", "dead_letters_max": "1MiB",
           "dead_letters_when_full": "drop_oldest"}
EXPIRING = """local function expiring(folder, given)
   return folder, require("tidemill.v2").with(given or {}, { roll = "1d", keep = "14d" })
end """
HEADERS = {"logins": "time,user,address,result\n", "trades": "time,symbol,price,volume\n"}


def with_expiring_files(script):
    """Each to_files(...) becomes to_files(expiring(...))."""
    for call in reversed(list(re.finditer(r":to_files\(", script))):
        depth, end = 1, call.end()
        while depth:
            depth += {"(": 1, ")": -1}.get(script[end], 0)
            end += 1
        script = f"{script[:call.end()]}expiring({script[call.end():end]}){script[end:]}"
    return EXPIRING + script


def bytes_below(folder):
    """Of its blocks. A file with several names counts once."""
    blocks = {}
    for parent, _, names in os.walk(folder):
        for name in names:
            try:
                entry = os.stat(os.path.join(parent, name))
                blocks[entry.st_ino] = entry.st_blocks
            except FileNotFoundError:
                pass
    return 512 * sum(blocks.values())


class Example:
    def __init__(self, place, name, folder):
        self.place, self.name, self.folder = place, name, place / folder
        self.batches = self.records = self.failed = 0
        self.files = collections.deque()
        for path in self.input_of(0):
            (self.folder / "in" / path).parent.mkdir(parents=True, exist_ok=True)
        if name == "fraud":
            for table in ("rules.csv", "cards.db"):
                shutil.copy(REPOSITORY / "scripts/data/fraud" / table, self.folder / "in")
        (self.folder / "out").mkdir()
        script = (REPOSITORY / f"scripts/{name}.lua").read_text()
        place.write(f"{folder}/job.lua", with_expiring_files(script))
        options = [word for pair in OPTIONS.items() for word in ("--option", "=".join(pair))]
        self.job = stepping.start(place, "--data", f"{folder}/data", "--set", f"input={folder}/in/",
                                  "--set", f"output={folder}/out/", *options, f"{folder}/job.lua")

    def input_of(self, number):
        batch = year_input.Batch(number, BEGIN_MS + number * BATCH_MS, BATCH_MS)
        return getattr(year_input, self.name)(batch)

    def run_batch(self):
        """The files of more than a week ago are deleted, as logrotate would."""
        files = self.input_of(self.batches)
        next(iter(files.values())).insert(year_input.RECORDS // 2, '{"cut off in the mid')
        for name, lines in files.items():
            path = self.folder / "in" / name
            if not path.exists():
                path.write_text(HEADERS.get(self.name, ""))
                self.files.append(path)
            with open(path, "a", encoding="ascii") as file:
                file.write("\n".join(lines) + "\n")
        while len(self.files) > 7 * len(files):
            self.files.popleft().unlink()
        answer = self.job.advance()
        check_equal(answer["late"], 0, "the late records")
        self.batches += 1
        self.records += answer["records"]
        self.failed += answer["failed"]

    def run_day(self):
        for _ in range(BATCHES_A_DAY):
            self.run_batch()

    def troubles(self):
        """Other tests fill the same disk, and their seconds are days here."""
        return [t for t in self.job.ask("stats")["troubles"] if t["kind"] != "disk_fills"]

    def is_at_rest(self):
        try:
            return all(stat.read_text().rpartition(") ")[2][0] == "S"
                       for stat in pathlib.Path(f"/proc/{self.job.pid}/task").glob("*/stat"))
        except (FileNotFoundError, ProcessLookupError):  # a thread has just ended
            return False

    def sizes(self):
        """A checkpoint or a compaction that is under way has files and memory for a moment."""
        wait_until(self.is_at_rest, "the job is at rest")
        with open(f"/proc/{self.job.pid}/statm", encoding="ascii") as statm:
            resident = int(statm.read().split()[1]) * os.sysconf("SC_PAGE_SIZE")
        return {"memory": resident, "descriptors": len(os.listdir(f"/proc/{self.job.pid}/fd")),
                "data directory": bytes_below(self.folder / "data"),
                "output files": sum(len(names) for _, _, names in os.walk(self.folder / "out"))}

    def processor_s(self):
        return time.clock_gettime(~self.job.pid << 3 | 2)  # as clock_getcpuclockid makes it


@pytest.mark.long
@pytest.mark.parametrize("name", ["fraud", "slo", "funnel", "logins", "stock"])
def test_an_example_runs_for_a_year(place, name):
    old, days = Example(place, name, "old"), []

    def end_day():
        check_equal(old.troubles(), [], f"the troubles of day {len(days) + 1}")
        days.append(old.sizes())

    while len(days) < DAYS - MONTH:
        old.run_day()
        end_day()
    young = Example(place, name, "young")
    for _ in range(SETTLED - MONTH):
        young.run_day()
    before = young.processor_s(), old.processor_s()
    while len(days) < DAYS:
        for _ in range(BATCHES_A_DAY):
            young.run_batch()
            old.run_batch()
        young.troubles()
        end_day()
    batch_ms = [round((job.processor_s() - s) * 1000 / MONTH / BATCHES_A_DAY, 2)
                for job, s in zip((young, old), before)]
    parts = days[SETTLED - MONTH:SETTLED], days[SETTLED:]
    peaks = {what: [max(day[what] for day in part) for part in parts] for what in days[0]}
    print(f"\n{name}, until day {SETTLED} and after it: {peaks}; ms for a batch: {batch_ms}")

    check_equal(old.failed, old.batches, "the failed records")
    check(old.records > 0.98 * year_input.RECORDS * old.batches, "only {} records", old.records)
    check(peaks["output files"][1] > 0, "there are no results")
    check_equal({what: peak for what, peak in peaks.items() if peak[1] > GROWTH_MAX * peak[0]}, {},
                "what has grown")
    check(batch_ms[1] <= GROWTH_MAX * batch_ms[0], "ms for a batch: {}", batch_ms)
    young.job.stop()
    old.job.stop().says_not("only grows")


def test_an_example_whose_state_has_no_bound_is_named_within_a_week(place):
    example = Example(place, "trades", "trades")
    for _ in range(7):
        example.run_day()
    check_equal([(t["kind"], '"prices"' in t["operator"], "timeout" in t["reason"])
                 for t in example.troubles()], [("state_grows", True, True)], "the troubles")
    example.job.stop()
