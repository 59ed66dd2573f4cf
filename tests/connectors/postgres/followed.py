"""A database, and a job that follows its tables."""
import contextlib
import decimal
import itertools
import json
import os
import pathlib
import signal

import psycopg2

import oracle
import servers
from harness import Wrong, check, check_equal, wait_until
from past_jobs import Job

NUMBERS = itertools.count(1)
IN_UTC = "SET TimeZone = 'UTC';"
LARGE = "(SELECT string_agg(md5(n::text || random()), '') FROM generate_series(1, 300) n)"


class Logical(servers.Postgres):
    programs = pathlib.Path(os.environ.get("TIDEMILL_TEST_POSTGRES", servers.Postgres.programs))

    def __init__(self, *more):
        super().__init__(["fsync=off", "shared_buffers=32MB", "wal_level=logical",
                          "max_replication_slots=200", "max_wal_senders=30", *more])

    def shut_down(self):
        self.process.send_signal(signal.SIGINT)
        wait_until(lambda: self.process.poll() is not None, "the server has shut down")


class Database:
    def __init__(self, statements="SELECT", server=None):
        self.server, self.name = server or servers.shared(Logical), "postgres"
        name = f"shop{next(NUMBERS)}"
        self.run(f"CREATE DATABASE {name}")
        self.name = self.slot = name
        self.run(statements)

    def url(self, user="mill"):
        return f"postgres://{user}@{servers.HOST}:{self.server.port}/{self.name}"

    def run(self, statements, *values):
        with contextlib.closing(psycopg2.connect(self.url(), client_encoding="UTF8")) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(statements, values or None)
            return cursor.fetchall() if cursor.description else None

    def one(self, query, *values):
        return self.run(query, *values)[0][0]

    def version(self):
        return int(self.one("SHOW server_version_num")) // 10000

    def rows(self, query, settings=IN_UTC):
        found = self.run(f"{settings} SET extra_float_digits = 3; SET bytea_output = hex;"
                         f"SET IntervalStyle = postgres; SELECT to_json(q)::text FROM ({query}) q")
        return canonical(parse(text) for text, in found)

    def of_slot(self, expression):
        return self.one(f"SELECT {expression} FROM pg_replication_slots WHERE slot_name = %s",
                        self.slot)

    def wait_until_free(self):
        wait_until(lambda: not self.of_slot("active"), "the slot is free")


def parse(text):
    return json.loads(text, parse_float=decimal.Decimal)


def canonical(rows):
    """A null and a missing column are the same to a script."""
    return sorted(json.dumps({k: v for k, v in row.items() if v is not None}, sort_keys=True,
                             default=repr) for row in rows)


def mirror(*tables):
    return "\n".join(f'db:table("{t}"):changes():to_files("{t}")' for t in tables)


class Follower(Job):
    """Its statements may use `db`."""
    edition = "tidemill"

    def __init__(self, place, database, body, options='batch = "50ms"', login=None):
        self.database, self.login = database, login
        super().__init__(place, body, options)

    def save(self, body, path="job.lua", options=None):
        login = self.login or f'url = "{self.database.url()}"'
        self.place.write(path, f"""local mill = require "{self.edition}"
            local job = mill.job("job", {{ {self.options} }})
            local db = job:postgres {{ {login}, slot = "{self.database.slot}" }}
            {body}
            return job""")
        return path

    def run(self, *words, **more):
        return self.place.run("run", "--once", *words, "job.lua", **more)

    def lines(self, folder):
        return [parse(line) for line in oracle.part_bytes(self.place / folder).splitlines()]

    def rows(self, folder):
        """The current rows, by the records of changes()."""
        found = []
        for change in self.lines(folder):
            if "old" in change:
                found.remove(canonical([change["old"]])[0])
            if "new" in change:
                found += canonical([change["new"]])
        return sorted(found)

    def agrees(self, folder, query=None, settings=IN_UTC):
        """Check that the rows are the server's. A job that runs gets time for it."""
        wanted = self.database.rows(query or f"TABLE {folder}", settings)
        with contextlib.suppress(Wrong):
            wait_until(lambda: not (self.running and self.running.is_running())
                       or self.rows(folder) == wanted, "the rows agree", pause_s=0.05)
        check_equal(self.rows(folder), wanted,
                    f"the rows of {folder} {self.running.err() if self.running else ''}")

    def figures(self):
        found = json.loads(self.ask("stats", "--json").exits(0).out)["figures"]
        return {figure["figure"]: figure.get("count", figure.get("value")) for figure in found}

    def letters(self):
        return oracle.part_bytes(self.data / "dead_letters").decode().splitlines()

    def check_no_reread(self):
        check("read again" not in self.running.err(), "{}", self.running.err())
