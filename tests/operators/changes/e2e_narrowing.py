"""Joins that keep only some fields give the rows of joins that keep all, whatever the next script
reads."""
import json
import random

import pytest

import oracle
from harness import check, check_equal
from past_jobs import Job

TABLES = """local function rows(name) return events:filter(name):key_by(name):latest():named(name) end
local orders, users, cities = rows("order"), rows("user"), rows("city")
"""
RECORDS = [{"order": 1, "by": "ann", "a": 1, "b": 10, "c": 100}, {"order": 2, "by": "ann", "a": 2, "b": 20},
           {"user": "ann", "of": "Oslo", "age": 30}, {"city": "Oslo", "size": 7}]
NOTHING = [{}]
BEFORE = pytest.mark.parametrize("before", ["", ":filter(|_, o| -> o.a > 0)"], ids=["alone", "with a filter"])


def summing(term, before="", more=""):
    """The sum of a term of the order o, after two joins."""
    return TABLES + f"""local pairs = orders{before}:map_keys("by"):join(users):named("first")
   :map_keys(|_, v| -> v.right.of):join(cities):named("second")
local terms = pairs:map_values(function(v) local o = v.left.left return {term} end):named("terms")
terms:running():sum():named("sum"):to_files("out")
{more}"""


def total_after(job, body, records, *words):
    job.save(body)
    job.once(records, *words)
    return oracle.part_rows(job.place / "out")[-1][1]


@pytest.fixture
def job(place):
    made = Job(place, "")
    check_equal(total_after(made, summing("o.a"), RECORDS), 3, "the total")
    return made


@pytest.mark.gate
def test_a_new_field_comes_from_the_table_with_its_last_value(job):
    stored = job.ask("state", "first").exits(0).out
    check(b'"kept_fields":"left {a}, right {of}"' in stored and b'"b"' not in stored, "{}", stored)
    job.once([{**RECORDS[0], "b": 40}])
    check_equal(total_after(job, summing("o.b or 0"), NOTHING), 60, "the total")


@pytest.mark.gate
@BEFORE
def test_a_new_reader_of_versions_gets_whole_pairs_and_no_old_ones(job, before):
    total_after(job, summing("o.a", before, 'pairs:updates():to_files("log")'), [{**RECORDS[1], "b": 5}])
    pair = {"left": {"left": {**RECORDS[1], "b": 5}, "right": RECORDS[2]}, "right": RECORDS[3]}
    versions = "".join(path.read_text() for path in (job.place / "log").glob("part*"))
    check_equal(json.loads(versions), ["Oslo", pair], "the versions")


@pytest.mark.gate
@BEFORE
def test_a_result_stands_if_the_new_function_fails(job, before):
    check_equal(total_after(job, summing("o.c + 0", before), NOTHING), 102, "the total")


FAILING = ":filter(|_, o| -> o.c > 0)"
COPYING = ":map_values(o -> { by = o.by, a = o.a, b = o.b, c = o.c })"
VERSIONS = 'pairs:updates():to_files("log")'


def between(steps, script):
    return script.replace(':named("first")', ':named("first")' + steps)


@pytest.mark.gate
def test_a_row_that_fails_before_the_join_stands_with_the_fields_of_its_table(job):
    for term, total in ("o.a", 3), ("o.b or 1000", 30), ("o.order or 1000", 3):
        check_equal(total_after(job, summing(term, FAILING), NOTHING), total, term)


def test_so_it_does_before_a_join_on_a_field(place):
    job = Job(place, "")
    body = TABLES + """orders%s:join(users, { on = "by", as = "u" }):named("j"):map_keys("by")
       :map_values(o -> o.%s or 1000):running():sum():named("sum"):to_files("out")"""
    check_equal(total_after(job, body % ("", "a"), RECORDS), 3, "the total")
    check_equal(total_after(job, body % (FAILING, "b"), NOTHING), 30, "the total")


def test_a_computed_row_that_fails_stands_unless_it_lacks_a_field_which_is_counted(job):
    check_equal(total_after(job, summing("o.a + o.b", COPYING), NOTHING), 33, "the total")
    check_equal(total_after(job, summing("o.a", COPYING + FAILING), NOTHING), 3, "with fewer fields")
    job.save(summing("o.b or 1000", COPYING + FAILING))
    job.start()
    job.feed(NOTHING)
    stats = job.ask("stats").exits(0).out
    check(b"their old fields were not kept: 1" in stats, "{}", stats)
    check("fail before a join are withdrawn" in job.running.err(), "it has not warned")
    job.stop()
    check_equal(oracle.part_rows(job.place / "out")[-1][1], 10, "with another field")


@pytest.mark.gate
@pytest.mark.parametrize("before", ["", COPYING], ids=["stored", "computed"])
def test_a_result_that_stands_goes_when_an_unread_field_changes(job, before):
    total_after(job, summing("o.a", before), NOTHING)
    body = summing('o.a == 2 and error("no") or 100 * o.a', before)
    check_equal(total_after(job, body, NOTHING), 102, "after the refresh")
    check_equal(total_after(job, body, [RECORDS[1]]), 102, "after the same row")
    check_equal(total_after(job, body, [{**RECORDS[1], "b": 7}]), 100, "after a change")


def test_it_also_goes_if_that_field_changes_in_the_refresh(job):
    body = summing('o.a == 2 and error("no") or 100 * o.a')
    check_equal(total_after(job, body, [{**RECORDS[1], "b": 7}]), 100, "the total")


def test_a_result_stands_while_its_whole_row_is_narrowed(job):
    total_after(job, summing("o.a"), NOTHING, "--option", "optimize=false")
    body = summing('o.a == 2 and error("no") or 100 * o.a', ":filter(|_, o| -> o.a > 0)")
    check_equal(total_after(job, body, NOTHING), 102, "the total")


def orders_in_log(job):
    lines = [line for path in (job.place / "log").glob("part*") for line in path.read_text().splitlines()]
    return sorted(json.loads(line)[1]["left"]["left"]["a"] for line in lines)


@pytest.mark.gate
@pytest.mark.parametrize("before", ["", COPYING], ids=["stored", "computed"])
def test_a_new_reader_of_versions_gets_the_pairs_that_its_reload_changes(job, before):
    total_after(job, summing("o.a", before), NOTHING)
    edit = ":map_values(o -> o.a == 2 and mill.with(o, { b = 0 }) or o)"
    total_after(job, summing("o.a", before + edit, VERSIONS), NOTHING)
    check_equal(orders_in_log(job), [2], "the versions")


@pytest.mark.parametrize("steps, wanted", [(":filter(|_, v| -> v.left.a > 0)", []),
                                           (":map_values(v -> { left = v.left, right = v.right })", [1, 2])])
def test_after_an_edit_of_values_between_joins_it_gets_all_with_a_warning(job, steps, wanted):
    job.save(between(steps, summing("o.a", more=VERSIONS)))
    check_equal("count as changed" in job.once(NOTHING).err, bool(wanted), "whether it warns")
    check_equal(orders_in_log(job), wanted, "the versions")


def test_a_value_that_changes_together_with_the_fields_reaches_the_result(job):
    doubled = ":map_values(o -> { by = o.by, a = 2 * o.a, b = o.b })"
    check_equal(total_after(job, summing("o.a + o.b", doubled), NOTHING), 36, "the total")


def test_whole_rows_may_be_narrowed_later_and_widened_again(job):
    check_equal(total_after(job, summing("o.b"), NOTHING, "--option", "optimize=false"), 30, "whole")
    check(b"kept_fields" not in job.ask("state", "first").exits(0).out, "it keeps some fields")
    check_equal(total_after(job, summing("o.b"), [{**RECORDS[0], "a": 5}]), 30, "mixed")
    check_equal(total_after(job, summing("o.a or 0"), NOTHING), 7, "other fields")


def test_another_field_does_not_read_a_side_table_again(place):
    job = Job(place, "")
    head, before = 'local open = mill.table("open.csv", { key = "id" })\n', ":filter(|_, o| -> open[o.by])"
    place.write("open.csv", "id\nann\n")
    check_equal(total_after(job, head + summing("o.a", before), RECORDS), 3, "the total")
    place.write("open.csv", "id\nbob\n")
    check_equal(total_after(job, head + summing("o.b", before), NOTHING), 30, "the total")


def test_an_export_can_be_imported_for_a_script_that_reads_other_fields(job):
    job.ask("state", "--export", "all.jsonl").exits(0)
    for path in (job.place / "in").iterdir():
        path.unlink()
    other = Job(job.place, summing("o.b or 0").replace('"out"', '"other"'), name="other")
    other.once(NOTHING)
    other.ask("state", "--import", "all.jsonl").exits(0)
    other.once(NOTHING)
    check_equal(oracle.part_rows(job.place / "other")[-1][1], 30, "the total")


@pytest.mark.parametrize("more", ["", 'terms:updates():to_files("log")'], ids=["ledgers", "versions"])
def test_a_retry_feeds_no_narrowed_pair(job, more):
    total_after(job, summing("o.a + 0"), [{**RECORDS[0], "a": "x"}])
    check_equal(total_after(job, summing("o.b or 1000", more=more), NOTHING), 30, "the total")
    job.start()
    end = job.ask("retry")
    job.stop()
    check_equal(oracle.part_rows(job.place / "out")[-1][1], 30, "after the retry")
    if more:
        check_equal(oracle.part_rows(job.place / "log"), [], "the versions")
    else:
        end.exits(0)
        check(b"1 " in end.out, "{}", end.out)


def test_the_tools_of_a_running_job_show_all_fields_or_say_that_they_do_not(job):
    job.start()
    job.feed([{**RECORDS[0], "a": 5}])
    traced = job.ask("trace", json.dumps(RECORDS[0])).exits(0).out
    check(b"later steps read: left {a}, right {of}" in traced and b'["Oslo",3]' in traced, "{}", traced)
    for code in 'state("second")', 'past("second")':
        shown = job.ask("attach", "-q", "-e", code + ":map(|_, v| -> v.left.right.age * 11)").exits(0).out
        check_equal(shown.count(b"330"), 2, code)
    compared = job.ask("diff", job.save(summing("o.b + 0"), "new.lua")).out
    check(b'+ ["Oslo",30]' in compared, "{}", compared)
    job.reload(summing("o.b + 0"))
    job.stop()
    check_equal(oracle.part_rows(job.place / "out")[-1][1], 30, "the total")
    job.check()


JOINS = [
    ('orders:map_keys("by"):full_outer_join(users)', "v.left", "v.right"),
    ('orders:map_values(o -> mill.copy(o)):map_keys("by"):join(users)', "v.left", "v.right"),
    ('orders:left_outer_join(users, { on = "by", as = "u" })', "v", "v.u"),
    ('orders:join(users, { on = "by", as = "a" }):named("j"):join(users, { on = "order", as = "u" })',
     "v.a", "v.u"),
    ('orders:where_not_in(users, "by")', "v", "v"),
]
READS = ["R and 1", "R and R.a", "R and R.b", "R and R.n and R.n.a", "R and R.n and R.n.b", "R",
         'R and mill.pick(R, "a", "n")']
VALUES = ["1", "1.50", "null", "false", '"x\\n"', "[1,{}]", "{}", "12345678901234567890123", '{"a":1}']


def random_members(dice):
    names = dice.sample(["a", "a", "b", "b", "c", "d", "\\u0061"], 4)
    return ",".join(f'"{name}": {dice.choice(VALUES)}' for name in names)


def random_script(dice):
    lines = [TABLES]
    for i, (join, *sides) in enumerate(JOINS):
        x, y = (dice.choice(READS).replace("R", side) for side in sides)
        lines.append(f'{join}:named("j{i}"):map_values(v -> {{ x = {x}, y = {y} }})'
                     f':changes():named("c{i}"):to_files("OUT{i}")')
    return "\n".join(lines)


@pytest.mark.seeds(gate=1, full=4, slow=40)
def test_random_scripts_and_rows_give_what_whole_rows_give(place, seed):
    dice = random.Random(seed)
    jobs = [Job(place, "", name="narrow"), Job(place, "", "optimize = false", "whole")]
    for batch in range(8):
        if batch % 2 == 0:
            script = random_script(dice)
        jobs[0].write([f'{{"{dice.choice(["order", "user"])}":{dice.randrange(30)},"by":{dice.randrange(9)},'
                       f'{random_members(dice)},"n":{{{random_members(dice)}}}}}' for _ in range(25)])
        for job in jobs:
            place.run("run", "--once", job.save(script.replace("OUT", job.name))).exits(0)
    for i, join in enumerate(JOINS):
        narrow, whole = (sorted(line for path in (place / f"{job.name}{i}").glob("part*")
                                for line in path.read_text().splitlines()) for job in jobs)
        check(whole, "no rows")
        check_equal(narrow, whole, join[0])
