"""The file of the headline's results, and the tables and the chart that are made from it.

The file has a line of JSON with the conditions of each job, followed by a line for each of its runs.
"""
import json
from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from . import chart
from .places import EVENT_FILES
from .programs import Failure
from .workloads import Result

RESULTS, CHART, PAGE = "headline.jsonl", "headline.svg", "README.md"
BEGIN, END = "<!-- made by bench/run headline -->\n", "<!-- end of the headline -->\n"
PEERS = {"flink": "Flink, 1 file", "flink_files": f"Flink, {EVENT_FILES} files", "flink_sql": "Flink SQL",
         "dbsp": "dbsp"}


@dataclass
class Job:
    about: Result
    runs: list[Result]  # in the order in which they ran, so tidemill's is the first

    def peers(self) -> dict[str, str]:
        """@return the title of each other engine, by its variant"""
        variants = list(dict.fromkeys(run["variant"] for run in self.runs))
        return {variant: PEERS[variant.rpartition("-")[2]] for variant in variants[1:]}

    def values(self, key: str, peer: str = "") -> list[float]:
        """By round; without a peer, those of tidemill."""
        return [run.get(key, 0) for run in self.runs if run["variant"] == (peer or self.runs[0]["variant"])]

    def bar(self, peer: str) -> chart.Bar:
        rounds = list(zip(self.values("cpu_s"), self.values("cpu_s", peer),
                          self.values("compilers_cpu_s", peer)))
        return chart.Bar(self.about["job"], self.peers()[peer], [theirs / ours for ours, theirs, _ in rounds],
                         [(theirs - compilers) / ours for ours, theirs, compilers in rounds])


def _spread(values: list[float]) -> str:
    digits = 2 if median(values) < 1 else 1
    return f"{median(values):.{digits}f} ({min(values):.{digits}f}–{max(values):.{digits}f})"


def _table(titles: list[str], rows: list[list[str]]) -> str:
    lines = [titles, ["---"] * len(titles), *rows] if rows else []
    return "\n".join(f"| {' | '.join(cells)} |" for cells in lines)


def _costs(job: Job, peer: str = "") -> list[str]:
    return [_spread(job.values("cpu_s", peer)), _spread(job.values("wall_s", peer)),
            f"{max(job.values('rss_mib', peer)):,.0f}"]


def _comparisons(jobs: Iterable[Job]) -> str:
    rows = []
    for job in jobs:
        rows.append([f"`{job.about['job']}`", "tidemill", *_costs(job), "", "", ""])
        for peer, title in job.peers().items():
            bar = job.bar(peer)
            share = median(1 - part / whole for part, whole in zip(bar.without_compilers, bar.ratios))
            compilers = [f"{100 * share:.0f} %", _spread(bar.without_compilers)] if share else ["", ""]
            rows.append(["", title, *_costs(job, peer), _spread(bar.ratios), *compilers])
    return _table(["job", "engine", "CPU s", "wall s", "peak MiB", "times tidemill's CPU", "compilers",
                   "times, without them"], rows)


def _loads(jobs: Iterable[Job]) -> str:
    return _table(["load of TPC-H", "events", "MB of input", "CPU s", "wall s", "peak MiB", "MB on disk"], [
        [job.about["job"], f"{job.about['events']:,}", f"{job.runs[0]['input_bytes'] / 1e6:.0f}",
         *_costs(job), _spread([size / 1e6 for size in job.values("disk_bytes")])] for job in jobs])


def _bars(jobs: list[Job]) -> list[chart.Bar]:
    return [job.bar(peer) for job in jobs for peer in job.peers()]


def _medians(bars: list[chart.Bar]) -> str:
    rows = []
    for title in PEERS.values():
        own = [bar for bar in bars if bar.peer == title]
        if len(own) > 1:
            rows.append([title, str(len(own)), _spread([median(bar.ratios) for bar in own]),
                         _spread([median(bar.without_compilers) for bar in own])])
    return _table(["median and range of the jobs", "jobs", "times tidemill's CPU", "without compilers"], rows)


def _conditions(jobs: list[Job]) -> str:
    sessions = defaultdict(list)
    for job in jobs:
        words = "{program} at commit {commit}, on {date}".format(**job.about)
        sessions[f"{len(job.values('cpu_s'))} rounds of {words}"].append(job.about["job"])
    peers = dict.fromkeys(peer for job in jobs for peer in job.about["peers"])
    others = [100 * run["others_cpu_s"] / run["wall_s"] for job in jobs for run in job.runs]
    lines = [jobs[0].about["machine"],
             *(words + f": {', '.join(names)}" * (len(sessions) > 1) for words, names in sessions.items()),
             ", ".join(peers),
             f"Other programs and the kernel's threads took {median(others):.0f} % of a core in the median "
             f"run, and at most {max(others):.0f} %"]
    return "\n".join(f"- {line}." for line in lines if line)


def text(jobs: list[Job]) -> str:
    if not jobs:
        return "No job has been measured."
    bars = _bars(jobs)
    parts = [f"![{chart.TITLE}]({CHART})" if bars else "", _medians(bars),
             _comparisons(job for job in jobs if job.peers()), _loads(job for job in jobs if not job.peers()),
             _conditions(jobs)]
    return "\n\n".join(filter(None, parts))


def read(folder: Path) -> dict[str, Job]:
    path = folder / RESULTS
    jobs: list[Job] = []
    for number, line in enumerate(path.read_bytes().splitlines() if path.exists() else [], 1):
        try:
            fields = json.loads(line)
            if "job" in fields:
                jobs.append(Job(fields, []))
            else:
                jobs[-1].runs.append(fields)
        except (ValueError, IndexError, TypeError) as e:
            raise Failure(f"{path}:{number} is neither a job nor one of its runs") from e
    return {job.about["job"]: job for job in jobs}


def drawn(folder: Path) -> dict[Path, str]:
    """@return what the page and the chart of a folder must hold, given its results"""
    jobs, page = list(read(folder).values()), folder / PAGE
    before, _, rest = (page.read_text(encoding="utf-8") if page.exists() else BEGIN + END).partition(BEGIN)
    if END not in rest:
        raise Failure(f"{page} needs the lines {BEGIN.strip()} and {END.strip()}")
    files = {page: f"{before}{BEGIN}\n{text(jobs)}\n\n{rest[rest.index(END):]}"}
    if bars := _bars(jobs):
        files[folder / CHART] = chart.svg(bars)
    return files


def _write_whole(path: Path, content: str) -> None:
    unfinished = path.with_name(path.name + ".unfinished")
    unfinished.write_text(content, encoding="utf-8")
    unfinished.replace(path)


def redraw(folder: Path) -> None:
    for path, content in drawn(folder).items():
        _write_whole(path, content)


def save(folder: Path, jobs: list[Job]) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    lines = (json.dumps(line) + "\n" for job in jobs for line in (job.about, *job.runs))
    _write_whole(folder / RESULTS, "".join(lines))
    redraw(folder)
