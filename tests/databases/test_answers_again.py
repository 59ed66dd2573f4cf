"""A fork has the rows of a query and the answers of a lookup as they were, without the database."""
import pytest

from harness import check
from read_again import Job
from targets import SQL


def read_while_it_changes(place, target, job):
    target.sql("CREATE TABLE t AS SELECT 'a' AS id, 'first' AS name")
    for name in ("second", "third"):
        place.write(f"in/{name}", "a\n")
        job.once()
        target.sql(f"UPDATE t SET name = '{name}'")


@pytest.mark.parametrize("kind", SQL)
def test_a_fork_has_each_result_of_a_query(place, kind):
    target = kind(place)

    def table(query):
        return f"local t = mill.table({target.place()}, {{query = [[{query}]]}})"
    job = Job(place, 'text_file_stream("in")', "t[r].name", table("SELECT * FROM t"))
    read_while_it_changes(place, target, job)
    said = job.gives(["third"] * 2, job.write("new.lua", before=table("SELECT id, name FROM t")))
    check("not recorded, so they are read now" in said, "it says:\n{}", said)
    target.sql("DROP TABLE t")
    job.repeats(["first", "second"])


@pytest.mark.parametrize("kind", SQL)
def test_a_fork_has_the_answers_that_a_database_gave(place, kind):
    target = kind(place)
    job = Job(place, 'text_file_stream("in"):lookup(function(line) return line end, '
              f'{{{target.address()}, query = "SELECT name FROM t WHERE id = $1", ttl = "1ms"}})',
              "r.answer.name")
    read_while_it_changes(place, target, job)
    target.sql("DROP TABLE t")
    job.repeats(["first", "second"])
