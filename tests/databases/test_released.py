"""Rows that a release left waiting for PostgreSQL and Redis (tests/released).

An archive also has the content of the database, with the mark that the release wrote there.
"""
import json
import subprocess

import pytest

import servers
import targets
from harness import DEBUG, RELEASE, check_equal


from released import ARCHIVES, LAST, Job, Waiting, tests_of


class Database(Waiting):
    target = None

    def step(self, number):
        saved = self.place / "database"
        if self.target is None:
            self.target = self.kind(self.place)
            self.options = (*Job.options, "--set", f"url={self.url()}")
            if saved.exists():
                self.load(saved.read_text())
        super().step(number)
        saved.write_text(self.dump())


class Postgres(Database):
    name, kind = "postgres", targets.Postgres

    def url(self):
        return self.target.place().strip('"')

    def dump(self):
        text = subprocess.check_output(
            [servers.Postgres.programs / "pg_dump", "--inserts", "--no-owner", "-h", servers.HOST,
             "-p", str(self.target.port), "-U", "mill", "-t", f"{self.target.schema}.*",
             "postgres"], text=True)
        kept = [line for line in text.splitlines()
                if line and not line.startswith(("--", "\\", "SET ", "SELECT "))]
        return "\n".join(kept).replace(f" {self.target.schema}.", " ")

    def load(self, text):
        self.target.sql(text)

    def rows(self, _=None):
        return [n for n, in self.target.sql("SELECT id FROM log")]


class Redis(Database):
    name, kind = "redis", targets.Redis

    def url(self):
        return f"redis://{servers.HOST}:{self.target.port}/{self.target.number}"

    def dump(self):
        client = self.target.client
        return json.dumps({key: client.lrange(key, 0, -1) if key == "log" else client.get(key)
                           for key in client.keys()})

    def load(self, text):
        for key, value in json.loads(text).items():
            if key == "log":
                self.target.client.rpush(key, *value)
            else:
                self.target.client.set(key, value)

    def rows(self, _=None):
        return [json.loads(row)["id"] for row in self.target.client.lrange("log", 0, -1)]


test_a_released_data_directory_goes_on = tests_of(Postgres, Redis, needs_server=True)


class Guest(Postgres):
    """The job's role does not own the tables, so it may not alter them."""

    def once(self, *more):
        return super().once(*more, env={"PGPASSWORD": "word"})

    def load(self, text):
        super().load(text)
        target = self.target
        target.add_user("word")
        target.sql(f"REVOKE CREATE ON SCHEMA {target.schema} FROM {target.login};"
                   f"GRANT SELECT, INSERT, UPDATE ON ALL TABLES IN SCHEMA {target.schema} "
                   f"TO {target.login}")
        self.options = (*Job.options, "--set", f"url={self.url()}")


def test_a_released_mark_gets_an_id_without_the_right_to_alter_its_table(place):
    job = Guest(place, RELEASE, can_kill=False)
    job.resume(ARCHIVES / "0.2.0/postgres.tar.gz")
    job.finish(1)
    check_equal(job.target.sql("SELECT store ~ '^[0-9a-f]{16}-[0-9a-f]{16}$' FROM tidemill_marks"),
                [(True,)], "whether the mark has an id")


@pytest.mark.parametrize("kind", [Postgres, Redis])
def test_a_released_mark_is_judged_after_batches_without_its_server(place, kind):
    job = kind(place, DEBUG)
    job.resume(ARCHIVES / f"0.2.0/{kind.name}.tar.gz")
    job.feed(LAST - 1)
    with servers.reserve_port() as closed:
        url = f"{kind.name}://{servers.HOST}:{closed.getsockname()[1]}/0"
        job.kill_at("commit_after_write:kill@1", "--set", f"url={url}")
    job.finish(LAST)
