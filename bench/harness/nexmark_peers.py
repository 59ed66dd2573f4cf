"""The queries of Nexmark in tidemill and in Flink SQL. The rows of both are compared with SQLite's.

For each query, `q0` is tidemill, `q0-flink` writes files, and `q0-blackhole` writes nothing.
`q9-hand` is tidemill with map_with_state, and is compared with the same runs of Flink.
"""
import contextlib
from collections.abc import Iterator

from nexmark_answers import ask, read_queries

from . import engines, machine, peer_rows
from .nexmark import QUERIES_BY_HAND, forms_of, generated, run_query
from .places import PEERS
from .programs import say, scratch
from .report import ratio_notes
from .warm_flink import COMPILERS, WarmFlink
from .workloads import MEMORY, Result, Workload
from .ysb import CPU, add_rates

SQL = read_queries(PEERS / "flink" / "nexmark.sql")
# Flink's file sink refuses queries that update their rows, so these are measured without output.
UPDATING = {"q4", "q9", "q15", "q16", "q17", "q18", "q19"}


def flinks_of(query: str) -> list[str]:
    return [f"{query}-flink", *([] if query in UPDATING else [f"{query}-blackhole"])]


def variants_of(query: str) -> list[str]:
    return [*forms_of(query), *flinks_of(query)]


class NexmarkPeers(Workload):
    name = "nexmark_peers"
    title = "2 workers or threads; Flink SQL in a warm JVM"
    variants = [name for query in SQL for name in variants_of(query)]
    base = {name: query for query in SQL for name in flinks_of(query)}
    measures = [CPU, COMPILERS, MEMORY]
    needs_java = True

    def prepare(self) -> None:
        engines.flink_sql("nexmark", scratch(self.name), [])  # fetches it before the first run
        self.measure = self.build.measure()
        self.events = generated(self.build, self.sizes.auction_events)
        self.flinks: dict[str, WarmFlink] = {}
        self.wrong_changes: dict[str, str | None] = {}  # by query

    def groups(self) -> Iterator[list[str]]:
        """One query at a time, since each of its JVMs holds gigabytes."""
        for query in SQL:
            try:
                yield [name for name in self.variants if name in variants_of(query)]
            finally:
                while self.flinks:
                    self.flinks.popitem()[1].close()

    def _new_flink(self, query: str, sink: str) -> WarmFlink:
        """@param sink: as NexmarkSql.java names it"""
        folder = scratch(f"flink-{sink}")
        return WarmFlink(folder, engines.flink_sql("nexmark", folder, [
            self.events.folder, self.events.side, folder / "data", sink, SQL[query]]))

    def _check(self, flink: WarmFlink, query: str) -> str | None:
        return peer_rows.check_nexmark(flink.output, query, *ask(self.events.database, query))

    def _check_changes(self, query: str) -> str | None:
        """Check an updating query in a JVM of its own, which is not measured."""
        with contextlib.closing(self._new_flink(query, "changes")) as flink:
            return flink.run().get("note") or self._check(flink, query)

    def _start(self, variant: str, query: str, sink: str) -> None:
        say(f"starting Flink for {variant}")
        if query in UPDATING:
            self.wrong_changes[query] = self._check_changes(query)
        self.flinks[variant] = self._new_flink(query, sink)
        for _ in range(self.sizes.warming_jobs):
            self.flinks[variant].run()

    def run(self, variant: str) -> Result:
        query, _, kind = variant.partition("-")
        if variant in forms_of(query):
            return run_query(self.measure, self.build.tidemill, self.events, variant,
                             engines.THREADS)
        sink = "files" if kind == "flink" and query not in UPDATING else "blackhole"
        if variant not in self.flinks:
            self._start(variant, query, sink)
        machine.warm(self.events.files())
        result = self.flinks[variant].run()
        add_rates(result, self.events.count)
        wrong = result.get("note") or self.wrong_changes.get(query)
        if not wrong and sink == "files":
            wrong = self._check(self.flinks[variant], query)
        return {**result, "note": wrong} if wrong else result

    def notes(self, records: list[Result]) -> list[str]:
        by_hand = [(name, f"{query}-hand") for query in QUERIES_BY_HAND
                   for name in flinks_of(query)]
        return ratio_notes(records, [*self.base.items(), *by_hand])
