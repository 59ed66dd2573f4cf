"""What comes after a window over batches: states when a run ends within a window, and operators
that act on a batch without records, which run only when the window gives its results."""
import pytest

import jobs
import oracle
from harness import check_equal

PAIRS = "lines:map_to_pair(function(s) local k, v = s:match('^(%S+) (%d+)$') return k, tonumber(v) end)"
WINDOW = PAIRS + ":reduce_by_key_and_window(mill.sum, '4s', '4s')"
STATES = {
    "running": ":running():sum()",
    "update": ":update_state_by_key(function(values, s)"
              " for _, v in ipairs(values) do s = (s or 0) + v end return s end)",
    "with_state": ":map_with_state(function(k, v, state) state:update((state:get() or 0) + v)"
                  " return k, state:get() end, {gives = 'pairs'})",
    "list": ":running():list():map_values(function(list) return list[#list] + 100 * #list end)",
    "window": ":reduce_by_key_and_window(mill.sum, '8s', '8s')",
}


@pytest.mark.parametrize("name", list(STATES))
def test_a_window_that_is_not_complete_changes_no_state(place, name):
    """Batches of a second each: the first window ends with the fourth one, the second with the
    eighth."""
    jobs.script(place, f"{WINDOW}{STATES[name]}:to_files('out')")
    came = []
    for i in range(1, 9):
        place.write(f"in/{i}.txt", f"a {i}\n")
        jobs.run_once(place, "job.lua", "--clock", "virtual").exits(0)
        came.append(oracle.part_rows(place / "out")[-1])
    first, second = [1, 3, 6, 10], [5, 11, 18, 26]
    wanted = first + [10 + v for v in second]
    if name == "list":
        wanted = [v + 100 for v in first] + [v + 200 for v in second]
    check_equal(came, [[b"a", v] for v in wanted], "sums")


def test_what_acts_on_each_batch_waits_for_the_window(place):
    for name in ("print()", "save_as_text_files('out/rows')",
                 "for_each_batch(function(rows, time) print('batch', time, rows:count()) end)"):
        place.write("job.lua", f"""
local mill = require "tidemill"
local job = mill.job("job")
job:queue_stream({{ {{ 1 }}, {{ 2 }}, {{}}, {{}}, {{}} }}):window("2s", "2s"):{name}
return job""")
        end = jobs.run_once(place, "job.lua", "--clock", "virtual", "--keep-open", "--fresh")
        end.exits(0)
        times = [t for t in range(1, 6) if f"{t}000" in f"{end.out} {end.err}"]
        if name.startswith("save"):
            times = sorted(int(p.name.split("-")[1]) // 1000 for p in (place / "out").iterdir()
                           if p.name.startswith("rows-"))
        check_equal(times, [2, 4], name)


def test_late_records_of_a_join_are_not_said_to_have_windows(place):
    place.write("in/1.txt", "a 100000\na 200000\n")
    jobs.script(place, """
local timed = lines:event_time(function(s) return s:match("%d+") end)
   :map_to_pair(function(s) return "k", s end)
timed:join(timed, {within = "1s"}):to_files("out")
timed:tumbling("1s"):count():to_files("out2")""")
    jobs.run_once(place).exits(0)
    place.write("in/2.txt", "a 100001\n")
    jobs.run_once(place).exits(0)
    reasons = {letter[b"operator"].split(b" ")[0]: letter[b"reason"]
               for letter in oracle.part_rows(jobs.data_of(place) / "late")}
    check_equal(reasons, {b"join": b"late: the watermark had passed its time",
                          b"tumbling_count": b"late: its windows had ended at the watermark"},
                "reasons")
