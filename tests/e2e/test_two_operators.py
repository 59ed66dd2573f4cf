"""What `state`, `replay` and the prompt show of a job in which two operators have the same keys."""
import json
import re

import pytest

from harness import check, check_equal
from past_jobs import Job

BODY = """local timed = events:event_time("t", {unit = "s", max_delay = "1m", idle = "never"})
timed:key_by("k"):map_with_state(function(_, e, state)
   if state.woke_at then return end
   state:update(e.n)
   state:wake_at(state.time + 3600000)
end, {order = "time"}):named("spend"):to_files("a")
timed:key_by("k"):running():sum("n"):named("total"):to_files("b")"""
T = 1700000000


def records(*times):
    return [{"k": "c", "t": T + t, "n": t} for t in times]


@pytest.mark.gate
def test_state_names_the_operator_that_it_shows(place):
    job = Job(place, BODY)
    job.once(records(1), "--keep-open")
    shown = job.ask("state", "--json").exits(0).says('state of "spend"; name another.*"total"')
    check_equal(json.loads(shown.out)["held"], [{"time": (T + 1) * 1000, "value": records(1)[0]}],
                "a key that has only a held record")
    check(b'"held"' in job.ask("state", "spend", "c").exits(0).out, "the key alone")
    job.ask("state", "spend", "d").exits(1).says("no state of d\n")
    check("another" not in job.ask("state", "total").exits(0).err, "an operator that is named")


@pytest.mark.gate
def test_replay_tells_a_batch_operator_by_operator(place):
    job = Job(place, BODY)
    job.once(records(1, 2, 100), "--keep-open")
    job.once(records(200), "--keep-open")

    def told(*words):
        text = job.ask("replay", "--key", "c", *words, env={"TZ": "UTC"}).exits(0).out.decode()
        return text, re.findall(r'^  \w+ "(\w+)"', text, re.M)

    check_equal(told()[1], ["spend", "total"] * 2, "the headings")
    text, headings = told("--operator", "spend")
    check_equal(headings, ["spend"] * 2, "the headings of one operator")
    check_equal(re.findall(r'^    (record|due) .*"n":(\d+)', text, re.M),
                [("record", "100"), ("record", "1"), ("record", "2"), ("record", "200"),
                 ("due", "100")], "a record is told twice only if it waits for another batch")
    check('"timers":[{"at":"2023-11-14 23:13:22"}]' in text, "it says {}", text)
    events = job.ask("replay", "--key=c", "--operator=running_sum", "--json").exits(0).out
    check_equal({json.loads(line)["operator"].split()[1] for line in events.splitlines()},
                {'"total"'}, "by its kind")
    job.ask("replay", "--key=c", "--operator=nope").exits(1).says('these did: .*"spend".*"total"')


def test_the_steps_are_listed_once(place):
    job = Job(place, BODY).start()
    job.feed(records(1))
    said = job.ask("attach", "-e", 'past("nope")').exits(1).err
    check_equal(said.count("key_by"), 1, said)
    job.stop()
