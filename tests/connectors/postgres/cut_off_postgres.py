"""For tests/outages: the job's user may not log in, while the application goes on."""
import contextlib
import types

from followed import Database, Logical


@contextlib.contextmanager
def postgres(place):
    with Logical() as server:
        db = Database("CREATE TABLE t (id serial PRIMARY KEY, record json);"
                      "CREATE USER reader SUPERUSER PASSWORD 'tide'", server)

        def cut():
            db.run("ALTER ROLE reader NOLOGIN")
            db.run("SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
                   "WHERE usename = 'reader'")

        # A table takes its time before any union, so this reads the lines under it.
        yield types.SimpleNamespace(
            source=f"""(function(db)
                db:table("t"):to_files("table")
                return db.lines:filter("row"):map(function(line) return line.row.record end)
            end)(job:postgres {{ url = "{db.url("reader")}", password = mill.secret("WORD") }})""",
            env={"WORD": "tide"}, cut=cut, mend=lambda: db.run("ALTER ROLE reader LOGIN"),
            send=lambda text: db.run("INSERT INTO t (record) VALUES (%s)", text))


LINES = [("postgres", postgres)]
