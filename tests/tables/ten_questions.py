"""Ten questions about a file of requests, each as a line at the prompt and as SQL for DuckDB.
test_questions.py compares the answers, and bench/questions.py also the times."""
import json
import math
import re
from pathlib import Path
from typing import Any, Callable, NamedTuple

from harness import check, check_equal
from terminal import Terminal

Rows = list[Any]

FORMATS = {"json": 170, "csv": 88}  # about how many bytes a row takes

# The times rise, as in a log. No two rows have the same size, so a top ten has no ties.
REQUESTS = """
SELECT i AS id, 1700000000000 + i * 172800000 // {count} AS ts,
       'user' || hash(i, 'u') % 99991 AS visitor,
       ['Bern', 'Oslo', 'Lima', 'Köln', 'Pune', 'Kyiv', 'Baku'][1 + (hash(i, 'c') % 7)::INT]
           AS city,
       '/shop/items/' || hash(i, 'p') % 997 AS path,
       CASE hash(i, 's') % 53 WHEN 0 THEN 500 WHEN 1 THEN 404 ELSE 200 END AS status,
       round(exp((hash(i, 'm') % 70001) / 10000), 2) AS ms,
       i * 48271 % 2147483647 AS bytes,
       CASE WHEN hash(i, 'r') % 11 > 2 THEN 'site' || hash(i, 'q') % 47 || '.org' END AS referrer
FROM range({count}) t(i)"""


def write_file(database: Any, path: Path, size: int) -> None:
    kind = path.suffix[1:]
    rows = REQUESTS.format(count=size // FORMATS[kind])
    database.execute(f"COPY ({rows}) TO ? (FORMAT {kind})", [str(path)])


def equal_within(tolerance: float) -> Callable[[Rows, Rows], None]:
    def compare(ours: Rows, theirs: Rows) -> None:
        check(0 < len(ours) == len(theirs), "{} rows, and DuckDB has {}", len(ours), len(theirs))
        for row, wanted in zip(ours, theirs):
            if isinstance(row, list):  # of a window
                row = {"start": row[2]["start_ms"], "key": row[0], "value": row[1]}
            cells = list(row.values()) if isinstance(row, dict) else [row]
            check(all(math.isclose(a, b, rel_tol=tolerance) if isinstance(b, float) else a == b
                      for a, b in zip(cells, wanted, strict=True)), "{} is not {}", row, wanted)
    return compare


FIELDS = ["id", "ts", "visitor", "city", "path", "status", "ms", "bytes", "referrer"]
DESCRIBE = ", ".join(f"count(*) - count({f}), min({f}), max({f}), count(DISTINCT {f})"
                     for f in FIELDS)


def compare_fields(ours: Rows, theirs: Rows) -> None:
    check_equal([row["field"] for row in ours], FIELDS, "the fields")
    for i, row in enumerate(ours):
        *wanted, distinct = theirs[0][4 * i:4 * i + 4]
        check_equal([int(str(row["nulls"]).split()[0]), row["least"], row["greatest"]], wanted,
                    row["field"])
        shown = str(row["distinct"])
        check(math.isclose(int(shown.lstrip("~")), distinct, rel_tol=0.07 * shown.count("~")),
              "{} has {} different values, not {}", row["field"], distinct, shown)


class Question(NamedTuple):
    name: str
    line: str
    sql: str  # FILE stands for the file
    compare: Callable[[Rows, Rows], None] = equal_within(1e-9)
    timed_sql: str = ""  # where the prompt estimates, DuckDB is timed with its own estimate


QUESTIONS = [
    Question("fields", "describe(rows)", f"SELECT {DESCRIBE} FROM FILE", compare_fields,
             f"SELECT {DESCRIBE.replace('count(DISTINCT ', 'approx_count_distinct(')} FROM FILE"),
    Question("count", "rows:count()", "SELECT count(*) FROM FILE"),
    Question("filter", "rows:filter(e -> e.status == 500 and e.ms > 100):count()",
             "SELECT count(*) FROM FILE WHERE status = 500 AND ms > 100"),
    Question("top ten", 'rows:sort_by("bytes", "desc"):select("id", "path", "bytes"):take(10)',
             "SELECT id, path, bytes FROM FILE ORDER BY bytes DESC LIMIT 10"),
    Question("group by", 'rows:summarize { avg = mill.avg("ms"), n = mill.count(), by = "city" }',
             "SELECT city, avg(ms), count(*) FROM FILE GROUP BY city ORDER BY city"),
    Question("distinct", 'rows:summarize { visitors = mill.distinct("visitor") }',
             "SELECT count(DISTINCT visitor) FROM FILE"),
    Question("min, max, avg",
             'rows:summarize { avg = mill.avg("ms"), max = mill.max("ms"), min = mill.min("ms") }',
             "SELECT avg(ms), max(ms), min(ms) FROM FILE"),
    Question("percentile", 'rows:summarize { p99 = mill.percentile("ms", 99) }',
             "SELECT quantile_disc(ms, 0.99) FROM FILE", equal_within(0.01),
             "SELECT approx_quantile(ms, 0.99) FROM FILE"),
    Question("per hour", 'rows:event_time("ts"):key_by("status"):tumbling("1h"):count():take(200)',
             "SELECT ts - ts % 3600000, status, count(*) FROM FILE GROUP BY 1, 2 ORDER BY 1, 2"),
    Question("top groups", 'rows:summarize { sent = mill.sum("bytes"), by = "visitor" }'
             ':sort_by("sent", "desc"):take(5)',
             "SELECT visitor, sum(bytes) FROM FILE GROUP BY 1 ORDER BY 2 DESC LIMIT 5"),
]


def ask_duckdb(database: Any, sql: str, path: Path) -> Rows:
    quoted = str(path).replace("'", "''")
    return list(database.execute(sql.replace("FILE", f"'{quoted}'")).fetchall())


def open_prompt(place: Any, path: Path) -> Terminal:
    """--plain, so that no answer waits for a key."""
    terminal = Terminal(place, "repl", "--plain", path, columns=200)
    terminal.shows("mill> ").type('mode "json"\r').shows("mill> ")
    return terminal


def ask_prompt(terminal: Terminal, line: str) -> Rows:
    begin = terminal.seen
    text = terminal.type(line + "\r").shows("mill> ").text()[begin:]
    text = re.sub(r"(reading: \d+ %|computing)  \(Ctrl-C stops\)", "", text)
    check(re.search(r"^\((of )?\d+ rows?[;)]", text, re.M) and "failed" not in text,
          "the answer is not about all rows: {}", text)
    return [json.loads(row) for row in re.findall(r"^(?:[{\[].*|\d+)$", text, re.M)]
