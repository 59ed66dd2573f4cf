"""Each pair of the guide "From SQL" gives the same rows in tidemill and in SQLite.

One job has all pairs. Its tables get random inserts, updates and deletes, its clock moves, and it is
killed. Results of tables are compared after each batch, and those of events at the end.
"""
import datetime
import json
import random
import re
import signal
import sqlite3

import pytest

import stepping
from harness import REPOSITORY

PAGE = (REPOSITORY / "docs/guides/from-sql.md").read_text()
PAIRS = re.findall(r"```sql\n([^`]*)```\n\n```lua\n([^`]*)```", PAGE)
COLUMNS = {"customers": ("id", "name", "country"),
           "orders": ("id", "customer_id", "status", "amount", "placed", "due"),
           "payments": ("id", "card", "amount", "time")}
START_S = 1767304800  # two hours before a midnight
STEPS = 12
STEP_S = 1200


def iso(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%SZ")


def script():
    lines = [re.search(r"```lua shop.lua\n(.*?)\n\norders:", PAGE, re.S)[1]]
    for number, (_, lua) in enumerate(PAIRS):
        body = re.sub(r"^(?!local |\s)(?=.)", "return ", lua, flags=re.M)
        lines.append(f'local function query()\n{body}end\nquery():to_files("out/{number}")')
    return "\n".join([*lines, "return job"])


def changes(chance, now_s, first_id):
    """What happens in one step. Values are few, so that they tie; times often fall on a batch."""
    def near():
        return iso(now_s + chance.randint(-12, 6) * STEP_S // 2)

    def or_deleted(row):
        return {"id": row["id"], "deleted": True} if chance.random() < 0.2 else row
    return {
        "customers": [or_deleted({"id": chance.randint(1, 6), "name": chance.choice("abc"),
                                  "country": chance.choice(["DK", "SE"])}) for _ in range(3)],
        "orders": [or_deleted({"id": chance.randint(1, 20), "customer_id": chance.randint(0, 7) or None,
                               "status": chance.choice(["open", "paid"]), "amount": chance.randint(1, 9),
                               "placed": near(), "due": near()}) for _ in range(chance.choice([0, 4, 12]))],
        "payments": [{"id": first_id + n, "card": chance.choice("xy"), "amount": chance.choice([5, 20, 60]),
                      "time": iso(now_s - STEP_S + n // 3 * 300 - chance.choice([0, 0, 30]))}
                     for n in range(chance.choice([0, 15]))],
    }


def apply(database, table, row):
    database.execute(f"DELETE FROM {table} WHERE id = ?", [row["id"]])
    if "deleted" not in row:
        database.execute(f"INSERT INTO {table} VALUES ({','.join('?' * len(row))})", list(row.values()))


def current_rows(place, number):
    rows = {}
    for part in sorted((place / f"out/{number}").glob("part-*")):
        for key, value in map(json.loads, part.read_text().splitlines()):
            rows[tuple(key) if isinstance(key, list) else (key,)] = value
    return {key: value for key, value in rows.items() if value is not None}


def compare(place, database, number, now_s):
    """The key gives the first columns, and the value the others. -> the number of rows"""
    sql = PAIRS[number][0]
    cursor = database.execute(sql.replace("'now'", f"'{iso(now_s)}'"))
    names = [column[0] for column in cursor.description]
    wanted = sorted(cursor)
    came = sorted((*key, *(value.get(n) if isinstance(value, dict) else value for n in names[len(key):]))
                  for key, value in current_rows(place, number).items())
    assert came == [pytest.approx(row) for row in wanted], f"at {iso(now_s)}: {sql}"
    return len(wanted)


@pytest.mark.gate
@pytest.mark.seeds(gate=2, full=20, slow=200)
def test_each_pair_gives_the_rows_of_sqlite(place, seed):
    assert len(PAIRS) == PAGE.count("```sql")
    chance, database, counts = random.Random(seed), sqlite3.connect(":memory:"), [0] * len(PAIRS)
    for table, columns in COLUMNS.items():
        database.execute(f"CREATE TABLE {table} ({','.join(columns)})")
        (place / table).mkdir()
    place.write("shop.lua", script())
    words = ("--option", f"batch={STEP_S}s", "shop.lua")
    job = stepping.start(place, *words, at=iso(START_S))
    for step in range(1, STEPS + 1):
        now_s = START_S + step * STEP_S
        for table, rows in changes(chance, now_s, step * 100).items():
            place.append(f"{table}/1.json", "".join(json.dumps(row) + "\n" for row in rows))
            for row in rows:
                apply(database, table, row)
        if step == STEPS // 2:
            job.signal(signal.SIGKILL).wait(may_die=True)
            job = stepping.start(place, *words, at=iso(now_s - STEP_S))
        assert job.advance()["failed"] == 0
        for number, (sql, _) in enumerate(PAIRS):
            counts[number] += "payments" not in sql and compare(place, database, number, now_s)
    job.stop()
    place.run("run", "--once", *words).exits(0)
    for number, (sql, _) in enumerate(PAIRS):
        counts[number] += "payments" in sql and compare(place, database, number, now_s)
    assert counts.count(0) <= 1, "too many queries have had no row"
