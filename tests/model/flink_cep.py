"""Patterns in Flink's CEP library (bench/peers/flink_cep), and the cases in which Flink departs from
its own rules. engine/operators/match/matcher.h lists these."""
import collections
import math
import pathlib
import re
import sys
import tempfile

import patterns
import running
from match_model import END, Search

# The package bench/harness has the name of the tests' module, which `running` has loaded by now.
sys.path.insert(0, str(pathlib.Path(running.__file__).parents[2] / "bench"))
del sys.modules["harness"]

from harness import engines, programs  # noqa: E402

Failure = programs.Failure
# `choice` is as in match_model.py, but with the ids of records.
Found = collections.namedtuple("Found", "choice time timed_out")

TIE = "several matches with one first record are complete"
NEVER_AND_LAST = "a record fits a never step and completes the match"
NO_RECORD_AFTER = "no record follows a range before a last never step"
WRONG_NEVER = "a way that waits for an optional record asks the wrong never step"


def step_line(step, is_first):
    contiguity = "begin" if is_first else ("notNext" if step.next else "notFollowedBy") if step.never else \
        "next" if step.next else "followedBy"
    calls = ["once"]
    if step.times:
        least, most = step.times
        calls = [f"timesOrMore:{least}" if most == math.inf else f"times:{least}:{most}",
                 *["consecutive"] * step.next]
    kinds, relation, other = step.fits
    return (f"step {step.name} {contiguity} {','.join(calls + ['optional'] * step.optional)} "
            f"{kinds} {relation} {other.name if other else '-'}")


def lines_of(number, pattern, rows):
    within = 0 if pattern.within == math.inf else pattern.within
    return [f"pattern {number} {within} {'noSkip' if pattern.overlap else 'skipPastLastEvent'}",
            *(step_line(step, i == 0) for i, step in enumerate(pattern.steps)),
            *(f"event {row.value['id']} {row.key} {row.time} {patterns.kind(row.value)} "
              f"{patterns.level(row.value)}" for row in rows)]


def parse(output):
    found = collections.defaultdict(list)
    for line in re.findall(r"^\d+ (?:match|timeout) .*", output, re.MULTILINE):  # a JVM may print more
        number, what, _, time, *steps = line.split()
        choice = sorted((patterns.NAMES.index(name), int(one))
                        for name, ids in (step.split("=") for step in steps) for one in ids.split(","))
        found[int(number)].append(Found(tuple(choice), int(time), what == "timeout"))
    return found


def run(cases):
    """@param cases [(pattern, rows in order of time)]
    @return for each, what Flink found"""
    with tempfile.TemporaryDirectory(prefix="tidemill-flink-") as name:
        path = pathlib.Path(name, "patterns")
        path.write_text("".join(f"{line}\n" for i, case in enumerate(cases) for line in lines_of(i, *case)),
                        "ascii")
        java, *arguments = engines.java("flink_cep", "1g", path.parent, ["Patterns", path])
        found = parse(programs.call([java, "-XX:TieredStopAtLevel=1", *arguments]))
    return [found[i] for i in range(len(cases))]


def as_rows(pattern, found):
    """Flink reports a time-out for each way that waits. @return the complete matches, and the time-outs
    that `partial` stands for: the furthest of each first record that began no complete match"""
    matches = [one for one in found if not one.timed_out]

    def is_covered(one):
        """Within a millisecond, Flink reports time-outs before it skips past a match. The ids of a key
        follow each other, so a range of them has no record of another key."""
        first = one.choice[0][1]
        return any(first == match.choice[0][1] or not pattern.overlap and match.time == one.time
                   and match.choice[0][1] < first <= match.choice[-1][1] for match in matches)

    by_first = collections.defaultdict(dict)
    for one in found:
        if one.timed_out and pattern.partial and not is_covered(one):
            by_first[one.choice[0][1]][one.choice] = one
    return matches + [its[Search(pattern, []).furthest(its)] for its in by_first.values()]


def by_ids(search, choice):
    return tuple((number, search.rows[at].value["id"]) for number, at in choice)


def as_found(search, given):
    """Flink's time for the end of a match's time is a millisecond later."""
    time, is_deadline, _ = given.moment
    return Found(by_ids(search, given.choice), time + is_deadline, given.timed_out)


class AsFlink(Search):
    """The model with Flink's departures. `causes` gets those that came into play."""

    def __init__(self, pattern, rows, found, causes):
        super().__init__(pattern, rows)
        self.matches, self.causes = {one.choice for one in found if not one.timed_out}, causes
        self.doomed = set()  # choices that are complete, and take no more

    def winner(self, fates):
        """Flink takes the first of a binary heap, which can be any."""
        ours = super().winner(fates)
        its = next((fate.choice for fate in fates if by_ids(self, fate.choice) in self.matches), ours)
        if its != ours:
            self.causes.add(TIE)
        return its

    def awaits_optional_record(self, choice, way):
        if way == choice[-1][0]:
            return self.has_least(choice) and self.steps[way].times[1] < math.inf
        return way is not END and self.steps[way].optional

    def is_ended(self, choice, way, at):
        """NFACompiler gives the state that has passed over a record and awaits an optional one the
        `never` before its step, even if a record was taken since, and not the one after its step."""
        rightly = bool(self.forbids(choice, at))
        if at == choice[-1][1] + 1 or not self.awaits_optional_record(choice, way):
            return rightly
        number = max((i for i in range(way) if not self.steps[i].optional), default=0)
        ended = self.steps[number].never and not self.steps[number].next and self.fits(number, at, choice)
        if ended != rightly:
            self.causes.add(WRONG_NEVER)
        return ended

    def allowed(self, choice, ways, at):
        """NFA.doProcess keeps a final state even if it discards the path for a stop state."""
        ended = [way for way in ways if self.is_ended(choice, way, at)]
        by_not_next = self.forbids(choice, at) and self.steps[choice[-1][0] + 1].next
        for way in self.takers(choice, ended, at):
            longer = (*choice, (way, at))
            if self.is_complete(longer) and not by_not_next:
                self.causes.add(NEVER_AND_LAST)
                self.doomed.add(longer)
                ended.remove(way)
        return [way for way in ways if way not in ended]

    def ways(self, choice):
        return [] if choice in self.doomed else super().ways(choice)

    def fates(self, choice):
        """The automaton leaves a loop only when it gets a record."""
        fate, *others = super().fates(choice)
        if fate.complete == self.deadline(choice) and choice[-1][0] in self.ways(choice) \
                and not self.later(choice):
            self.causes.add(NO_RECORD_AFTER)
            fate = fate._replace(complete=None, timed_out=True)
        return [fate, *others]
