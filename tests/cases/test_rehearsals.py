"""What a passing case cannot show: that wrong cases fail, what they leave behind, and which ways to
the disk they take."""
import re

import pytest

from collectors import TINY_THRESHOLDS
from harness import DEBUG, check, check_equal

pytestmark = pytest.mark.gate

COPY = "lines:to_stdout()\n"
BATCH = "-- batch\na\n"
WARNED = 'values:filter("rare"):to_stdout()\n'
REFUSED = f"lines:key_by(s -> s):running():count():to_stdout()\n{BATCH}-- restart\n{COPY}"
WRONG = {
    f"{COPY}-- file ../../escaped\nx\n": "must stay in the case's folder",
    f"{COPY}{BATCH}-- append a/../../../escaped\nx\n": "must stay in the case's folder",
    f"{COPY}-- file a\n-- file a/b\n": "Not a directory",
    f"{COPY}-- file a = 5\n": "either lines or = and a Lua string",
    f"{COPY}-- restart --fresh\n": "--fresh is not an option of -- restart",
    f"{COPY}-- restart --drop-state\n": "--drop-state needs a name",
    f"{COPY}-- no restarts\n": "unknown section",
    f"{COPY}{BATCH}-- run\n": "it has no batch",
    "job:stdin():to_stdout()\n-- run\n": "reads only local files and queues",
    f"{COPY}{BATCH}-- reload\nvalues:to_stdout()\n{BATCH}": "other sources than the first",
    f"{COPY}{BATCH}-- reload\n": "the last reload needs a -- batch",
    f"{COPY}{BATCH}-- reload\n-- restart\n": "the reload before this needs a -- batch",
    f"{COPY}{BATCH}-- restart\n-- error\n": "it should have failed",
    f"{COPY}{BATCH}-- restart\n-- expect\n": "rows differ",
    f"{COPY}{BATCH}-- restart\n-- expect 2\n": "there is no output 2",
    f"lines:map(s -> s + 1):to_stdout()\n{BATCH}-- restart\n": "dead letters differ",
    f"{COPY}{BATCH}-- says\n": "-- says needs the text",
    f"{COPY}-- file lines/a\na\n-- expect\n": "nothing reads this file",
    f"{COPY}-- file lines/a\n-- run\n-- append lines/a\nb\n-- expect\n": "nothing reads this file",
    f"{COPY}-- state 1\n-- restart\n{BATCH}": "the states are stored by the first -- batch",
    REFUSED: "--drop-state",
    f"{REFUSED}-- error\nexit code 1\n": "no message contains",
    f"{REFUSED}-- error\n{BATCH}": "the job does not run",
    f"{COPY}{BATCH}-- warns\nluck\n": "  - luck",
    f"{COPY}{BATCH}-- says\nluck\n": "no message contains",
    f"{WARNED}-- batch\n{{a = 1}}\n-- warns\n": "warnings differ",
    f"{WARNED}-- warns\n-- batch\n{{a = 1}}\n": "warnings differ",
}


def test_wrong_cases_fail_and_leave_nothing_behind(place):
    place.write("a.case", "".join(f"== wrong\n{text}" for text in WRONG))
    place.write("b.case", f"== found in the working folder\n{COPY}")
    out = place.run("test", "a.case", "b.case").exits(1).out.decode()
    check(out.endswith(f"# 1 passed, {len(WRONG)} failed\n"), "it prints {}", out)
    for (text, wanted), said in zip(WRONG.items(), out.split("not ok: ")[1:]):
        check(wanted in said, "{}gives {}", text, said)
    check_equal(sorted(path.name for path in place.folder.iterdir()), [".run", "a.case", "b.case"], "files")


@pytest.mark.parametrize("options", [[], ["--restarts"]], ids=["plain", "restarts"])
def test_rows_that_are_never_compared_get_a_warning(place, options):
    place.write("a.case", f'== a\n{COPY}{BATCH}--expect\n"b"\n== b\nerror("x")\n-- expect\n1\n-- error\nx\n')
    result = place.run("test", *options, "a.case").exits(0)
    result.says("a.case:5: .* write -- expect", "a.case:9: .* not compared")


@pytest.mark.parametrize("between", ["", "-- restart\n"], ids=["plain", "restart"])
def test_rows_after_the_last_expect_get_a_warning(place, between):
    checked = '-- batch\na\n-- expect\n"a"\n'
    place.write("a.case", f"== a\n{COPY}{checked}{between}{checked}")
    place.run("test", "a.case").exits(0).says_not("not compared")
    place.write("a.case", f"== a\n{COPY}{checked}{between}-- batch\nb\n")
    place.run("test", "a.case").exits(0).says("a.case:5: .*later rows .* not compared")


@pytest.mark.parametrize("between", ["", "-- restart\n"], ids=["plain", "restart"])
def test_rows_that_are_never_compared_fail_in_v2(place, between):
    case = f'-- edition 2\n== a\n{COPY}{COPY}-- batch\na\n{between}-- expect\n"a"\n'
    for rest, code in [("", 1), ('-- expect 2\n"a"\n', 0), ('-- expect 2\n"a"\n-- batch\nb\n', 1)]:
        place.write("a.case", case + rest)
        out = place.run("test", "a.case").exits(code).out
        check_equal(b"not compared" in out, code == 1, "the message")


def test_restarts_lose_variables_unless_the_case_is_exempt(place):
    case = f"local n = 0\nlines:map(function() n = n + 1 return n end):to_stdout()\n{BATCH * 2}-- expect\n"
    place.write("a.case", f"== restarted\n{case}1\n1\n== exempt\n{case}1\n2\n-- no restarts: it counts\n")
    place.run("test", "--restarts", "a.case").exits(0)


def store_at(place, failpoint, operator, keys, thresholds):
    """Kills a case at a failpoint. @return the files of its store; none if it has not come there"""
    place.write("a.case", '== it\nvalues:event_time(i -> 1000, { unit = "s" }):key_by(i -> i)'
                f":{operator}:count():to_stdout()\n-- batch for i = 1, {keys}\ni\n-- batch\n")
    folder = place.new_path("tmp")
    folder.mkdir()
    place.run("test", "--restarts", "a.case", program=DEBUG, may_die=True,
              env={**thresholds, "TMPDIR": str(folder), "TIDEMILL_FAILPOINT": f"{failpoint}:kill@1"})
    return list(folder.glob("*/data/store/*"))


def has_slice(path):
    """The key of a shard's first block ends like this (state/expiring/expiring_format.h)."""
    return re.search(rb"[^\xff]\xff\x00{7}\x01", path.read_bytes())


WAYS = {
    "recent": ("commit_after_write", "running()", 3, lambda path: path.name.startswith("changes-")),
    "bulk": ("bulk_after_ingest", "running()", 8, lambda path: path.suffix == ".sst"),
    "redo": ("redo_before_apply", "running()", 40, lambda path: True),
    "slices": ("commit_after_write", 'session("1h")', 1, has_slice),
}


@pytest.mark.parametrize("way", WAYS)
def test_tiny_thresholds_send_a_few_keys_along_each_way_to_the_disk(place, way):
    *how, shows_it = WAYS[way]
    check(any(map(shows_it, store_at(place, *how, TINY_THRESHOLDS))), "the way is not taken")
    check(not any(map(shows_it, store_at(place, *how, {}))), "it is taken without the thresholds too")
