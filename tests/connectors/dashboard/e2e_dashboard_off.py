"""Goal: in v2, a job with charts may run without the dashboard."""
from harness import check_equal


def test_the_job_says_it_once_and_does_not_warn(place):
    place.write("in/1", "a\n")
    place.write("job.lua", """local job = require("tidemill.v2").job("j")
local counts = job:text_file_stream("in"):count_by_value()
counts:to_dashboard("Lines")
counts:to_metrics("lines")
return job
""")
    done = place.run("run", "--once", "job.lua").exits(0).says_not("warning")
    check_equal(done.err.count("the dashboard is off"), 1, "messages")
