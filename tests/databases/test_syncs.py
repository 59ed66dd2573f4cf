"""Syncs on real servers. The oracle is a dictionary that Python keeps of the input."""
import json
import random

import pytest

from harness import check, check_equal, wait_until
from syncing import BY_WINDOW, HOUR, T0, WINDOWS, Desk, counts, lose_closed_windows
from targets import Postgres, Redis

OWNERS = ':key_by("id"):latest():filter(function(_, t) return t.open end):map_values("n")'


class Table(Postgres):
    options = 'key = "id", value = "v", create = true'

    def rows(self):
        return {key: int(value) for key, value in self.sql("SELECT id, v FROM t")}

    def put(self, key, value):
        self.sql(f"INSERT INTO t VALUES ('{key}', {value}) ON CONFLICT (id) DO UPDATE SET v = {value}")

    def delete(self, key):
        self.sql(f"DELETE FROM t WHERE id = '{key}'")

    def lose(self):
        self.sql("DROP TABLE t")

    def prepare(self):
        self.sql("CREATE TABLE t (id text PRIMARY KEY, v bigint)")


class Hash(Redis):
    options = 'type = "hash"'

    def rows(self):
        return {key: int(value) for key, value in self.client.hgetall("t").items()}

    def put(self, key, value):
        self.client.hset("t", key, value)

    def delete(self, key):
        self.client.hdel("t", key)

    def lose(self):
        self.client.delete("t")

    def prepare(self):
        pass


class SortedSet(Hash):
    options = 'type = "zset"'

    def rows(self):
        return {key: int(score) for key, score in self.client.zrange("t", 0, -1, withscores=True)}

    def put(self, key, value):
        self.client.zadd("t", {key: value})

    def delete(self, key):
        self.client.zrem("t", key)


class Strings(Hash):
    options = 'type = "string", owns = true'

    def to(self, options, key="t[1]:"):
        return super().to(options, key)

    def rows(self):
        return {key[5:]: int(self.client.get(key)) for key in self.client.keys(r"t\[1\]:*")}

    def put(self, key, value):
        self.client.set(f"t[1]:{key}", value)

    def delete(self, key):
        self.client.delete(f"t[1]:{key}")


class ServedDesk(Desk):
    def __init__(self, place, target, chain=OWNERS, options=None):
        self.target, self.right, self.random = target, {}, random.Random(1)
        super().__init__(place, chain, options or target.options)

    def output(self, table):
        return self.target.to(table)

    def change(self, count=300):
        """Write a file of changes to 200 keys."""
        records = [{"id": f"k{self.random.randrange(200)}", "n": self.random.randrange(4),
                    "open": self.random.random() < 0.6} for _ in range(count)]
        for r in records:
            self.right[r["id"]] = r["n"]
            if not r["open"]:
                del self.right[r["id"]]
        self.add(*records)
        return self


@pytest.mark.gate("Table", "Hash")
@pytest.mark.parametrize("kind", [Table, Hash, SortedSet, Strings])
def test_a_target_is_made_right_by_the_command_and_after_a_restore(place, kind):
    target = kind(place)
    desk = ServedDesk(place, target)
    desk.change().once()
    first, second, *_ = desk.right
    target.delete(first)
    target.put(second, 77)
    target.put("stale", 1)
    found = {"same": len(desk.right) - 2, "missing": 1, "changed": 1, "extra": 1}
    check_equal(counts(desk.sync("--check", code=1)), found, "the check")
    check_equal(counts(desk.sync()), {**found, "deleted": 1}, "the sync")
    check_equal(target.rows(), desk.right, "the rows after the command")

    desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.change().once()
    desk.restore()
    desk.change().once().says_not("tidemill sync")
    check_equal(target.rows(), desk.right, "the rows after the restore")
    check_equal(counts(desk.sync("--check")), {"same": len(desk.right)}, "the last check")


@pytest.mark.parametrize("kind", [Table, Hash])
def test_a_sync_that_only_deletes_moves_the_mark(place, kind):
    """So a backup of the job from before it is known to be older than the target."""
    target = kind(place)
    desk = ServedDesk(place, target)
    desk.change().once()
    target.put("stale", 1)
    desk.ask("backup", "-q", "j", "saved").exits(0)
    check_equal(counts(desk.sync())["deleted"], 1, "the deleted rows")
    desk.ask("run", "--once", "--data", "saved", "j.lua").exits(3).says("it is an old copy")


@pytest.mark.parametrize("kind", [Table, Hash, SortedSet])
def test_a_lost_target_is_filled_again(place, kind):
    target = kind(place)
    desk = ServedDesk(place, target)
    desk.change().once()
    target.lose()
    desk.change(5).once()
    check_equal(target.rows(), desk.right, "the rows")


@pytest.mark.parametrize("kind", [Table, Hash])
def test_a_target_that_the_job_has_not_created_keeps_foreign_rows(place, kind):
    target = kind(place)
    target.prepare()
    target.put("theirs", 1)
    desk = ServedDesk(place, target)
    desk.change().once()
    desk.ask("backup", "-q", "j", "saved").exits(0)
    desk.change().once()
    desk.restore()
    desk.change().once().says("--delete")
    rows = target.rows()
    check_equal(({k: rows.get(k) for k in desk.right}, rows["theirs"]), (desk.right, 1), "the rows")
    desk.sync("--delete")
    check_equal(target.rows(), desk.right, "the rows after --delete")


def test_closed_windows_stay_in_postgres(place):
    target = Table(place)
    desk = ServedDesk(place, target, WINDOWS, BY_WINDOW)
    for at in (0, HOUR + 5, HOUR + 6):
        desk.once({"id": "a", "t": T0 + at, "n": 1})
    target.sql("INSERT INTO t (id, window_start, window_end, v) "
               "SELECT 'stale', window_start, window_end, v FROM t WHERE v = 2")
    check_equal(counts(desk.sync()), {"same": 1, "extra": 1, "deleted": 1, "final": 1}, "the report")
    check_equal(target.sql("SELECT id, v FROM t ORDER BY v"), [("a", 1), ("a", 2)], "the rows")


def test_closed_windows_stay_in_redis(place):
    target = Hash(place)
    desk = ServedDesk(place, target, WINDOWS)
    for at in (0, HOUR + 5, HOUR + 6):
        desk.once({"id": "a", "t": T0 + at, "n": 1})
    target.put(f"stale:{T0 + HOUR}", 1)
    desk.sync()
    check_equal(target.rows(), {f"a:{T0}": 1, f"a:{T0 + HOUR}": 2}, "the rows")


def test_a_restore_saves_the_closed_windows_of_postgres(place):
    target = Table(place)
    desk = ServedDesk(place, target, WINDOWS + ":top_keys(1)", BY_WINDOW)
    right = lose_closed_windows(desk, lambda: target.sql("SELECT to_json(t) FROM t ORDER BY v"))
    desk.once()
    check_equal(sorted(map(repr, desk.saved_rows())), sorted(repr(row) for row, in right),
                "the saved rows")


@pytest.mark.parametrize("kind", [Hash, SortedSet, Strings])
def test_a_restore_saves_the_closed_windows_of_redis(place, kind):
    target = kind(place)
    desk = ServedDesk(place, target, WINDOWS + ":top_keys(1)")
    right = lose_closed_windows(desk, target.rows)
    desk.once()
    saved = {row["key"].removeprefix("t[1]:"): int(row["value"]) for row in desk.saved_rows()}
    check_equal((saved, len(right)), (right, 3), "the saved rows")


def test_postgres_compares_values_as_it_stores_them(place):
    target = Table(place)
    target.sql("""CREATE TYPE mood AS ENUM ('ok', 'bad');
        CREATE TABLE t (id uuid, day date, n numeric(5, 2), r real, c char(5), at timestamptz, j json,
            b jsonb, list int[], m mood, p point, d text DEFAULT 'none', made timestamptz DEFAULT now(),
            twice numeric GENERATED ALWAYS AS (2 * n) STORED, theirs int, PRIMARY KEY (id, day))""")
    desk = ServedDesk(place, target, ':key_by(function(r) return { r.id, r.day } end):latest()',
                      'key = { "id", "day" }, units = { at = "ms" }, owns = true')
    one = "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"
    desk.once({"id": one, "day": "2024-5-1", "n": 1.005, "r": 0.1, "c": "a", "at": T0, "j": {"b": 1},
               "b": {"z": [1.50], "a": None}, "list": [1, 2], "m": "ok", "p": "(1, 2)", "d": 'x"\\',
               "made": "2024-05-01T10:00:00Z"},
              {"id": one, "day": "2024-05-02"})
    target.sql("UPDATE t SET theirs = 1")
    query = "SELECT to_jsonb(t) - 'made' FROM t ORDER BY day"
    right = target.sql(query)
    check_equal(counts(desk.sync("--check")), {"same": 2}, "the check")
    for change in ("n = 2", "c = 'b'", "at = now()", "j = '[]'", "b = '[]'", "list = '{}'",
                   "m = 'bad'", "p = '(0,0)'", "d = NULL"):
        target.sql(f"UPDATE t SET {change}; INSERT INTO t (id, day) VALUES ('{one}', '1999-01-01')")
        check_equal(counts(desk.sync()), {"changed": 2, "extra": 1, "deleted": 1}, change)
        check_equal(target.sql(query), right, f"the rows after {change}")


def test_a_row_that_postgres_refuses_does_not_stop_the_comparison(place):
    target = Table(place)
    target.prepare()
    desk = ServedDesk(place, target, options=Table.options + ", owns = true")
    desk.once(*[{"id": f"k{k}", "n": 1, "open": True} for k in range(20)])
    desk.once({"id": "k3", "n": "many", "open": True}, {"id": "k4", "n": 2, "open": True})
    check_equal(counts(desk.sync(code=1)), {"same": 19, "changed": 1, "refused": 1}, "the report")
    check_equal(target.rows()["k3"], 1, "the former version")


def test_a_table_that_the_job_may_not_read_is_told_apart(place, monkeypatch):
    monkeypatch.setenv("WORD", "word")
    target = Table(place)
    target.add_user("word")
    target.sql("CREATE TABLE t (id text PRIMARY KEY, v bigint)")
    desk = ServedDesk(place, target, options=Table.options + ', password = mill.secret("WORD")')
    target.sql(f"GRANT ALL ON t TO {target.login}")
    desk.change().once()
    target.sql(f"REVOKE SELECT ON t FROM {target.login}; GRANT SELECT (id) ON t TO {target.login}")
    report = json.loads(desk.ask("sync", "j", "--json", "--check").exits(1).out)[0]
    check("permission denied" in report["unread"], "{}", report)
    check_equal(target.rows(), desk.right, "the rows")


@pytest.mark.parametrize("kind", [Table, Hash])
def test_a_target_that_is_emptied_under_a_running_job_is_filled_again(place, kind):
    target = kind(place)
    desk = ServedDesk(place, target)
    desk.change()
    place.start("run", "j.lua")
    wait_until(lambda: desk.ask("sync", "j", "--check").code == 0 and target.rows() == desk.right,
               "the first rows are there")
    target.sql("TRUNCATE t") if kind is Table else target.lose()
    desk.change(20)
    wait_until(lambda: target.rows() == desk.right, "all rows are back")


def test_strings_of_an_output_with_a_longer_prefix_stay(place):
    target = Strings(place)
    desk = ServedDesk(place, target)
    desk.save(OWNERS, target.options, "rows:" + target.to('type = "string"', "t[1]:copy:"))
    desk.change().once()
    target.put("stale", 1)
    desk.sync()
    check_equal(target.rows(), {**desk.right, **{f"copy:{k}": n for k, n in desk.right.items()}},
                "the rows")


@pytest.mark.parametrize("first,second", [("desk/open", "desk/all"), ("desk.open", "open"),
                                          ("Open", "open")])
def test_hashes_with_similar_names_are_two_targets(place, first, second):
    target = Hash(place)
    desk = ServedDesk(place, target)
    desk.output = lambda options: target.to(options, second)
    desk.save(OWNERS, target.options, "rows:" + target.to(target.options, first))
    desk.change().once()
    for name in (first, second):
        target.client.hset(name, "stale", 1)
    desk.sync()
    for name in (first, second):
        check_equal(set(target.client.hkeys(name)), set(desk.right), name)


def test_a_restore_saves_rows_without_reading_the_columns_of_others(place, monkeypatch):
    monkeypatch.setenv("WORD", "word")
    target = Table(place)
    target.add_user("word")
    target.sql(f"""CREATE TABLE t (id text, window_start timestamptz, window_end timestamptz,
            v bigint, secret text, PRIMARY KEY (id, window_start));
        GRANT INSERT, UPDATE, DELETE, SELECT (id, window_start, window_end, v) ON t
            TO {target.login}""")
    desk = ServedDesk(place, target, WINDOWS, BY_WINDOW + ', password = mill.secret("WORD")')
    lose_closed_windows(desk, list)
    desk.once()
    check_equal([row["v"] for row in desk.saved_rows()], [3], "the saved rows")


def test_a_difference_shows_only_the_columns_that_the_output_writes(place):
    target = Table(place)
    desk = ServedDesk(place, target)
    desk.once({"id": "a", "n": 1, "open": True})
    target.sql("ALTER TABLE t ADD theirs text DEFAULT 'large'; UPDATE t SET v = 2")
    check(b'in place of {"id":"a","v":2}' in desk.ask("sync", "j", "--check").exits(1).out, "the row")
