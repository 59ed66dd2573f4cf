"""Keys that the server holds equal are one key: joins and groups equal those of SQL."""
import pytest

import oracle
from followed import Follower
from harness import check, check_equal, wait_until
from keyed_tables import V2, VALUES, create_database, insert, types_that_can_reference

PAIR = "map_values(|v| -> { child = v.left.n, parent = v.right.n }):changes()"
GROUP = ('running():summarize { first = mill.min("n"), rows = mill.count() }:changes()')


@pytest.mark.parametrize("parent", VALUES, ids=lambda name: name.replace("[]", "s"))
def test_each_foreign_key_joins_and_groups_as_in_the_server(place, parent):
    db = create_database(f"CREATE TABLE parents (id {parent} PRIMARY KEY, n serial)")
    types = types_that_can_reference(db, "parents")
    check(parent in types, "a type can reference itself")
    steps, queries = [], {}
    for i, child in enumerate(types):
        db.run(f"CREATE TABLE t{i} (n serial PRIMARY KEY, ref {child})")
        keyed = f'db:table("t{i}"):map_keys("ref")'
        steps.append(f'{keyed}:join(db:table("parents")):{PAIR}:to_files("join{i}")')
        queries[f"join{i}"] = (f"SELECT c.n AS child, p.n AS parent FROM t{i} c"
                               " JOIN parents p ON ref = id")
        if child == parent:
            steps.append(f'{keyed}:{GROUP}:to_files("groups")')
            queries["groups"] = f"SELECT min(n) AS first, count(*) AS rows FROM t{i} GROUP BY ref"
    job = V2(place, db, "\n".join(steps))

    def fill(part):
        insert(db, "parents", "id", VALUES[parent][part])
        for i, child in enumerate(types):
            insert(db, f"t{i}", "ref", VALUES[child])

    def agrees():
        for folder, query in queries.items():
            job.agrees(folder, query, settings="")
        check_equal(job.letters(), [], f"the dead letters, with {types}")

    fill(slice(1, None, 2))
    job.run().exits(0)
    agrees()
    db.wait_until_free()
    job.start()
    fill(slice(None))
    db.run("DELETE FROM t0 WHERE n % 5 = 0; DELETE FROM parents WHERE n = 2;"
           "UPDATE t0 SET ref = (SELECT ref FROM t0 WHERE n = 1) WHERE n % 7 = 0")
    agrees()
    job.check_no_reread()
    job.stop()


SHOP = """CREATE TABLE customers (mail citext, shop numeric(4), country char(4), n serial,
        PRIMARY KEY (mail, shop));
    CREATE TABLE countries (code varchar PRIMARY KEY, owner email);
    CREATE TABLE orders (n serial PRIMARY KEY, mail email, shop int, price numeric(9, 2));
    INSERT INTO customers VALUES ('Ann@x', 1, 'DK'), ('Bo@x', 1, 'SE'), ('ann@x', 2, 'DK');
    INSERT INTO countries VALUES ('DK ', 'Eva'), ('SE', 'EVA');
    INSERT INTO orders (mail, shop, price) VALUES ('ANN@x', 1, 0.07), ('Bo@x', 1, 2), ('Ann@X', 2, 2)
"""
JOINS = """local pairs = db:table("orders"):map_keys { "mail", "shop" }:join(db:table("customers"))
    pairs:map_values(|v| -> { own = v.left.mail, other = v.right.mail }):changes():to_files("mails")
    pairs:map_to_pair(function(_, v) return v.right.country, v.left end):join(db:table("countries"))
       :map_to_pair(function(_, v) return v.right.owner, v.left.price end):running():sum()
       :map_values(|sum, owner| -> { owner = owner, sum = sum }):changes():to_files("sums")"""
PAIRS = "FROM orders o JOIN customers c USING (mail, shop)"


def check_joins(job):
    job.agrees("mails", f"SELECT o.mail AS own, c.mail AS other {PAIRS}")
    job.agrees("sums", f"SELECT lower(owner::text) AS owner, sum(price) {PAIRS}"
               " JOIN countries ON country = code GROUP BY 1")


def test_keys_of_several_columns_and_after_joins_match_also_after_a_kill(place):
    db = create_database(SHOP)
    job = V2(place, db, JOINS).start()
    check_joins(job)
    job.kill()
    db.run("INSERT INTO orders (mail, shop, price) VALUES ('bO@X', 1, 5)")
    db.wait_until_free()
    job.start()
    check_joins(job)
    job.stop()
    job.check()


def test_the_first_edition_warns_and_a_move_to_v2_and_back_corrects_all_rows(place):
    db = create_database(SHOP)
    body = JOINS + """\ndb:table("customers"):map_keys("shop"):running():count()
        :map_values(|n, shop| -> { shop = shop, n = n }):changes():to_files("shops")"""
    shops = "SELECT shop, count(*) AS n FROM customers GROUP BY 1"
    job = Follower(place, db, body).start()
    job.agrees("shops", shops)
    for text in ("type citext", "types int4 and numeric", '"country" of public.customers'):
        wait_until(lambda: text in job.running.err(), f"the job warns: {text}")
    check_equal(job.rows("mails"), [], "the pairs")
    job.edition = "tidemill.v2"
    job.reload(body)
    check_joins(job)
    db.run("INSERT INTO customers VALUES ('Cy@x', 1, 'SE')")
    job.agrees("shops", shops)
    job.ask("undo").exits(0)
    db.run("INSERT INTO customers VALUES ('Di@x', 1, 'SE')")
    job.agrees("shops", shops)
    job.agrees("mails", "SELECT WHERE false")
    job.stop()


def test_keys_follow_the_types_of_their_columns(place):
    db = create_database("""CREATE TABLE a (id text PRIMARY KEY, n serial);
        CREATE TABLE b (n serial PRIMARY KEY, ref citext);
        INSERT INTO a VALUES ('Ann'); INSERT INTO b (ref) VALUES ('Ann'), ('ANN')""")
    query = "SELECT b.n AS child, a.n AS parent FROM b JOIN a ON ref = id"
    job = V2(place, db, f'db:table("b"):map_keys("ref"):join(db:table("a")):{PAIR}:to_files("out")')
    for change in ("SELECT", "ALTER TABLE a ALTER id TYPE citext", "ALTER TABLE b ALTER ref TYPE text"):
        db.run(change)
        job.run().exits(0)
        job.agrees("out", query)


def test_events_find_a_citext_key_in_any_case_also_after_a_restart(place):
    db = create_database("CREATE TABLE t (id citext PRIMARY KEY); INSERT INTO t VALUES ('Ann')")
    job = V2(place, db, """job:file_stream("in", { format = "json" }):key_by("who")
        :join(db:table("t")):map(|_, v| -> { v.left.who, v.right.id }):to_files("out")""")
    job.once([{"who": "ANN"}, {"who": "Bo"}])
    job.once([{"who": "aNN"}])
    check_equal(job.lines("out"), [["ANN", "Ann"], ["aNN", "Ann"]], "the pairs")


def test_a_key_keeps_its_spelling_and_a_decimal_its_type(place):
    db = create_database(SHOP)
    job = V2(place, db, """db:table("customers"):map_values("n"):updates():to_files("keys")
        db:table("orders"):map_keys("price"):running():count()
           :map_values(|_, price| -> { cents = (price * 100):round(0) }):changes():to_files("cents")""")
    job.run().exits(0)
    check_equal(sorted(key for key, _ in job.lines("keys")),
                [["Ann@x", 1], ["Bo@x", 1], ["ann@x", 2]], "the keys")
    job.agrees("cents", "SELECT DISTINCT round(price * 100) AS cents FROM orders")


@pytest.mark.parametrize("level", [2, 3])
def test_a_nondeterministic_collation_is_followed_as_far_as_case_and_named(place, level):
    db = create_database(f"""CREATE COLLATION loose (provider = icu, deterministic = false,
            locale = 'und-u-ks-level{level}');
        CREATE TABLE t (n serial PRIMARY KEY, name text COLLATE loose);
        INSERT INTO t (name) VALUES ('Ann'), ('ANN'), ('Bo')""")
    job = V2(place, db, f'db:table("t"):map_keys("name"):{GROUP}:to_files("out")')
    check("nondeterministic collation" in job.run().exits(0).err, "the job warns")
    job.agrees("out", "SELECT min(n) AS first, count(*) AS rows FROM t GROUP BY name")


def test_each_kind_of_step_by_key_has_one_group_for_a_citext(place):
    db = create_database("""CREATE TABLE t (n serial PRIMARY KEY, who citext, at timestamptz);
        CREATE TABLE known (id citext PRIMARY KEY); INSERT INTO known VALUES ('aNN');
        INSERT INTO t (who, at) VALUES ('Ann', '2024-05-01 10:00Z'), ('ANN', '2024-05-01 10:01Z')""")
    steps = {
        "window": 'timed:tumbling("1h", { emit = "update" }):count():updates():values()',
        "session": 'timed:session("1h"):count():updates():values()',
        "member": 'rows:where_in(db:table("known")):running():count():updates():values()',
        "batch": "rows:updates():per_batch():count_by_key():values()",
        "by_value": 'db:table("t"):updates():map(|_, r| -> r.who):per_batch():count_by_value()'
                    ":values()",
        "state": "rows:updates():map_with_state(function(_, _, s)"
                 " s:update((s:get() or 0) + 1) return s:get() end)",
    }
    V2(place, db, """local rows = db:table("t"):map_keys("who")
        local timed = db:table("t"):event_time("at"):map_keys("who")
        """ + "\n".join(f'{s}:to_files("{name}")' for name, s in steps.items())).run().exits(0)
    for name in steps:
        last = oracle.part_bytes(place / name).decode().splitlines()[-1]
        check(last.rstrip("]").endswith("2"), "{}: {}", name, last)


VISITS = """CREATE TABLE t (n serial PRIMARY KEY, who citext, note text);
    INSERT INTO t (who, note) VALUES ('Ann@x', 'a'), ('ANN@X', 'A'), ('Bo@x', 'a')"""


def test_distinct_values_of_a_citext_are_the_servers_also_after_a_move(place):
    db = create_database(VISITS)
    body = """local all = db:table("t"):map_keys(|| -> "all")
        all:running():count_distinct("who"):map_values(|n| -> { n = n }):changes():to_files("one")
        all:running():summarize { n = mill.distinct("who"), notes = mill.distinct("note") }
           :changes():to_files("two")"""
    job = Follower(place, db, body)
    job.run().exits(0).says('distinct values of the column "who"').says_not('"note"')
    job.edition = "tidemill.v2"
    job.save(body)
    for change in ("SELECT", "DELETE FROM t WHERE n = 1", "ALTER TABLE t ALTER note TYPE citext"):
        db.run(change)
        job.run().exits(0).says_not("distinct values")
        job.agrees("one", "SELECT count(DISTINCT who) AS n FROM t")
        job.agrees("two", "SELECT count(DISTINCT who) AS n, count(DISTINCT note) AS notes FROM t")


LOOP = "function(_, r) for _, wanted in ipairs { 'ann@x' } do %s end end"


@pytest.mark.parametrize("edition", ["tidemill", "tidemill.v2"])
def test_the_job_warns_of_each_comparison_of_a_citext_and_its_advice_works(place, edition):
    db = create_database(VISITS)
    job = Follower(place, db, "")
    job.edition = edition
    tests = ['|_, r| -> %s == "ann@x"', '|_, r| -> ({ ["ann@x"] = true })[%s]',
             LOOP % "if %s == wanted then return true end"]
    for who, warnings in (("r.who", len(tests)), ("mill.lower(r.who)", 0)):
        job.save("\n".join(f"""db:table("t"):filter({test % who}):filter(|_, r| -> r.note ~= "b")
            :map_values(|r| -> {{ n = r.n }}):changes():to_files("out{i}")"""
                           for i, test in enumerate(tests)))
        db.run("UPDATE t SET who = who")
        err = job.run().exits(0).err
        check_equal([err.count("Write mill.lower(row.who)"), err.count("byte for byte")],
                    [warnings] * 2, err)
    for i in range(len(tests)):
        job.agrees(f"out{i}", "SELECT n FROM t WHERE who = 'ann@x'")


@pytest.mark.parametrize("step, warns", [
    ('map_keys(|_, r| -> r.who:match("@(.*)")):running():count()', True),
    ('map_keys(|_, r| -> { r.n, r.who .. r.note }):running():count()', True),
    ('updates():map_keys("note"):running():count_distinct("who")', True),
    ('map_keys(|_, r| -> mill.lower(r.who:match("@(.*)"))):running():count()', False),
    ('map_keys(|_, r| -> r.who:lower() .. r.note):running():count()', False),
    ('map_keys(|_, r| -> tostring(r.who) .. #r.who):running():count()', False),
    ('map_keys(|_, r| -> (r.who and r.note or "") .. "x"):running():count()', False),
    (f'map_keys({LOOP % "return r.who"}):running():count()', True),
    (f'map_keys({LOOP % "return r.who:lower() .. r.note"}):running():count()', False),
], ids=range(9))
def test_the_job_warns_where_the_case_of_a_citext_matters(place, step, warns):
    job = V2(place, create_database(VISITS), f'db:table("t"):{step}:to_files("out")')
    err = job.run().exits(0).err
    check_equal('the column "who"' in err, warns, err)


@pytest.mark.parametrize("kind", ["citext", "char(9)"])
def test_a_move_loses_no_row_of_a_target_that_holds_both_forms_equal(place, kind):
    db = create_database(f"""CREATE TABLE t (n serial PRIMARY KEY, who {kind});
        CREATE TABLE counts (key {kind} PRIMARY KEY, n int);
        INSERT INTO t (who) SELECT 'Ann' || n FROM generate_series(1, 40) n""")
    body = f"""db:table("t"):map_keys("who"):running():summarize {{ n = mill.count() }}
        :latest():to_postgres {{ url = "{db.url()}", table = "counts", key = "key" }}"""
    job = Follower(place, db, body)
    for job.edition in ("tidemill", "tidemill.v2", "tidemill"):
        job.save(body)
        job.run().exits(0)
        check_equal(db.one("SELECT count(*) FROM counts"), 40, job.edition)


@pytest.mark.parametrize("steps, warns", [
    ('filter(|_, r| -> r.noet ~= "a"):map_keys("n"):running():count()', True),
    ('join(db:table("t"), { on = "n", as = "u" }):map_values(|r| -> r.u.nots or r.n)', True),
    ('join(db:table("t"), { on = "n", as = "notes" }):map_values(|r| -> r.notes.note)', False),
    ('map_values(|r| -> { notes = r.note }):filter(|_, r| -> r.notes):map_values("notes")', False),
], ids=range(4))
def test_the_job_warns_of_a_misspelt_column_in_a_function(place, steps, warns):
    job = V2(place, create_database(VISITS), f'db:table("t"):{steps}:changes():to_files("out")')
    err = job.run().exits(0).err
    check_equal('which the script reads; did you mean "note"?' in err, warns, err)


@pytest.mark.parametrize("kind", ["text", "char(40)", "citext"])
def test_a_text_in_capitals_joins_its_uuid(place, kind):
    db = create_database(f"CREATE TABLE a (n serial PRIMARY KEY, u {kind});" + """
        CREATE TABLE b (id uuid PRIMARY KEY, n serial);
        INSERT INTO b SELECT md5(i::text)::uuid FROM generate_series(1, 9) i;
        INSERT INTO a (u) SELECT unnest(ARRAY[upper(id::text), '{' || id || '}', md5(n::text)]) FROM b""")
    body = f'db:table("a"):map_keys("u"):join(db:table("b")):{PAIR}:to_files("out")'
    job = Follower(place, db, body)
    job.run().exits(0).says("and uuid, and some that PostgreSQL holds equal")
    job.edition = "tidemill.v2"
    job.save(body)
    job.run().exits(0).says_not("holds equal")
    job.agrees("out", "SELECT a.n AS child, b.n AS parent FROM a JOIN b ON u::text::uuid = id")
