"""What a database does with rows shows wherever a job is asked."""
import pytest

from harness import check_equal, wait_until
from targets import SQL, Sqlite
from watched import Watched

ROWS = 'job:file_stream("in", { format = "json" }):'


def add(place, name, text):
    place.write("new", text).rename(place / "in" / name)


@pytest.mark.parametrize("kind", SQL)
def test_a_table_that_begins_to_refuse_all_rows_makes_the_job_not_ready(place, kind):
    target = kind(place)
    target.sql("CREATE TABLE t (n int CHECK (n < 5))")
    job = Watched(place, ROWS + target.to(""))
    add(place, "1", "".join(f'{{"n":{n}}}\n' for n in range(5)))
    wait_until(lambda: job.metric("output_sent_rows_total") == [5], "the good rows arrive")
    add(place, "2", "".join(f'{{"n":{n}}}\n' for n in range(5, 205)))
    job.shows("rows_refused", "200 rows were refused, and are kept in tidemill_refused", None)
    job.shows("output_refusing", "rows of the last minute were refused", False)
    job.running.wait_for_text("more than max_error_ratio = 0.05")
    check_equal(job.metric("output_refused_rows_total"), [len(target.refused())], "the metric")


def test_numbers_that_sqlite_rounds_are_a_trouble(place):
    target = Sqlite(place)
    target.sql("CREATE TABLE t (n real)")
    job = Watched(place, ROWS + target.to(""))
    add(place, "1", '{"n":0.12345678901234567890123}\n')
    job.shows("values_doubted", 'the column "n" keeps about 16 digits')
