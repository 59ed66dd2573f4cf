"""The law of event time for alerts whose `hold`, `since` and `silent_after` are functions. They are not
among law_jobs.USERS, whose jobs also run on released programs."""
import math
import random

import pytest

import alert_model
import law_jobs
import random_jobs
import test_law

LONGEST = 20


def a_function(r, answers):
    """@param answers: pairs of a Lua expression and its meaning. A value chooses one, or fails"""
    answers, fails = r.choices(answers, k=r.randint(1, 5)), r.choice([1, 1, 1, 13])
    texts = ", ".join(lua for lua, _ in answers)
    return random_jobs.Choice(
        f"({{ {texts} }})[floor(x) % {fails} == 7 and error('bad') or floor(x) % {len(answers)} + 1]",
        lambda x, v: random_jobs.dead() if math.floor(x) % fails == 7
        else answers[math.floor(x) % len(answers)][1])


def a_duration(r, lengths):
    if r.random() < 0.25:
        ms = r.choice(lengths)
        return random_jobs.Choice(f'"{ms}ms"', None), ms
    f = a_function(r, [*((f'"{ms}ms"', ms) for ms in lengths), ('"forever"', math.inf)])
    return f, f


def alert(s, r):
    s = law_jobs.in_known_order(s, r)
    given = {}  # for each option: its Lua, and what the model takes
    if r.random() < 0.85:
        for name in ("when", "clear")[:r.choice([1, 1, 2])]:
            given[name] = (law_jobs.a_condition(r),) * 2
        if r.random() < 0.8:
            given["hold"] = a_duration(r, [0, 1, 2, 4, 10])
        if r.random() < 0.6:
            times = [s.job.base + r.randint(0, 90) for _ in range(5)]
            given["since"] = (a_function(r, [*((str(ms), ms) for ms in times), ("mill.null", None)]),) * 2
    if "when" not in given or r.random() < 0.5:
        given["silent_after"] = a_duration(r, [1, 2, 4, 10, LONGEST])
    options = [f"{name} = {s.function(f.lua, True) if f.python else f.lua}" for name, (f, _) in given.items()]
    repeat, forget = r.choice([None, None, 2, 5]), r.choice([None, None, LONGEST + 1])
    options.append(f'forget_after = "{forget}ms"' if forget else 'forget_after = "forever"')
    options += [f'repeat_every = "{repeat}ms"'] if repeat else []
    rules = {**dict.fromkeys(("when", "clear", "hold", "silent_after")), "repeat_every": repeat,
             "forget_after": forget, **{name: rule for name, (_, rule) in given.items()}}
    return s.then(f"alert {{ {', '.join(options)} }}", lambda *i: alert_model.Alert(*i, **rules),
                  kind="records", number=False, order="none", **law_jobs.SHUFFLED)


@pytest.mark.seeds(quick=1, gate=4, full=40, slow=300)
def test_durations_from_data_follow_the_law_of_event_time(seed):
    r, job = random.Random(seed), None
    keeper = r.choice([law_jobs.keyed, law_jobs.keyed, r.choice(law_jobs.KEEPERS)])
    while not job:
        job = law_jobs.with_pairs(r, keeper, [alert] * 4)
    other = (test_law.OneBatch, test_law.Live, test_law.SeveralRuns)[seed % 3]
    if failure := test_law.check(seed, job, [test_law.SmallBatches, other]):
        pytest.fail(failure, pytrace=False)
