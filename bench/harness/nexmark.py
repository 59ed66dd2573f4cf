"""The queries of scripts/nexmark over a million auctions, bids and persons.

Every output is compared with SQLite's answer (nexmark_answers.py)."""
import hashlib

from nexmark_answers import SQL, ask, difference, load, rows_of

from . import machine
from .places import DATA, ROOT
from .programs import call, run, say, scratch
from .report import Measure
from .words import Folder, replace_whole
from .workloads import MEMORY, Workload
from .ysb import CPU, add_rates

SCRIPTS = ROOT / "scripts" / "nexmark"
FILES = 10
EVENTS_PER_S = 10_000  # of their own time
QUERIES = sorted(SQL, key=lambda name: int(name[1:]))
RATE = Measure("events_per_s", "M events/s", scale=1e-6, ratio=True)


class Events(Folder):
    """A folder of events, and a database of them."""

    def __init__(self, folder, count):
        super().__init__(folder / "events")
        self.side, self.database, self.count = folder / "side.csv", folder / "events.db", count
        self.right = set()  # digests of outputs

    def check(self, query, output):
        """@return what is wrong with the rows of a query; or None"""
        with open(output, "rb") as file:
            digest = query, hashlib.file_digest(file, "blake2b").digest()
        if digest in self.right:
            return None
        names, wanted = ask(self.database, query)
        with open(output, encoding="utf-8") as lines:
            try:
                wrong = difference(rows_of(lines, names), wanted)
            except (ValueError, TypeError, AttributeError) as e:
                return f"rows that cannot be read: {e}"
        self.right.update([] if wrong else [digest])
        return wrong


def generated(build, count):
    """Events of our own generator; made when they are not there."""
    folder = DATA / f"nexmark-{count}"

    def generate(into):
        say(f"making {count} events of auctions, and a database of them")
        (into / "events").mkdir(parents=True)
        call([build.generate_nexmark(), into, count, FILES, EVENTS_PER_S])
        load(into, into / "events.db")

    replace_whole(folder, generate)
    return Events(folder, count)


def run_query(measure, program, events, query, workers):
    """One run of ours. @return what was measured"""
    folder = scratch("nexmark")
    machine.warm(events.files())
    side = ["--set", f"side={events.side}"] if query == "q13" else []
    result = run(measure, folder, [
        program, "run", "--once", "--quiet", "--data", folder / "data",
        "--set", f"input={events.folder}", *side, "--option", "batch_bytes=64MiB",
        "--option", f"workers={workers}", SCRIPTS / f"{query}.lua"])
    add_rates(result, events.count)
    if "note" not in result:
        wrong = events.check(query, folder / "output")
        result.update({"note": wrong} if wrong else {})
    return result


class Nexmark(Workload):
    name = "nexmark"
    title = "the queries of scripts/nexmark, exactly once, rows to standard output; -1, -2: workers"
    variants = [f"{query}-{workers}" for query in QUERIES for workers in (1, 2)]
    base = {f"{query}-2": f"{query}-1" for query in QUERIES}
    own_variants = variants
    measures = [CPU, RATE, MEMORY]

    def prepare(self):
        self.measure = self.build.measure()
        self.events = generated(self.build, self.sizes.auction_events)

    def run(self, variant):
        query, workers = variant.split("-")
        return run_query(self.measure, self.build.tidemill, self.events, query, workers)
