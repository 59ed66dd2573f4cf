"""How long a job tells of the rows that a database has refused."""
from harness import check_equal, wait_until
from targets import Sqlite
from watched import Watched
from wrong_clock import Clock

ROWS = 'job:file_stream("in", { format = "json" }):'


def add(place, name, text):
    place.write("new", text).rename(place / "in" / name)


def test_the_count_of_refused_rows_stays_and_their_trouble_ends_after_a_day(place):
    target, clock = Sqlite(place), Clock(place)
    target.sql("CREATE TABLE t (n int CHECK (n < 5))")
    body = ROWS + target.to("")

    def shows(count):
        job.shows("rows_refused", f"{count} rows were refused.*tidemill_refused.*CHECK", None)
        check_equal(job.metric("output_refused_rows_total"), [count], "the metric")
    job = Watched(place, body, env=clock.env)
    add(place, "1", "".join(f'{{"n":{n}}}\n' for n in range(25)))
    shows(20)
    job.write(body + " -- changed")
    job.command("reload").exits(0)
    shows(20)
    job.running.signal(15).wait().exits(0)
    job = Watched(place, body, env=clock.env)
    shows(20)
    check_equal(job.metric("troubles", '"output_refusing"'), [0], "old rows count as recent")
    add(place, "2", '{"n":1}\n{"n":7}\n')
    shows(21)
    clock.set("+25h")
    wait_until(lambda: job.metric("troubles", '"rows_refused"') == [0], "the trouble ends")
    check_equal(job.metric("output_refused_rows_total"), [21], "the metric")
    check_equal([entry["count"] for entry in job.json("errors")], [21], "errors")
