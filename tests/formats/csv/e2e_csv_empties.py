"""An empty field of CSV is "", which is true. A script that tests it for nil gets a warning."""
import jobs
from harness import Place, check_equal

DEFAULT = ':map(e -> e.ward or "unknown")'
FULL = "id,ward,note\n" + "1,a,\n" * 3000


def warnings(place: Place, steps: str, options: str = "", before: str = "") -> int:
    source = f'job:file_stream("in", {{ format = "csv", {options} }})'
    jobs.script(place, f"{before}\n{source}{steps}:to_stdout()")
    return jobs.run_once(place, "job.lua", "--fresh").exits(0).err.count('null = ""')


def test_an_empty_field_that_is_tested_warns_once(place: Place) -> None:
    place.write("in/a.csv", FULL)
    check_equal(warnings(place, DEFAULT), 0, "without an empty field")
    place.write("in/b.csv", "Ward,id,note\n" + "a,1,x\n" * 3000 + ",2,x\n,3,x\n")
    count = ':key_by("id"):summarize_by_key { n = mill.count("ward") }'
    for steps in DEFAULT, ':filter("ward")', count:
        check_equal(warnings(place, steps), 1, steps)
    check_equal(warnings(place, ":filter(e -> e.id and e.ward and e.note)"), 2, "two columns")
    check_equal(warnings(place, DEFAULT, 'null = ""'), 0, "with null")
    check_equal(warnings(place, ':filter(e -> e.ward ~= "")' + DEFAULT), 0, "compared")
