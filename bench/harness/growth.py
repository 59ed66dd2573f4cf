"""What each stateful operator costs at one size and at ten times that: see growth.lua."""
import functools
import math
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from .places import BENCH
from .programs import run, scratch
from .report import Measure
from .workloads import Result, Workload

SCRIPT = BENCH / "growth.lua"
BATCH = 2_000  # records
RATIO_MAX = 12
RSS_MAX_MIB = 300
CPU_MIN_S = 0.02  # less is mostly the noise of a start
# `-random` has so many times the records, in all and in a batch. A smaller state would stay in the
# store's memory for recent changes, which no option sets.
RANDOM_TIMES = 10
RANDOM_KEPT = 0.4  # of the larger input: so many records pass before a key expires
RANDOM_OPTIONS = ["--option", "state_cache=16MiB", "--option", "shuffle_memory=16MiB"]

TENTH_MEASURES = [
    Measure("records", "M records", scale=1e-6), Measure("tenth_cpu_s", "CPU s, tenth"),
    Measure("cpu_s", "CPU s"), Measure("growth", "times", digits=1),
    Measure("tenth_rss_mib", "RSS MiB, tenth", digits=0), Measure("rss_mib", "RSS MiB", digits=0)]

Total = Callable[[int], int]


@dataclass
class Job:
    """The sum of a job's rows, by the number of records."""

    hot: Total
    many: Total
    hot_max: float = math.inf  # records of one key that fit into the limits
    visits_keys: bool = False  # all, in each batch, as its page says; so it gets ten batches


def each(n: int) -> int:
    return n


def half(n: int) -> int:
    return n // 2


def thrice(n: int) -> int:
    return 3 * n


def counted_again(n: int) -> int:
    """Each batch gives the number of all records so far."""
    return sum(range(BATCH, n + 1, BATCH))


def counted_ten_times(n: int) -> int:
    return 11 * n // 2


JOBS = {
    **{f"{window}_{aggregate}": Job(each, each) for window in ("tumbling", "session")
       for aggregate in ("aggregate", "count", "distinct", "list", "percentiles", "summarize")},
    "tumbling_list": Job(each, each, 1_000_000),
    "tumbling_summarize": Job(each, each, 4_000_000),
    "tumbling_top": Job(lambda n: 3, each),
    "tumbling_last": Job(lambda n: 1, each),
    "session_distinct": Job(each, each, 1_000_000),
    "session_list": Job(each, each, 400_000),
    "session_summarize": Job(each, each, 1_000_000),
    "session_top": Job(lambda n: 3, each),
    "short_session": Job(each, each),
    **{f"sliding_{aggregate}": Job(thrice, thrice)
       for aggregate in ("count", "distinct", "list", "percentiles", "summarize")},
    "sliding_top": Job(lambda n: 3 * (n // 1000 + 2), thrice),
    "fill": Job(each, each),
    "corrections": Job(each, each),
    "top_keys": Job(lambda n: 1, lambda n: 1),
    **{name: Job(each, each) for name in ("batch_window", "batch_reduce", "batch_inverse")},
    "update_distinct": Job(counted_again, each),
    **{f"running_{aggregate}": Job(counted_again, each)
       for aggregate in ("count", "distinct", "percentiles", "summarize", "ttl")},
    "running_last": Job(lambda n: n // BATCH, each),
    "running_top": Job(lambda n: 3 * n // BATCH, each),
    "join": Job(lambda n: n - 1, half),
    "join_waiting": Job(lambda n: n - 1, half),
    "outer_join": Job(lambda n: n - 1, half),
    "join_until": Job(half, half),
    "join_latest": Job(half, half),
    **{name: Job(each, each) for name in ("state", "state_by_time", "timers", "timers_by_time")},
    "drop_duplicates": Job(lambda n: 1, each),
    "drop_duplicates_within": Job(lambda n: math.ceil(n / 6001), each),
    "in_time_order": Job(each, each),
    "held": Job(each, each),
    **{name: Job(each, each) for name in ("over", "over_leaving", "ewma")},
    "match": Job(half, half),
    "match_open": Job(each, each),
    "match_long": Job(each, each, 200_000),
    "alert_held": Job(each, each),
    "alert": Job(each, each),
    "lookup": Job(each, each),
    **{name: Job(counted_ten_times, counted_ten_times, visits_keys=True)
       for name in ("update_state", "snapshots")},
}
# These also run with random keys. All but the last three let their keys expire.
RANDOM = ("drop_duplicates_within", "join", "outer_join", "tumbling_count", "session_count",
          "corrections", "running_ttl", "timers", "in_time_order", "over_leaving", "match_open",
          "drop_duplicates", "join_latest", "state")


def with_growth(result: Result, tenth: Result, start_s: float = 0) -> Result:
    """@return the result of a run, with the figures of TENTH_MEASURES"""
    if "note" in result:
        return result
    growth = (result["cpu_s"] - start_s) / max(tenth["cpu_s"] - start_s, CPU_MIN_S)
    return {**result, "growth": round(growth, 2), "tenth_cpu_s": tenth["cpu_s"],
            "tenth_rss_mib": tenth["rss_mib"]}


def bound_notes(records: list[Result]) -> list[str]:
    """Lines with the variants that grow too fast, or take too much memory."""
    def above(key: str, limit: float) -> str:
        found = dict.fromkeys(r["variant"] for r in records if r.get(key, 0) > limit)
        return ", ".join(found) or "none"

    return [f"more than {RATIO_MAX} times the CPU: {above('growth', RATIO_MAX)}",
            f"more than {RSS_MAX_MIB} MiB: {above('rss_mib', RSS_MAX_MIB)}"]


class Growth(Workload):
    name = "growth"
    variants = [*(f"{name}-{shape}" for name in JOBS for shape in ("hot", "many")),
                *(f"{name}-random" for name in RANDOM)]
    measures = TENTH_MEASURES
    title = ("each stateful operator, and a tenth of its input; with one hot key, with a key for "
             "each record or pair, and with such keys in random order; one worker")
    is_only_named = True

    def prepare(self) -> None:
        self.measure = self.build.measure()
        self.runs = self.sizes.growth_runs

    @functools.cached_property
    def start_s(self) -> float:
        settings = {"job": "nothing", "shape": "hot", "records": 1, "batch": BATCH}
        return min(float(self.once(settings, 1).get("cpu_s", 0)) for _ in range(3))

    def once(self, settings: Mapping[str, object], total: int) -> Result:
        """@param settings: the arguments of growth.lua"""
        folder = scratch(self.name)
        (folder / "empty.db").touch()
        settings = {**settings, "database": folder / "empty.db"}
        result: Result = run(self.measure, folder, [
            self.build.tidemill, "run", "--once", "--quiet", "--data", folder / "data",
            *(word for key, value in settings.items() for word in ("--set", f"{key}={value}")),
            *(RANDOM_OPTIONS if settings["shape"] == "random" else []),
            "--option", "workers=1", SCRIPT], timeout_s=None)
        if "note" not in result:
            found = sum(float(row) for row in (folder / "output").read_bytes().split())
            if found != total:
                result["note"] = f"the rows add up to {found:.0f}, not {total}"
        return result

    def run_tenths(self, variant: str, tenths: int) -> Result:
        name, shape = variant.split("-")
        job, times = JOBS[name], RANDOM_TIMES if shape == "random" else 1
        wanted = min(self.sizes.growth_records, job.hot_max if shape == "hot" else math.inf)
        tenth = max(int(wanted) // 10 // BATCH, 1) * BATCH * times
        records = tenths * tenth
        settings = {"job": name, "shape": shape, "records": records,
                    "batch": records // 10 if job.visits_keys else BATCH * times,
                    "kept": round(10 * tenth * RANDOM_KEPT)}
        total = job.hot if shape == "hot" else job.many
        return {**self.once(settings, total(records)), "records": records}

    def run_in_full(self, variant: str) -> Result:
        return self.run_tenths(variant, 10)

    def run(self, variant: str) -> Result:
        small = self.run_tenths(variant, 1)
        if "note" in small:
            return small
        return with_growth(self.run_in_full(variant), small, self.start_s)

    def notes(self, records: list[Result]) -> list[str]:
        return [f"times: without the {self.start_s:.2f} CPU s of a start", *bound_notes(records)]
