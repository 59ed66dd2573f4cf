"""The state of each kind of operator: how it is shown, and that it moves to another job."""
import collections
import json

import pytest

import state_kinds
import stepping
from harness import check, check_equal
from state_kinds import GROUPS, START, Home

IN_EVENT_TIME = [group for group in GROUPS if group != "batches"]


def check_same(came, wanted, what):
    for name in sorted(set(came) | set(wanted)):
        check_equal(came.get(name), wanted.get(name), f"{what}: {name}")


def begin(place, group):
    """@return the job that has run most of the input, and the rest in two pieces"""
    state_kinds.write_script(place, group)
    *pieces, next_piece, last_piece = state_kinds.cut(state_kinds.records(), 5)
    first = Home(place, "a")
    for piece in pieces:
        first.once(piece)
    first.state("--export", "state.jsonl").exits(0)
    names = {name for name, _ in first.shown()}
    check(names >= set(GROUPS[group]) - {"best", "events_again"}, "only {} have state", names)
    return first, [next_piece, last_piece]


def check_later_rows(group, first, second, rest):
    before = {name: len(first.rows(name)) for name in GROUPS[group]}
    for home in first, second:
        home.once(rest[0])
    check_same(second.shown(), first.shown(), "the state a batch later")
    for home in first, second:
        home.once(rest[1], is_last=True)
    for name in GROUPS[group]:
        check(first.rows(name)[before[name]:], "{} has no later rows", name)
        check_equal(second.rows(name), first.rows(name)[before[name]:], f"later rows of {name}")


@pytest.mark.gate("keys")
@pytest.mark.parametrize("group", list(GROUPS))
def test_a_new_data_directory_goes_on_from_an_export(place, group):
    first, rest = begin(place, group)
    second = Home(place, "b", workers=3)
    second.state("--import", "state.jsonl").exits(0)
    check_same(second.shown(), first.shown(), "the state")
    check_later_rows(group, first, second, rest)


@pytest.mark.slow
@pytest.mark.parametrize("group", IN_EVENT_TIME)
def test_a_running_job_goes_on_from_an_export(place, group):
    first, rest = begin(place, group)
    second = Home(place, "b")
    running = stepping.start(place, *second.options, "job.lua")
    running.advance()
    second.state("--import", "state.jsonl").exits(0)
    check_same(second.shown(), first.shown(), "the state")
    first.once(rest[0])
    second.write(rest[0])
    running.drain()
    check_same(second.shown(), first.shown(), "the state a batch later")
    place.run("stop", *second.data).exits(0)
    running.wait().exits(0)


@pytest.mark.slow
@pytest.mark.parametrize("group", IN_EVENT_TIME)
def test_what_is_shown_does_not_depend_on_batches_or_workers(place, group):
    state_kinds.write_script(place, group)
    records = state_kinds.records()[:1150]
    whole, cut = Home(place, "a", workers=1), Home(place, "b", workers=3)
    whole.once(records)
    for piece in state_kinds.cut(records, 4):
        cut.once(piece)
    # An alert of changing rows judges the version that each batch leaves. The number of parts of
    # their fold follows how it has grown.
    by_batches = ("alert", "reduce") if group == "changes" else ("ttl",)
    shown = [{name: state for name, state in home.shown().items() if name[0] not in by_batches}
             for home in (cut, whole)]
    check_same(*shown, "the state")


@pytest.mark.slow
@pytest.mark.parametrize("group", [group for group in GROUPS if group != "changes"])
def test_a_job_whose_keys_are_all_deleted_has_nothing_to_give(place, group):
    first, _ = begin(place, group)
    place.write("delete.jsonl", "".join(f'{{"operator": "{name}", "key": {key}, "delete": true}}\n'
                                        for name, key in first.shown()))
    first.state("--import", "delete.jsonl").exits(0).says("keys deleted")
    check_equal(first.shown(), {}, "the state")
    before = {name: first.rows(name) for name in GROUPS[group] if name != "count"}
    first.once([], is_last=True)
    check_same({name: first.rows(name) for name in before}, before, "rows")


def test_open_windows_are_shown_with_their_values(place):
    state_kinds.write_script(place, "windows")
    records = state_kinds.records()[:700]
    home = Home(place, "a")
    for piece in state_kinds.cut(records, 2):
        home.once(piece)
    watermark = max(r["t"] for r in records) - 20000
    minutes = collections.defaultdict(list)
    for r in sorted((r for r in records if r["k"] == "warm"), key=lambda r: r["t"]):
        minutes[r["t"] - (r["t"] - START) % 60000].append(r)

    def check_panes(name, size, value_of, part=lambda value: value):
        shown = json.loads(home.state("job", name, "warm", "--json").exits(0).out)["value"]
        check_equal([(w["start"], w["end"], part(w["value"])) for w in shown],
                    [(start, start + 60000, value_of(own)) for start, own in minutes.items()
                     if start + size > watermark], name)

    check_panes("count", 60000, len)
    check_panes("reduce", 120000, lambda own: sum(r["n"] for r in own))
    check_panes("list", 120000, lambda own: [r["i"] for r in own])
    check_panes("distinct", 120000,
                lambda own: {"count": len(own), "values": sorted(r["u"] for r in own)})
    check_panes("all", 120000,
                lambda own: (len(own), max(r["big"] for r in own), own[0]["i"], own[-1]["i"]),
                lambda v: (v["us"]["count"], v["most"], v["first"], v["last"]))
