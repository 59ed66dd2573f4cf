"""A row that a server refuses costs only itself, and a server that refuses all rows costs none."""
import json
import random
import re
import signal
import time

import pytest

import control
import stepping
from harness import DEBUG, SLOW, check, check_equal, wait_until
from targets import Job, Postgres, Redis, Sqlite

# Each refuses the rows whose "v" is "b..ad", and takes "1".
RAISE = """CREATE FUNCTION guard() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
   IF new.v = 'b..ad' THEN RAISE EXCEPTION 'not this one'; END IF; %s RETURN new; END $$;"""
TABLE = "CREATE TABLE t (n int PRIMARY KEY, v text);"
LATE = """CREATE CONSTRAINT TRIGGER late AFTER INSERT OR UPDATE ON t INITIALLY DEFERRED
   FOR EACH ROW EXECUTE FUNCTION guard();"""
GUARDS = {
    "trigger": TABLE + RAISE % "" + """CREATE TRIGGER g BEFORE INSERT ON t
        FOR EACH ROW EXECUTE FUNCTION guard()""",
    "deferred trigger": TABLE + RAISE % "" + LATE,
    "deferred again": TABLE + RAISE % "" + LATE + """CREATE FUNCTION defer() RETURNS trigger
        LANGUAGE plpgsql AS $$ BEGIN SET CONSTRAINTS ALL DEFERRED; RETURN new; END $$;
        CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION defer()""",
    "view": """CREATE TABLE base (n int PRIMARY KEY, v text);
        CREATE VIEW t AS SELECT * FROM base WHERE v != 'b..ad' WITH CHECK OPTION""",
    "type": "CREATE TABLE t (n int PRIMARY KEY, v jsonpath)",
    "SQLite rollback": TABLE + """CREATE TRIGGER g BEFORE INSERT ON t WHEN new.v = 'b..ad'
        BEGIN SELECT raise ( Rollback, 'not this one'); END""",
    "SQLite fail": TABLE + """CREATE TRIGGER g AFTER INSERT ON t WHEN new.v = 'b..ad'
        BEGIN SELECT RAISE(FAIL, 'not this one'); END""",
    "SQLite function": TABLE + """CREATE TRIGGER g AFTER INSERT ON t
        BEGIN SELECT json(new.v); END""",
}
UNKNOWN = "trigger", "SQLite rollback", "Redis"  # one for each kind of target


class Guarded:
    """A target that takes only good rows, and a job that writes to it."""

    def __init__(self, place, guard, options=""):
        if guard == "Redis":
            self.target = Redis(place)
            self.target.add_user("sesame")
            self.target.client.execute_command("ACL SETUSER", self.target.login, "resetkeys",
                                               "~tidemill_*", "~r1:*")
            body = ('records:map_to_pair(function(r) return r.v .. ":" .. r.n, r end):'
                    + self.target.to('type = "string", password = mill.secret("WORD")', "r"))
        else:
            self.target = (Sqlite if "SQLite" in guard else Postgres)(place)
            for statement in GUARDS[guard].split(";", 1 if "SQLite" in guard else 0):
                self.target.sql(statement)
            body = "records:" + self.target.to(options)
        self.job, self.good, self.bad = Job(place, body), [], []

    def add(self, *are_bad):
        rows = [{"n": self.job.count + i, "v": "b..ad" if is_bad else "1"}
                for i, is_bad in enumerate(are_bad)]
        for row, is_bad in zip(rows, are_bad):
            (self.bad if is_bad else self.good).append(row["n"])
        self.job.write(*rows)
        return self

    def start(self, *arguments, env=None, **options):
        return self.job.start(*arguments, env={"WORD": "sesame", **(env or {})}, **options)

    def taken(self):
        if isinstance(self.target, Redis):
            return sorted(int(key[3:]) for key in self.target.client.keys("r1:*"))
        return [n for n, in self.target.sql("SELECT n FROM t ORDER BY n")]

    def kept(self):
        if isinstance(self.target, Redis):
            entries = self.target.client.lrange("tidemill_refused", 0, -1)
            return sorted(json.loads(json.loads(entry)["data"])[1]["n"] for entry in entries)
        return sorted(row["n"] for row in self.target.refused())

    def check(self):
        check_equal(self.taken(), self.good, "the rows")
        check_equal(self.kept(), self.bad, "the refused rows")


def in_batches_of(count, job):
    text = (job.place / "job.lua").read_text()
    job.place.write("job.lua", text.replace('"json"', f'"json", max_records_per_batch = {count}'))
    return job


@pytest.mark.parametrize("guard", (*GUARDS, "Redis"))
def test_bad_rows_cost_only_themselves(place, guard):
    chance, guarded = random.Random(3), Guarded(place, guard)
    guarded.add(*(n in (0, 700, 701, 2999) for n in range(3000)))
    guarded.start("--once").wait().exits(0).says("refused 4 rows").says_not("keeps trying")
    guarded.add(*(chance.random() < 0.4 for _ in range(600)), True, True)
    guarded.start("--once").wait().exits(0).says_not("keeps trying")
    guarded.check()


@pytest.mark.gate("trigger")
@pytest.mark.parametrize("guard", UNKNOWN)
def test_bad_rows_wait_until_a_later_row_is_taken(place, guard):
    guarded = Guarded(place, guard).add(True)
    running = stepping.Stepped(place, guarded.start("--clock", "manual"), "data")
    running.try_advance()
    running.wait_for_text("no row is accepted.*--skip-epoch")
    guarded.add(*[True] * 50)
    check_equal(running.try_advance(3).get("records"), 50, "records that were read")
    check_equal(guarded.kept(), [], "the refused rows")
    guarded.add(True, False, True)
    running.try_advance()
    running.advance(ms=5000)
    check_equal(len(guarded.kept()), len(guarded.bad), "rows that are sorted out")
    running.signal(signal.SIGTERM).wait().exits(0)
    guarded.check()


@pytest.mark.parametrize("guard", ("trigger", "SQLite rollback"))
def test_a_table_that_takes_no_row_loses_none_though_deletes_work(place, guard):
    target = Guarded(place, guard).target
    (place / "in").rmdir()
    job = Job(place, "keyed():" + target.to('key = "n"'))
    running = job.pairs((1, "b..ad"), (2, None), (3, "b..ad")).start()
    running.wait_for_text("not this one.*no row is accepted")
    target.sql("DROP TRIGGER g" + " ON t" * (guard == "trigger"))
    wait_until(lambda: target.sql("SELECT 1 FROM t"), "the rows have come")
    target.holds((1, "b..ad"), (3, "b..ad"))
    check_equal(target.refused(), [], "the refused rows")


@pytest.mark.parametrize("kind", (Postgres, Sqlite, Redis))
def test_deletes_wait_while_the_target_allows_none(place, kind):
    target = kind(place)
    if kind is Redis:
        target.add_user("sesame")
        target.client.hset("totals", 1, 5)
        run, forbid = target.client.execute_command, f"ACL SETUSER {target.login} -hdel"
        allow = forbid.replace("-hdel", "+hdel")
    else:
        target.sql("CREATE TABLE totals (k int PRIMARY KEY, value int)")
        target.sql("INSERT INTO totals VALUES (1, 5)")
        run, allow = target.sql, "CREATE TABLE missing (k)"
        forbid = "CREATE TRIGGER g AFTER DELETE ON totals BEGIN DELETE FROM missing; END"
    if kind is Postgres:
        target.add_user("sesame")
        forbid = f"GRANT SELECT, INSERT, UPDATE ON totals TO {target.login}"
        allow = f"GRANT DELETE ON totals TO {target.login}"
    run(forbid)
    login = "{" if kind is Sqlite else '{password = mill.secret("WORD"), '
    job = Job(place, "keyed():" + target.to_totals().replace("{", login, 1))
    running = job.pairs((2, 6), (1, None), (3, 7)).start("--once", env={"WORD": "sesame"})
    running.wait_for_text("(permission|no such table).*keeps trying")
    run(allow)
    running.wait().exits(0).says_not("has refused")
    check_equal({int(key): value for key, value in target.totals().items()}, {2: 6, 3: 7}, "totals")


def test_a_delete_of_a_forbidden_key_costs_only_itself(place):
    guarded = Guarded(place, "Redis")
    client, options = guarded.target.client, 'type = "string", password = mill.secret("WORD")'
    client.set("r2:a", "kept")
    guarded.job.script("keyed():" + guarded.target.to(options, "r")).pairs(("1:a", 5), ("2:a", None))
    guarded.start("--once").wait().exits(0).says("refused 1 row")
    check_equal((client.exists("r1:a", "r2:a"), client.exists(*client.keys("tidemill_marks:*"))),
                (2, 1), "the keys and the mark")


def test_rows_wait_when_a_right_ends_within_a_transaction(place):
    target = Postgres(place)
    target.add_user("sesame")
    target.sql(f"""CREATE TABLE t (n int); GRANT INSERT ON t TO {target.login};
        CREATE FUNCTION lock_out() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
           REVOKE INSERT ON t FROM {target.login}; RETURN NULL; END $$;
        CREATE TRIGGER g AFTER INSERT ON t EXECUTE FUNCTION lock_out()""")
    job = Job(place, "records:" + target.to('password = mill.secret("WORD")'))
    running = job.write({"n": 1}, {"n": "x"}, {"n": 2}).start("--once", env={"WORD": "sesame"})
    running.wait_for_text("permission denied.*keeps trying")
    target.sql("DROP TRIGGER g ON t")
    running.wait().exits(0)
    target.holds((1,), (2,))
    check_equal(target.refused(), [{"n": "x"}], "the refused rows")


def test_a_field_named_like_a_system_column_costs_only_its_row(place):
    target = Postgres(place)
    job = Job(place, "records:" + target.to("create = true"))
    job.write({"n": 1}, {"n": 2, "xmin": 0.5}, {"n": 3}).once().exits(0).says("such as xmin")
    target.holds((1,), (3,))
    check_equal(target.refused(), [{"n": 2, "xmin": 0.5}], "the refused rows")


@pytest.mark.parametrize("guard", ("trigger", "SQLite rollback"))
def test_a_backlog_gives_the_same_table_as_single_batches(place, guard):
    target, chance = Guarded(place, guard).target, random.Random(5)
    (place / "in").rmdir()
    job = Job(place, "keyed():" + target.to('key = "n"'))
    running = job.pairs((0, "b..ad")).start()
    running.wait_for_text("no row is accepted")
    running.signal(signal.SIGTERM).wait()
    table, refused = {}, [[0, "b..ad"]]
    for number in range(12):  # no key comes twice in a file, and each file is a batch
        values = chance.choices([None, "b..ad", f"v{number}"], k=20)
        pairs = [*zip(chance.sample(range(30), 20), values), (99, "x")]
        job.pairs(*pairs)
        refused += [[key, value] for key, value in pairs if value == "b..ad"]
        table.update((key, value) for key, value in pairs if value != "b..ad")
    in_batches_of(21, job).once().exits(0)
    target.holds(*sorted((key, value) for key, value in table.items() if value))
    check_equal(sorted(target.refused()), sorted(refused), "the refused rows")


@pytest.mark.parametrize("guard", UNKNOWN)
def test_kills_repeat_no_row_and_no_refused_row(place, guard):
    chance, guarded = random.Random(7), Guarded(place, guard)
    for point in "commit_after_write", "publish_after":
        running = guarded.add(False, True, False).start(
            "--once", program=DEBUG, env={"TIDEMILL_FAILPOINT": f"{point}:kill@1"})
        running.wait(may_die=True).exits(-signal.SIGKILL)
    for _ in range(20 if SLOW else 2):
        running = guarded.add(False).start()
        wait_until(lambda: guarded.good[-1] in guarded.taken(), "the job writes")
        guarded.add(*(n % 50 == 7 for n in range(1500)))
        time.sleep(chance.uniform(0, 0.15))
        check(running.kill(), "the job had ended:\n{}", running.err())
    guarded.start("--once").wait().exits(0)
    guarded.check()


@pytest.mark.parametrize("state", ("40P01", "53100", "25006"))
def test_a_passing_error_of_one_row_is_waited_out(place, state):
    guarded = Guarded(place, "trigger")
    guarded.target.sql((RAISE % "").replace("CREATE", "CREATE OR REPLACE")
                       .replace("one'", f"one' USING ERRCODE = '{state}'"))
    running = guarded.add(False, True, False).start("--once")
    running.wait_for_text(f"{state}.*keeps trying")
    guarded.target.sql("DROP TRIGGER g ON t")
    running.wait().exits(0)
    check_equal((guarded.taken(), guarded.kept()), ([0, 1, 2], []), "the rows")


def test_a_backlog_goes_in_few_transactions(place):
    target, other = Postgres(place), Sqlite(place)
    target.sql("""CREATE TABLE log (n int, tx bigint DEFAULT txid_current());
        CREATE FUNCTION full_disk() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
           RAISE disk_full; END $$;
        CREATE TRIGGER g BEFORE INSERT ON log EXECUTE FUNCTION full_disk()""")
    job = Job(place, f"records:{target.to_log()}\nrecords:{other.to_log()}")
    running = in_batches_of(1, job.add(40)).start("--once")
    job.wait_for_log(running, other)
    target.sql("DROP TRIGGER g ON log")
    running.wait().exits(0)
    job.check_log(target)
    count = len(target.sql("SELECT DISTINCT tx FROM log"))
    check(count <= 6, "40 batches took {} transactions", count)


def test_statements_shrink_until_they_fit_the_statement_timeout(place):
    target = Postgres(place)
    target.sql("""CREATE TABLE log (n int); CREATE FUNCTION slow() RETURNS trigger
        LANGUAGE plpgsql AS $$ BEGIN
           IF (SELECT count(*) FROM added) > 100 THEN PERFORM pg_sleep(100); END IF; RETURN NULL;
        END $$; CREATE TRIGGER g AFTER INSERT ON log REFERENCING NEW TABLE AS added
        EXECUTE FUNCTION slow()""")
    output = target.to_log().replace("?options=", "?options=-cstatement_timeout%3D1000%20")
    job = Job(place, f"records:{output}").add(1000)
    running = job.start()
    job.wait_for_log(running, target)
    job.check_log(target)
    check_equal(target.refused(), [], "the refused rows")


@pytest.mark.gate
def test_other_triggers_of_sqlite_keep_their_order_beside_one_that_rolls_back(place):
    guarded = Guarded(place, "SQLite rollback")
    guarded.target.sql("CREATE TABLE seen (name)")
    for name in "abc":
        guarded.target.sql(f"CREATE TRIGGER {name} AFTER INSERT ON t "
                           f"BEGIN INSERT INTO seen VALUES ('{name}'); END")
    guarded.target.sql("INSERT INTO t VALUES (-1, '')")
    by_hand = guarded.target.sql("SELECT name FROM seen ORDER BY rowid")
    guarded.add(True, False).start("--once").wait().exits(0)
    check_equal(guarded.target.sql("SELECT name FROM seen ORDER BY rowid"), by_hand * 2, "the calls")
    check_equal(guarded.target.sql("SELECT reason FROM tidemill_refused"), [("not this one",)], "why")


def beside_a_log(place, target, output):
    """The log shows that the job goes on."""
    other = Redis(place)
    job = Job(place, f"records:{other.to_log()}\nrecords:{output}")
    running = job.add(1).start()
    wait_until(lambda: target.sql("SELECT 1 FROM t"), "the first row has come")
    return other, job, running


@pytest.mark.parametrize("kind", (Postgres, Sqlite))
def test_a_field_without_a_column_makes_only_its_output_wait(place, kind):
    target = kind(place)
    target.sql("CREATE TABLE t (n int)")
    other, job, running = beside_a_log(place, target, target.to(""))
    job.write({"n": 1, "more": "m"})
    for is_restart in False, True:
        if is_restart:
            running.signal(signal.SIGTERM).wait()
            running = job.start()
        running.wait_for_text("renamed.*columns.*ADD COLUMN.*keeps trying")
        job.add(1).wait_for_log(running, other)
    wait_until(lambda: b"ADD COLUMN" in place.run("errors", "--data", "data").out,
               "the trouble has the statement")
    target.sql(re.search("run: (.*?;)", running.err())[1])
    wait_until(lambda: len(target.sql("SELECT 1 FROM t")) == 4, "the rows have come")
    target.holds((0, None), (1, "m"), (2, None), (3, None))


@pytest.mark.parametrize("kind", (Postgres, Sqlite))
def test_rows_that_wait_for_a_column_go_on_after_a_reload_with_columns(place, kind):
    target = kind(place)
    target.sql("CREATE TABLE t (n int)")
    job = Job(place, "records:" + target.to(""))
    running = job.write({"n": 0, "more": "m"}).start()
    running.wait_for_text("ADD COLUMN.*keeps trying")
    job.script("records:" + target.to('columns = {n = "integer"}'))
    control.wait_for_job(place / "data")
    place.run("reload", "--data", "data").exits(0)
    wait_until(lambda: target.sql("SELECT 1 FROM t"), "the row has come")
    target.holds((0,))


@pytest.mark.parametrize("options", ("", 'key = "n"', 'columns = {n = "integer"}'))
def test_a_renamed_column_makes_only_its_output_wait(place, options):
    target = Postgres(place)
    target.sql("CREATE TABLE t (n int PRIMARY KEY)")
    other, job, running = beside_a_log(place, target, target.to(options))
    target.sql("ALTER TABLE t RENAME n TO m")
    job.add(1)
    running.wait_for_text('"n".*keeps trying')
    job.add(1).wait_for_log(running, other)
    target.sql("ALTER TABLE t RENAME m TO n")
    wait_until(lambda: len(target.sql("SELECT 1 FROM t")) == 3, "the rows have come")
    target.holds((0,), (1,), (2,))


@pytest.mark.parametrize("kind", (Postgres, Sqlite))
def test_a_view_that_lacks_a_column_says_what_to_do(place, kind):
    target = kind(place)
    target.sql("CREATE TABLE base (n int, more text)")
    target.sql("CREATE VIEW t AS SELECT n FROM base")
    if kind is Sqlite:
        target.sql("CREATE TRIGGER g INSTEAD OF INSERT ON t "
                   "BEGIN INSERT INTO base (n) VALUES (new.n); END")
    job = Job(place, "records:" + target.to("create = true")).write({"n": 1, "more": "m"})
    job.start().wait_for_text("a view needs a new definition.*columns.*keeps trying")
