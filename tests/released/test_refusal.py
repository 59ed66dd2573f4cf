"""A format that no release wrote."""
import archives
import oracle
from harness import check, check_equal
from released import HERE


def test_a_format_that_was_never_released_is_refused(place):
    archives.unpack(HERE / "format_2.tar.gz", place.folder)
    place.write("job.lua", 'local job = require("tidemill").job("job")\n'
                           'job:queue_stream{{1}}:to_stdout()\nreturn job\n')
    before = oracle.snapshot(place / ".tidemill/job")
    for _ in range(2):
        place.run("run", "--once", "job.lua").exits(3).says(
            r"development version of tidemill \(format 2\)", "--fresh")
    check(oracle.snapshot(place / ".tidemill/job") == before, "it changed something")
    check_equal(place.run("run", "--once", "--fresh", "job.lua").exits(0).out, b"1\n", "rows")
