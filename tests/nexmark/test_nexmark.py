"""The Nexmark queries (scripts/nexmark) give what SQL gives over the whole input.

Each script reads 20,000 events, with one worker and with two, in batches of two sizes. Its rows are
compared with those of SQLite (queries.sql). TIDEMILL names the program (build/tidemill).
"""
import functools
import pathlib
import subprocess
import sys
import tempfile


import pytest

from harness import REPOSITORY, check, check_equal

sys.path.append(str(REPOSITORY / "bench"))

from nexmark_answers import SQL, ask, difference, load, rows_of

SCRIPTS = REPOSITORY / "scripts" / "nexmark"
LINES_MAX = 20
EVENTS, FILES, EACH_SECOND = 20_000, 4, 100

pytestmark = [pytest.mark.gate, pytest.mark.needs("release", "tidemill")]


def make_data(folder, rate):
    """Events, and a database of them."""
    (folder / "events").mkdir(parents=True)
    generator = folder / "generate"
    subprocess.run(["cc", "-std=c11", "-D_GNU_SOURCE", "-O1", "-o", generator,
                    REPOSITORY / "bench" / "generate_nexmark.c"], check=True)
    subprocess.run([generator, folder, str(EVENTS), str(FILES), str(rate)], check=True)
    load(folder, folder / "events.db")
    return folder


@pytest.fixture(scope="module")
def data_at():
    """Gives the folder with so many events each second."""
    with tempfile.TemporaryDirectory(prefix="tidemill-nexmark-") as folder:
        yield functools.cache(lambda rate: make_data(pathlib.Path(folder, str(rate)), rate))


@pytest.mark.parametrize("query", sorted(SQL, key=lambda name: int(name[1:])))
def test_rows_are_those_of_sql(place, data_at, query):
    data = data_at(1 if query == "q14" else EACH_SECOND)  # q14 needs all hours of a day
    names, wanted = ask(data / "events.db", query)
    check(wanted, "SQL gives nothing")
    side = ("--set", f"side={data / 'side.csv'}") if query == "q13" else ()
    for workers, size in ((1, "4MiB"), (2, "700KiB")):
        end = place.run("run", "--once", "--fresh", "--set", f"input={data / 'events'}", *side,
                        "--option", f"workers={workers}", "--option", f"batch_bytes={size}",
                        SCRIPTS / f"{query}.lua").exits(0).says_not("warning")
        wrong = difference(rows_of(end.out.splitlines(), names), wanted)
        check(wrong is None, "{} workers: {}", workers, wrong)


def test_each_script_has_its_sql_and_few_lines():
    scripts = {path.stem: path.read_text().count("\n") for path in SCRIPTS.glob("*.lua")}
    check_equal(sorted(scripts), sorted(SQL), "scripts")
    check_equal({name: n for name, n in scripts.items() if n > LINES_MAX}, {}, "longer scripts")
