"""What SQL says of the Nexmark queries over a folder of events (tests/nexmark/queries.sql), and the
rows of our scripts in the same form. tests/nexmark and bench/run compare the two."""
import collections
import json
import re
import sqlite3
from pathlib import Path


def read_queries(path: Path) -> dict[str, str]:
    """The statements of a file of SQL, by the names in the comments above them."""
    return dict(re.findall(r"^-- (q\d+)\n(.+?);$", path.read_text(encoding="ascii"), re.M | re.S))


SQL = read_queries(Path(__file__).resolve().parents[1] / "tests" / "nexmark" / "queries.sql")
TYPES = ("person", "auction", "bid")


def _insert(database, table, rows):
    names = list(rows[0])
    database.execute(f"CREATE TABLE IF NOT EXISTS {table} ({', '.join(names)})")
    database.executemany(f"INSERT INTO {table} VALUES ({', '.join('?' * len(names))})",
                         [tuple(row.values()) for row in rows])


def load(folder, path):
    """Make a database of FOLDER/events and FOLDER/side.csv, as generate_nexmark.c writes them."""
    database = sqlite3.connect(path)
    position = 0
    for file in sorted((folder / "events").iterdir()):
        rows = collections.defaultdict(list)
        for line in file.read_text(encoding="ascii").splitlines():
            event = json.loads(line)
            event["position"] = position
            position += 1
            rows[event.pop("type")].append(event)
        for table in TYPES:
            if rows[table]:
                _insert(database, table, rows[table])
    side = (line.split(",") for line in
            (folder / "side.csv").read_text(encoding="ascii").splitlines()[1:])
    _insert(database, "side", [{"key": int(key), "value": value} for key, value in side])
    database.execute("CREATE INDEX bid_auctions ON bid (auction)")
    database.execute("CREATE INDEX bid_positions ON bid (position)")
    database.commit()
    database.close()


def ask(path, query):
    """@return the columns, and how often each row comes"""
    database = sqlite3.connect(path)
    cursor = database.execute(SQL[query])
    rows = collections.Counter(cursor)
    names = [column[0] for column in cursor.description]
    database.close()
    return names, rows


def members(value, before=""):
    """{name: value} of a record, with dots for those within it."""
    found = {}
    for name, inner in value.items():
        found.update(members(inner, f"{before}{name}.") if isinstance(inner, dict)
                     else {before + name: inner})
    return found


def _ranked(key, value, window):
    """A pair or a result of a window, whose value may be a list"""
    values = enumerate(value, 1) if isinstance(value, list) else [(1, value)]
    return [{"key": key, "rank": rank, **window,
             **(members(one) if isinstance(one, dict) else {"value": one})}
            for rank, one in values]


def rows_of(lines, names):
    """How often each row of a script comes. A pair without a window replaces the one before it."""
    found, newest = collections.Counter(), {}
    for line in lines:
        row = json.loads(line)
        if isinstance(row, dict):
            found[tuple(map(members(row).get, names))] += 1
            continue
        key, value, *window = row
        newest[str([key, window])] = _ranked(key, value, window[0] if window else {})
    found.update(tuple(map(row.get, names)) for rows in newest.values() for row in rows)
    return found


def difference(came, wanted):
    """@return what is wrong with rows, or None"""
    if came == wanted:
        return None
    more, missing = (sorted(rows, key=str)[:2] for rows in (came - wanted, wanted - came))
    return (f"{sum(came.values())} rows, wanted {sum(wanted.values())}; "
            f"too many: {more}; missing: {missing}")
