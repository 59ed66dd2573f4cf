"""`tidemill retry`, and what `errors` shows of the letters that wait."""
import csv
import gzip
import json

import pytest

import control
import jobs
import retrying
from harness import DEBUG, RELEASE, check, check_equal, wait_until
from past_jobs import Job
from retrying import PLACES, rows, waiting

LAX = 'batch = "20ms", max_error_ratio = 1'


def once(place, *words):
    return place.run("run", "--once", *words, "job.lua").exits(0)


def retry(place, *words, **more):
    return json.loads(place.run("retry", "job", "--json", *words, **more).exits(0).out)


def outcome(answer, *names):
    return tuple(answer[name] for name in names)


def is_repeatable(place):
    place.run("history", "job", "--check").exits(0)


def test_each_letter_goes_to_its_operator_once(place):
    retrying.save(place, PLACES)
    events = retrying.write(place, "1", range(1, 41))
    once(place)
    letters = waiting(place)
    check_equal({x["reason"].split()[-1] for x in letters}, set(PLACES), "the bugs that were met")
    check_equal(outcome(retry(place), "fed", "failed", "left"), (len(letters), len(letters), 0),
                "a retry without a fix")
    retrying.save(place, padding="\n\n")
    check_equal(outcome(retry(place, "--check"), "fed", "failed"), (len(letters), 0), "the check")
    check_equal(len(waiting(place)), len(letters), "letters after the check")
    check_equal(outcome(retry(place), "fed", "failed"), (len(letters), 0), "the retry")
    check_equal(retry(place)["fed"], 0, "another retry")
    retrying.check_as_without_bugs(place, events)
    is_repeatable(place)
    check(f"{len(letters)} dead letters were retried" in place.run("history", "job").out.decode(), "history")


@pytest.mark.parametrize("order", (PLACES, PLACES[::-1]))
def test_a_running_job_is_fixed_bug_by_bug(place, order):
    retrying.save(place, order)
    events = retrying.write(place, "1", range(1, 201))
    running = place.start("run", "job.lua", program=DEBUG,
                          env={"TIDEMILL_TEST_RETRY_BYTES": "9000"})
    control.wait_for_job(jobs.data_of(place))
    wait_until(lambda: waiting(place), "the first letters")
    fed = 0
    for i in range(len(order)):
        retrying.save(place, order[i + 1:], padding="\n" * i)
        place.run("reload", "job").exits(0)
        checked = retry(place, "--check")
        answer = retry(place)
        check_equal(outcome(checked, "fed", "failed"), outcome(answer, "fed", "failed"), "check")
        check_equal(len(waiting(place)), answer["failed"], "what waits again")
        fed += answer["fed"]
    events += retrying.write(place, "2", range(201, 211))
    wait_until(lambda: len(rows(place, "copy")) == len(events), "new input after the retries")
    check_equal(json.loads(place.run("stats", "job", "--json").out)["retried_letters"], fed, "stats")
    place.run("stop", "job").exits(0)
    running.wait().exits(0)
    retrying.check_as_without_bugs(place, events)
    is_repeatable(place)


@pytest.mark.parametrize("since", (1, 2, 3))
def test_a_repair_does_not_process_a_retried_record_twice(place, since):
    """Batch 1 and 2 reject records, and batch 3 retries them."""
    retrying.save(place, PLACES)
    events = retrying.write(place, "1", range(1, 21))
    once(place)
    events += retrying.write(place, "2", range(21, 41))
    once(place)
    retrying.save(place)
    retry(place)
    retrying.save(place, padding="-- another text")
    place.run("reload", "job", "--since", f"batch:{since}", "--yes").exits(0)
    retrying.check_as_without_bugs(place, events)
    is_repeatable(place)


@pytest.mark.quick
def test_a_fork_retries_what_it_has_rejected_itself(place):
    job = Job(place, 'local names = mill.table("names.csv", {format = "csv", key = "id"})\n'
                     'events:map(function(e) return names[e.id].name end):to_files("out")', LAX)
    place.write("names.csv", "id,name\na,Ann\n")
    job.once([{"id": "a"}, {"id": "b"}, {"id": "b"}, {"id": "c"}])
    place.write("names.csv", "id,name\na,Ann\nb,Bob\n")
    check_equal(outcome(retry(place), "fed", "failed"), (3, 1), "the retry")
    place.write("job.lua", (place / "job.lua").read_text() + "-- another text\n")
    job.ask("diff", "job.lua", "--since", "batch:1").exits(0)
    job.ask("reload", "--since", "batch:1", "--yes").exits(0)
    check_equal(sorted(rows(place, "out")), ["Ann", "Bob", "Bob"], "the rows")
    check_equal([x["record"] for x in waiting(place)], ['{"id": "c"}'], "what waits")


INVALID = '{"k":"a","x":tru}\n{"k":"b","x":{"y":tru}}\n'


@pytest.mark.gate
@pytest.mark.parametrize("step", ("", ":map(function(e) return {k = e.k, whole = e} end)"))
def test_a_letter_is_json_although_an_unread_field_is_not(place, step):
    body = ('job:file_stream("in", {format = "json"})' + step + ':key_by("k")'
            ':map_with_state(function(k) assert(not BUG) return k end):to_files("out")')
    place.write("in/1.json", INVALID + '{"k":"deep","x":%s}\n' % ("[" * 62 + "]" * 62))
    jobs.script(place, "local BUG = true\n" + body, LAX)
    once(place)
    check_equal(outcome(retry(place), "fed", "failed"), (3, 3), "a retry without a fix")
    check_equal(sorted(x["key"] for x in waiting(place)), ["a", "b", "deep"], "the letters")
    jobs.script(place, "local BUG = false\n" + body, LAX)
    check_equal(outcome(retry(place), "fed", "failed"), (3, 0), "the retry")
    check_equal(sorted(rows(place, "out")), ["a", "b", "deep"], "the rows")


@pytest.mark.gate
@pytest.mark.parametrize("step", ("", ':key_by("k")'))
def test_a_row_that_is_not_json_waits_until_it_is_corrected(place, step):
    place.write("in/1.json", INVALID)
    jobs.script(place, 'job:file_stream("in", {format = "json"})%s:to_files("out", {format = "csv"})' % step,
                LAX)
    once(place)
    check_equal(outcome(retry(place, program=DEBUG), "fed", "failed"), (2, 2), "a retry without a fix")
    check_equal([x["operator"] for x in waiting(place)], ["to_files at job.lua:4"] * 2, "the letters")
    for path in (jobs.data_of(place) / "dead_letters").glob("part-*"):
        path.write_text(path.read_text().replace(":tru}", ":true}"))
    check_equal(outcome(retry(place), "fed", "failed"), (2, 0), "the retry")
    (part,) = (place / "out").glob("part-*")
    check_equal(sorted((x["k"], x["x"]) for x in csv.DictReader(part.read_text().splitlines())),
                [("a", "true"), ("b", '{"y":true}')], "the rows")


BAD = 'function(x) if BUG and tostring(FIELD):find("b") then error("a bug") end return FIELD end'
SHAPES = {
    "csv": ('job:file_stream("in", {format = "csv"}):map(F)', "x.v", b"k,v\n1,a\n2,b\n3,bb\n"),
    "csv in lines": ('job:file_stream("in", {format = "csv", multiline = true}):map(F)',
                     "x.v:gsub('%s', '') .. ''", b'k,v\n1,a\n2,b\n3,"b\nb"\n'),
    "packed": ('job:file_stream("in", {format = "csv"}):map(F)', "x.v",
               gzip.compress(b"k,v\n1,a\n2,b\n3,bb\n")),
    "json array": ('job:file_stream("in", {format = "json"}):map(F)', "x.v",
                   b'[{"v":"a"},\n{\n"v":"b"\n},{"v":"bb"}]\n'),
    "msgpack": ('job:file_stream("in", {format = "msgpack"}):map(F)', "x.v",
                b"\x81\xa1v\xa1a\x81\xa1v\xa1b\x81\xa1v\xa2bb"),
    "words": ('job:text_file_stream("in"):flat_map(mill.words):map(F)', "x", b"b a bb\n"),
    "bytes": ('job:text_file_stream("in"):map(F)', "x:match('%a+')", b"a\n\xffb\nbb\n"),
    "joined": ('job:text_file_stream("in", {record_begins = "^>"}):map(F)',
               "x:gsub('%A', '') .. ''", b">a\n>b\n>b\n b\n"),
    "values": ('job:queue_stream{{{v = "a"}, {v = "b"}, {v = "bb"}}}:map(F)', "x.v", b""),
    "union": ('local _ = (function(s) return s:filter(function(x) return #x == 1 end):union(s:map('
              'function(x) return x .. x end):filter(function(x) return x == "bb" end)) end)'
              '(job:text_file_stream("in")):map(F)', "x", b"a\nb\n"),
    "after a count": ('job:text_file_stream("in"):count_by_value():map(function(k) return k end)'
                      ':map(F)', "x", b"a\nb\nbb\nb\n"),
    "after a reduce": ('job:text_file_stream("in"):map_to_pair(function(x) return x:sub(1, 1), '
                       'x:sub(2) end):reduce_by_key(function(a, b) return a .. b end):values()'
                       ':map(F)', "x", b"1a\n2b\n3b\n3b\n"),
    "after a window": ('job:file_stream("in", {format = "json"}):event_time("t", {unit = "s"})'
                       ':map_to_pair(function(e) return e.v, 1 end):tumbling("1m")'
                       ':count():map(function(k, _, w) '
                       'return w.end_ms - w.start_ms == 60000 and k end):map(F)', "x",
                       b'{"t":1700000000,"v":"a"}\n{"t":1700000001,"v":"b"}\n'
                       b'{"t":1700000002,"v":"bb"}\n'),
    "update": ('job:text_file_stream("in"):map_to_pair(function(x) return x, x end)'
               ':update_state_by_key(function(list, old) return old or (F)(list[1]) end, '
               '{emit = "changed"}):values()', "x", b"a\nb\nbb\n"),
}


@pytest.mark.gate("words")
@pytest.mark.parametrize("shape", tuple(SHAPES))
def test_a_letter_has_all_that_its_operator_got(place, shape):
    chain, field, data = SHAPES[shape]
    (place / "in").mkdir()
    (place / "in" / ("1.gz" if shape == "packed" else "1")).write_bytes(data)

    def save(bug):
        function = BAD.replace("BUG", bug).replace("FIELD", field)
        jobs.script(place, chain.replace("(F)", f"({function})") + ':to_files("out")', LAX)

    save("true")
    once(place)
    check_equal(rows(place, "out"), ["a"], "the rows before")
    for path in (place / "in").iterdir():
        path.unlink()
    check_equal(outcome(retry(place), "fed", "failed"), (2, 2), "a retry without a fix")
    save("false")
    check_equal(outcome(retry(place), "fed", "failed"), (2, 0), "the retry")
    check_equal(sorted(rows(place, "out")), ["a", "b", "bb"], "the rows")


@pytest.mark.gate
def test_a_record_that_could_not_be_read_reaches_all_branches(place):
    body = ('local s = job:file_stream("in", {format = "csv", types = {v = "%s"}})\n'
            's:map(function(r) return r.v end):to_files("out")\n'
            's:map(function(r) return r.k end):to_files("keys")')
    place.write("in/1.csv", "k,v\na,1\nb,many\n")
    jobs.script(place, body % "number", LAX)
    once(place)
    jobs.script(place, body % "string", LAX)
    check_equal(outcome(retry(place), "failed", "left"), (0, 0), "the retry")
    check_equal((rows(place, "out"), rows(place, "keys")), ([1, "many"], ["a", "b"]), "the rows")


@pytest.mark.gate
def test_an_operator_is_found_when_others_are_put_before_it(place):
    job = Job(place, 'events:map(function(e) return e.n + 1 end):to_files("out")', LAX)
    job.once([{"n": 1}, {"m": 5}])
    job.save('events:map(function(e) return "new" end):to_files("new")\n'
             'events:map(function(e) return e.n and e or {n = e.m} end)\n'
             '   :map(function(e) return e.n + 1 end):to_files("out")')
    retry(place)
    check_equal((rows(place, "out"), rows(place, "new")), ([2, 6], []), "the rows")


@pytest.mark.quick
def test_a_failure_on_the_way_keeps_the_letter_at_its_operator(place):
    body = ('local s = events:map(function(e) %s return e.n end)\ns:to_files("copy")\n'
            's:filter(function(n) %s return true end):to_files("out")')
    job = Job(place, body % ("", "error('first')"), LAX)
    job.once([{"n": 1}])
    job.save(body % ("error('second')", ""), options=LAX + ', on_error = "fail"')
    check_equal(retry(place)["failed"], 1, "failures")
    check_equal([(x["operator"][:6], x["reason"][-6:]) for x in waiting(place)],
                [("filter", "second")], "the letter")
    job.save(body % ("", ""))
    retry(place)
    check_equal((rows(place, "copy"), rows(place, "out")), ([1], [1]), "the rows")


@pytest.mark.gate
def test_what_cannot_be_fed_is_left_with_the_reason(place):
    job = Job(place, 'events:filter(function(e) return e.n > 0 end):to_files("gone")\n'
                     'events:map(function(e) return e.n + 1 end):to_files("out")', LAX)
    job.once([{"m": 1}, "x" * (17 << 20)])
    before = waiting(place)
    place.write(".tidemill/job/dead_letters/part-0.json.gz", "")
    job.save('events:map(function(e) return e.m end):to_files("out")')
    said = job.ask("retry").exits(0).out.decode()
    for text in ("1 dead letter was retried", "1 left: the script does not have",
                 "1 left: they have only a part", "unpack them"):
        check(text in said, "%r is not in %r", text, said)
    check_equal(waiting(place), [x for x in before if not x["operator"].startswith("map")], "left")
    check_equal(outcome(retry(place), "fed", "gone", "cut"), (0, 1, 1), "another retry")


@pytest.mark.gate
def test_a_result_that_a_function_may_have_changed_is_left(place):
    body = ('events:key_by("k"):map_with_state(function(_, e) return {n = e.n} end)\n'
            '   :map(function(r) r.n = r.n * 100 %s return r end):to_files("out")')
    job = Job(place, body % "error('a bug')", LAX)
    job.once([{"k": "a", "n": 1}])
    job.save(body % "")
    check_equal(outcome(retry(place), "fed", "incomplete"), (0, 1), "the retry")


@pytest.mark.gate
def test_a_letter_whose_window_has_closed_is_late(place):
    body = ('events:map(function(e) %s return e end):event_time("t", {unit = "s"}):key_by("k")\n'
            '   :tumbling("1m"):count():values():to_files("out")')
    job = Job(place, body % "assert(not e.bad)", LAX)
    times = ((0, False), (1, True), (70, False), (71, True), (200, True))
    job.once([{"t": 1700000040 + t, "k": "a", "bad": bad} for t, bad in times], "--keep-open")
    job.save(body % "")
    check("1 would come too late" in job.ask("retry", "--check").exits(0).out.decode(), "the check")
    said = job.ask("retry").exits(0).out.decode()
    check("1 came too late" in said and "reload job --since" in said, "it says %r", said)
    check_equal(rows(place, "out"), [1], "a retry closes no window")
    once(place)
    check_equal(rows(place, "out"), [1, 2, 1], "the windows")


@pytest.mark.quick
def test_letters_of_an_earlier_release_are_found_by_their_labels(place):
    body = ('job:file_stream("in", {format = "csv"}):map_to_pair(function(r)\n'
            '   assert(%s or r.v ~= "b") return r.k, {v = r.v} end)\n'
            ':map_with_state(function(_, r) assert(%s or r.v ~= "c") return r.v end):to_files("out")')
    place.write("in/1.csv", "k,v\nx,a\ny,b\nz,c\n")
    jobs.script(place, body % ("false", "false"), LAX)
    once(place)
    for path in (jobs.data_of(place) / "dead_letters").glob("part-*"):
        old = [{k: v for k, v in json.loads(line).items() if k != "retry"}
               for line in path.read_text().splitlines()]
        path.write_text("".join(json.dumps(x) + "\n" for x in old))
    jobs.script(place, "\n\n" + body % ("true", "true"), LAX)
    check_equal(outcome(retry(place), "fed", "failed"), (2, 0), "the retry")
    check_equal(sorted(rows(place, "out")), ["a", "b", "c"], "the rows")


def test_errors_shows_what_waits_after_a_reload_and_a_stop(place):
    body = 'events:map(function(e) return e.n + 1 end):to_files("out")'
    job = Job(place, body, LAX).start()
    job.feed([{"n": 1}, {}, {}])
    wait_until(lambda: len(waiting(place)) == 2, "the letters")
    job.reload(body + "\n-- another text")
    for end in (job.stop, lambda: None):
        said = job.ask("errors").exits(0).out.decode()
        check("2 wait in" in said and "map at job.lua:4: 2: " in said, "it says %r", said)
        entry = json.loads(job.ask("errors", "--json").exits(0).out)[0]
        check_equal((entry["kind"], entry["letters"][0]["count"]), ("dead_letters_kept", 2), "JSON")
        end()


FAILS, WORKS = "events:map(function(e) return e.n + 1 end)", "events:map(function(e) return e.m end)"
OTHERS = {  # the script that rejects a record, the next one, why its letter is left, all rows
    "its branch has gone": (f'{FAILS}:to_files("a")\n{WORKS}:to_files("b")',
                            f'{WORKS}:to_files("b")', "gone", {"b": [5]}),
    "its branch of a union has gone": (f'{FAILS}:union({WORKS}):to_files("b")',
                                       f'{WORKS}:to_files("b")', "changed", {"b": [5]}),
    "two may be its own": (f'{FAILS}:to_files("a")',
                           f'{WORKS}:to_files("b")\n{WORKS}:to_files("c")', "changed",
                           {"b": [], "c": []}),
    "it has another output": (f'{FAILS}:to_files("a")\n{WORKS}:to_files("b")',
                              f'{WORKS}:to_files("c")\n{WORKS}:to_files("b")', None,
                              {"b": [5], "c": [5]}),
}


@pytest.mark.quick("its_branch_has_gone")
@pytest.mark.gate("two_may_be_its_own")
@pytest.mark.parametrize("change", tuple(OTHERS))
def test_a_letter_does_not_go_to_another_operator_in_its_place(place, change):
    before, after, why, outputs = OTHERS[change]
    job = Job(place, before, LAX)
    job.once([{"m": 5}])
    job.save(after)
    answer = retry(place)
    check_equal({name: rows(place, name) for name in outputs}, outputs, "the rows")
    check_equal(answer[why or "fed"], 1, f"letters that are {why or 'fed'}")


@pytest.mark.gate
def test_a_stopped_job_is_retried_in_its_own_folder(place):
    job = Job(place, f'{FAILS}:to_files("out")', LAX)
    job.once([{"n": 1}, {"m": 5}])
    job.save(f'{WORKS}:to_files("out")')
    (place / "elsewhere").mkdir()
    place.run("-C", "elsewhere", RELEASE, "retry", "--data", "../.tidemill/job",
              program="env").exits(0)
    check_equal((rows(place, "out"), list((place / "elsewhere").iterdir())), ([2, 5], []), "rows")


@pytest.mark.gate
def test_a_letter_does_not_repeat_a_very_long_header(place):
    place.write("in/1.csv", "a" * 100000 + ",b\n" + "1,2\n" * 20)
    jobs.script(place, 'job:file_stream("in", {format = "csv"}):map(function() error("no") end)'
                       ':to_files("out")', LAX + ', dead_letters_max = "1MiB"')
    once(place)
    check_equal(outcome(retry(place), "fed", "cut"), (0, 20), "the retry")
