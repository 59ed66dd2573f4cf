"""char(n), money and enums have the server's values, wherever they enter a job."""
import decimal
import subprocess

import pytest

import servers
from followed import Database, Follower, Logical, mirror, parse
from harness import check, check_equal

PRICES = """CREATE TABLE t (id int PRIMARY KEY, code char(6), price money, prices money[],
        codes char(3)[]);
    INSERT INTO t SELECT n, ' a b', p, ARRAY[p, NULL], '{x,""}' FROM (VALUES
        (1, 1500::money), (2, (-1234567.891)::money), (3, 0::money)) v (n, p)"""
WANTED = """SELECT id, code::text, price::numeric, prices::numeric[], codes::text[] FROM t"""


class Abroad(Logical):
    LOCALES = ["ja_JP", "de_DE", "ar_KW", "en_HK"]  # no places; a comma; three places; brackets

    def command(self):
        (self.folder / "locales").mkdir(exist_ok=True)
        for name in self.LOCALES:
            subprocess.run(["localedef", "-i", name, "-f", "UTF-8",
                            self.folder / f"locales/{name}.UTF-8"], check=True)
        return ["env", f"LOCPATH={self.folder}/locales", *super().command()]


def read_all_ways(place, db, edition):
    """The rows by each way, and the messages."""
    url, query = db.url(), "SELECT * FROM t"
    job = Follower(place, db, "")
    job.edition = edition
    job.save(f"""db:table("t"):values():updates():to_files("followed")
        job:poll_sql {{ url = "{url}", query = "{query}", cursor = "id", overlap = "0s" }}
           :to_files("polled")
        local side = mill.table("{url}", {{ query = "{query}", key = "id" }})
        local ids = job:file_stream("in", {{ format = "json" }})
        ids:map(|e| -> side[e.id]):to_files("side")
        ids:lookup("id", {{ url = "{url}", query = "{query} WHERE id = $1", as = "row" }})
           :map("row"):to_files("one")
        ids:lookup("id", {{ url = "{url}", query = "{query} WHERE id = $1", as = "rows",
           rows = "all" }}):map(|e| -> e.rows[1]):to_files("all")""")
    err = job.once([{"id": n} for n in (1, 2, 3)]).err
    return job, {way: sorted(job.lines(way), key=lambda row: row["id"])
                 for way in ("followed", "polled", "side", "one", "all")}, err


@pytest.mark.parametrize("locale", ["C", *(name + ".UTF-8" for name in Abroad.LOCALES)])
def test_v2_gets_the_values(place, locale):
    db = Database(server=servers.shared(Logical if locale == "C" else Abroad))
    db.run(f"ALTER DATABASE {db.name} SET lc_monetary = '{locale}'")
    db.run(PRICES)
    wanted = [parse(text) for text, in db.run(f"SELECT to_json(q)::text FROM ({WANTED}) q")]
    job, found, err = read_all_ways(place, db, "tidemill.v2")
    for way, rows in found.items():
        check_equal(rows, wanted, way)
    check("money" not in err and "char(n)" not in err, "{}", err)
    db.run("INSERT INTO t (id, code, price) VALUES (4, 'c', (-25)::money)")
    job.run().exits(0)
    check_equal([job.lines("followed")[-1][name] for name in ("code", "price")],
                ["c", decimal.Decimal(-25)], "a change")


def test_the_first_edition_keeps_the_texts_and_warns(place):
    db = Database(PRICES)
    _, found, err = read_all_ways(place, db, "tidemill")
    for way, rows in found.items():
        check_equal([rows[0]["code"], rows[0]["price"]], [" a b  ", "$1,500.00"], way)
    for advice in ("Cast it to text", "Cast it to numeric"):
        check(advice in err, "{}", err)


@pytest.mark.parametrize("key", ["PRIMARY KEY (code)", "PRIMARY KEY (codes)", "CHECK (true)"])
def test_a_move_between_editions_reads_the_table_again(place, key):
    db = Database(f"""CREATE TABLE t (code char(4), codes int[], price money, {key});
        ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES ('a', '{{1}}', 2)""")
    job = Follower(place, db, mirror("t"))
    for edition, row in [("tidemill", ["a   ", "$2.00"]), ("tidemill.v2", ["a", 2])] * 2:
        job.edition = edition
        job.save(mirror("t"))
        job.run().exits(0)
        current = [c["new"] for c in job.lines("t") if "new" in c][-1]
        check_equal([len(job.rows("t")), current["code"], current["price"]], [1, *row], edition)


ENUMS = """CREATE TYPE state AS ENUM ('open', 'done'); CREATE DOMAIN known AS state;
    CREATE TYPE pair AS (a state, b int); CREATE TYPE span AS RANGE (subtype = state);
    CREATE TABLE plain (id int PRIMARY KEY, v state); INSERT INTO plain VALUES (1, 'open');
    CREATE TABLE keyed (v state PRIMARY KEY); INSERT INTO keyed VALUES ('open');
    CREATE TABLE listed (id int PRIMARY KEY, v known[]); INSERT INTO listed VALUES (1, '{open}');
    CREATE TABLE paired (id int PRIMARY KEY, v pair); INSERT INTO paired VALUES (1, '(open,1)');
    CREATE TABLE ranged (id int PRIMARY KEY, v span); INSERT INTO ranged VALUES (1, '[open,done]')"""
TABLES = {"plain": None, "keyed": None, "listed": None, "ranged": None,
          "paired": "SELECT id, v::text FROM paired"}


@pytest.mark.parametrize("is_running", [False, True])
def test_stored_rows_follow_a_renamed_label_and_an_altered_type(place, is_running):
    db = Database(ENUMS)
    job = Follower(place, db, mirror(*TABLES))

    def change(*statements):
        for statement in statements:
            db.run(statement)
        err = job.running.err() if is_running else job.run().exits(0).err
        for table, query in TABLES.items():
            job.agrees(table, query)
        return err

    if is_running:
        job.start()
    change()
    err = change("ALTER TYPE state ADD VALUE 'new'", "INSERT INTO plain VALUES (2, 'new')")
    check("read again" not in err, "{}", err)
    change("ALTER TYPE state RENAME VALUE 'open' TO 'active'",
           "INSERT INTO plain VALUES (3, 'active')")
    change("ALTER TYPE state RENAME VALUE 'done' TO 'x'", "INSERT INTO plain VALUES (4, 'x')",
           "ALTER TYPE state RENAME VALUE 'x' TO 'done'")
    change("ALTER TYPE pair ADD ATTRIBUTE c int")


@pytest.mark.parametrize("first", ["tidemill", "tidemill.v2"])
def test_polling_refuses_the_forms_of_the_other_edition(place, first):
    db = Database("CREATE DOMAIN code AS char(3); CREATE TABLE t (id int, a code);"
                  "INSERT INTO t VALUES (1, 'x')")

    def run(edition, column):
        place.write("job.lua", f"""local job = require("{edition}").job("job")
            job:poll_sql {{ url = "{db.url()}", query = "SELECT id, {column} AS a FROM t",
               cursor = "id", overlap = "0s" }}:map("a"):to_stdout()
            return job""")
        return place.run("run", "--once", "job.lua")

    before = run(first, "a").exits(0).out
    db.run("INSERT INTO t VALUES (2, 'x')")
    other, same = ("tidemill.v2", "concat(a)") if first == "tidemill" else ("tidemill", "a::text")
    refused = run(other, "a")
    check("form of the other edition" in refused.err and not refused.out, "{}", refused.err)
    check_equal(run(other, same).exits(0).out, before, "the next row")


@pytest.mark.parametrize("way", ["lookup", "table", "loop"])
@pytest.mark.parametrize("column", ["code", "price", "name"])
def test_a_move_to_v2_rebuilds_a_state_whose_keys_are_from_a_query(place, way, column):
    db = Database(PRICES + "; ALTER TABLE t ADD name text DEFAULT 'Ann'")
    side = f'local side = mill.table("{db.url()}", {{ query = "TABLE t", key = "id" }})'
    first, keyed = {
        "lookup": ("", f"""lookup("id", {{ url = "{db.url()}", as = "row",
            query = "SELECT * FROM t WHERE id = $1" }}):key_by(|e| -> e.row.{column})"""),
        "table": (side, f"key_by(|e| -> side[e.id].{column})"),
        "loop": (side, f"key_by(function(e) for i = 1, e.id do return side[i].{column} end end)"),
    }[way]
    job = Follower(place, db, "")
    for job.edition in ("tidemill", "tidemill.v2"):
        job.save(f"""{first} job:file_stream("in", {{ format = "json" }}):{keyed}
            :running():count():named("n"):updates():values():to_files("out")""")
        err = job.once([{"id": 1}]).err
    check_equal(job.lines("out")[-1], 2, err)
    check_equal("has another form in this edition" in err, column != "name" or way == "loop", err)


def looking_up(db, query="SELECT * FROM t WHERE id = $1"):
    return f'lookup("id", {{ url = "{db.url()}", as = "row", query = "{query}" }})'


@pytest.mark.parametrize("first, second", [("tidemill", "tidemill.v2"), ("tidemill.v2", "tidemill")])
def test_a_move_rebuilds_the_states_that_keep_such_a_column_and_no_others(place, first, second):
    db = Database(server=servers.shared(Abroad))
    db.run(f"ALTER DATABASE {db.name} SET lc_monetary = 'en_HK.UTF-8'")
    db.run(PRICES + "; ALTER TABLE t ADD name text DEFAULT '$5 '")
    states = {"code": 'running():first(|e| -> e.row.code)',
              "whole": 'map_with_state(function(_, e, s) s:update(s:get() or e.row)'
                       ' return s:get().price end)',
              "side": "running():first(|e| -> side[e.id].price)",
              "name": 'filter(|_, e| -> e.row):running():first(|e| -> e.row.name)'}
    body = f"""local side = mill.table("{db.url()}", {{ query = "TABLE t", key = "id" }})
        local rows = job:file_stream("in", {{ format = "json" }}):{looking_up(db)}:key_by("id")
        """ + "\n".join(f'rows:{step}:named("{name}"):to_files("{name}")'
                        for name, step in states.items())
    job = Follower(place, db, "", options='on_change = "rebuild"')
    for job.edition in (first, second):
        job.save(body)
        err = job.once([{"id": 1}]).err
    (code, price), = db.run("SELECT code, price FROM t WHERE id = 1" if second == "tidemill" else
                            "SELECT code::text, price::numeric FROM t WHERE id = 1")
    last = {name: job.lines(name)[-1] for name in states}
    check_equal(last, {"code": [1, code], "whole": price, "side": [1, price], "name": [1, "$5 "]}, err)
    check_equal(err.count("has another form in this edition"), 3, err)


@pytest.mark.parametrize("is_running", [False, True])
def test_changing_rows_get_the_forms_of_each_edition_from_a_lookup_and_a_table(place, is_running):
    db = Database(PRICES)
    count = 'running():count():latest():map_values(|n, code| -> { code = code, n = n }):changes()'
    body = f"""local side = mill.table("{db.url()}", {{ query = "TABLE t", key = "id" }})
        local rows = job:file_stream("in", {{ format = "json" }}):key_by("n"):latest()
        rows:{looking_up(db)}:map_keys(|_, e| -> e.row.code):{count}:to_files("lookup")
        rows:map_keys(|_, e| -> side[e.id].code):{count}:to_files("side")
        rows:updates():{looking_up(db)}:running():first(|e| -> e.row.code):to_files("rebuilt")"""
    job = Follower(place, db, body)
    (place / "in").mkdir(exist_ok=True)
    if is_running:
        job.start()
    for n, job.edition in enumerate(["tidemill", "tidemill.v2", "tidemill"], 1):
        job.reload(body) if is_running and n > 1 else job.save(body)
        place.write(f"in/{n}.json", f'{{"n": {n}, "id": 1}}\n')
        if not is_running:
            job.run().exits(0)
        code = "code::text" if job.edition == "tidemill.v2" else "code"
        for folder in ("lookup", "side"):
            job.agrees(folder, f"SELECT {code}, {n} AS n FROM t WHERE id = 1")
    if is_running:
        job.stop()


def test_a_move_waits_for_the_types_of_a_query_unless_the_user_decides(place):
    db = Database(PRICES)
    body = f"""job:file_stream("in", {{ format = "json" }}):{looking_up(db)}
        :key_by(|e| -> e.row.code):running():count():named("n"):to_files("out")"""
    job = Follower(place, db, body)
    job.once([{"id": 1}])
    job.edition = "tidemill.v2"
    job.save(body)
    db.run("ALTER TABLE t RENAME TO u")
    job.run().exits(3).says("needs the types of its columns")
    job.run("--keep-state", "n").says_not("needs the types")


def test_a_move_rebuilds_no_state_from_the_old_forms_in_the_past_of_a_table(place):
    db = Database(PRICES + "; ALTER TABLE t ADD name text DEFAULT 'x'")
    job = Follower(place, db, """local t = db:table("t")
        t:updates():running():first("price"):named("prices"):to_files("prices")
        t:updates():running():first("name"):to_files("names")
        t:running():max("price"):to_files("current")
        t:alert { when = |r| -> r.id > 1 }:to_files("alerts")""")
    job.run().exits(0)
    place.write("job.lua", (place / "job.lua").read_text().replace('"tidemill"', '"tidemill.v2"'))
    job.run().exits(3).says('keeps the column "price"').says("--reset-state prices")
    job.run("--reset-state", "prices").exits(0)
    check_equal(dict(job.lines("prices")), dict(db.run("SELECT id, price::numeric FROM t")), "prices")
