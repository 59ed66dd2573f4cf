"""For tests/outages: a table that is read through a view, which is gone for a while."""
import contextlib
import json
import sqlite3
import types


@contextlib.contextmanager
def a_polled_table(place):
    with contextlib.closing(sqlite3.connect(place / "a.db", isolation_level=None, timeout=120)) as db:
        db.execute("CREATE TABLE sent (id INTEGER PRIMARY KEY, k, t)")
        line = types.SimpleNamespace(
            source='job:poll_sql{file = "a.db", query = "SELECT * FROM v", cursor = "id", '
                   'every = "100ms"}', env={},
            send=lambda text: db.execute("INSERT INTO sent VALUES (NULL, :k, :t)", json.loads(text)),
            cut=lambda: db.execute("DROP VIEW v"),
            mend=lambda: db.execute("CREATE VIEW v AS SELECT * FROM sent"))
        line.mend()
        yield line


LINES = [("poll_sql", a_polled_table)]
