"""`tidemill test` as other programs read it, and what a test shows of a job that starts again."""
import xml.etree.ElementTree

import pytest

from harness import check_equal

JOB = """
local mill = require "tidemill"
local job = mill.job("job")
job:queue_stream({}):to_stdout()
for _, name in ipairs { "good", "<&\\"'> \\27\\0\\255 \\195\\164", "bad # SKIP" } do
   job:test(name, function(t)
      t:input(name)
      t:advance()
      t:expect { name == "bad # SKIP" and "]]>" or name }
   end)
end
return job
"""


@pytest.mark.quick
def test_a_junit_file_is_xml_whatever_the_names_hold(place):
    place.write("job.lua", JOB)
    end = place.run("test", "--junit", "report.xml", "job.lua").exits(1)
    check_equal(end.err, "", "standard error")
    suites = xml.etree.ElementTree.parse(place / "report.xml").getroot()
    suite, = suites
    check_equal((suite.get("name"), suite.get("tests"), suite.get("failures")),
                ("job.lua", "3", "1"), "the suite")
    check_equal([case.get("name") for case in suite],
                ["good", "<&\"'> \ufffd\ufffd\ufffd \xe4", "bad # SKIP"], "the names")
    failure, = suite[2]
    check_equal(failure.get("message"), "job.lua:9: rows differ (- expected, + actual):", "the message")
    check_equal(failure.text.splitlines()[1:], ['  - "]]>"', '  + "bad # SKIP"'], "the text")


@pytest.mark.gate
def test_tap_numbers_the_tests(place):
    place.write("job.lua", JOB)
    lines = place.run("test", "--tap", "job.lua").exits(1).out.split(b"\n")
    check_equal(lines[:2], [b"TAP version 13", b"ok 1 - job.lua: good"], "the first lines")
    check_equal(lines[3:5], [b"not ok 3 - job.lua: bad \\# SKIP",
                             b"#   job.lua:9: rows differ (- expected, + actual):"], "the failure")
    check_equal(lines[-3:], [b"1..3", b"# 2 passed, 1 failed", b""], "the end")


@pytest.mark.gate
def test_a_filter_that_fits_nothing_is_told(place):
    place.write("job.lua", JOB)
    place.run("test", "--filter", "goo", "job.lua").exits(0)
    place.run("test", "--filter", "fine", "job.lua").exits(2).says(
        "no test name contains fine; there are 3")
    place.run("test", "--junit", "no/where.xml", "job.lua").exits(2).says("--junit no/where.xml")
