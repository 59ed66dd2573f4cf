"""Random patterns for `match`: each as Lua, and for match_model.py. `flink` also gives them to Flink.

They look at a value's `num`: its remainder by 4 is its kind, and the rest is what steps compare."""
import collections
import math
import operator

from random_jobs import num
from match_model import Pattern, Step

KINDS = "0123"
NAMES = ("a", "b", "k", "n", "x")  # fields that `num` reads, so that rows differ for who follows
TIMES = [(1, 1), (2, 2), (2, 2), (3, 3), (1, 2), (1, 3), (2, 4), (1, math.inf), (1, math.inf), (2, math.inf)]
RELATIONS = {"==": operator.eq, "~=": operator.ne, ">=": operator.ge}

PRELUDE = """
-- For match.
local function level(v) return floor(num(v) / 4) % 3 end
local function is_kind(v, kinds, fails)
   local x = floor(num(v))
   if x % fails == 5 then error("bad") end
   return kinds:find(x % 4, 1, true)
end
local function last(list) return list[#list] end
"""


def kind(value):
    return KINDS[math.floor(num(value)) % 4]


def level(value):
    return math.floor(num(value) / 4) % 3


class Condition(collections.namedtuple("Condition", "kinds relation other")):
    """A value has one of the kinds, and its level that relation to the last one of the other step."""

    def __call__(self, value, taken):
        if kind(value) not in self.kinds:
            return False
        if not self.other or self.other.name not in taken:
            return True
        earlier = taken[self.other.name]
        if earlier is None:  # the function cannot tell a null value from a step without a record
            return True
        return RELATIONS[self.relation](level(value), level(earlier[-1] if self.other.times else earlier))


def is_refused(pattern):
    steps, last = pattern.steps, pattern.steps[-1]
    for before, step, after in ((steps[i - 1], steps[i], steps[i + 1:]) for i in range(1, len(steps))):
        if step.never and (before.optional or before.never or after and all(s.optional for s in after)):
            return True
    if pattern.within == math.inf:
        has_range = last.times and last.times[0] < last.times[1]
        if pattern.partial or last.never and not last.next:
            return True
        if pattern.one_at_a_time and (last.optional or has_range and not last.next):
            return True
    return all(step.optional for step in steps)


def a_step(r, before):
    name, never = NAMES[len(before)], bool(before) and r.random() < 0.22
    times = r.choice(TIMES) if not never and r.random() < 0.35 else None
    step = Step(name, None, times, optional=not never and r.random() < 0.2,
                next=bool(before or times) and r.random() < 0.22, never=never)
    others = [other for other in [*before, *[step] * bool(times)] if not other.never]
    other = r.choice(others) if others and r.random() < 0.35 else None
    kinds = "".join(sorted(r.sample(KINDS, 1 if never else r.choice([1, 2, 2, 3]))))
    return step._replace(fits=Condition(kinds, r.choice(list(RELATIONS)), other))


def a_pattern(r, modes=("overlap", "no overlap", "one at a time")):
    mode = r.choice(modes)
    while True:
        steps = []
        for _ in range(r.choice([1, 2, 2, 3, 3, 3, 4, 4, 5])):
            steps.append(a_step(r, steps))
        pattern = Pattern(steps, r.choice([1, 2, 5, 8, 12, 12, 20, 20, 40, math.inf]), r.random() < 0.6,
                          mode == "overlap", mode == "one at a time")
        if not is_refused(pattern):
            return pattern


def step_text(step, fails):
    kinds, relation, other = step.fits
    test = f'is_kind(e, "{kinds}", {fails})'
    if other:
        earlier = f"last(m.{other.name})" if other.times else f"m.{other.name}"
        test += f" and (m.{other.name} == nil or level(e) {relation} level({earlier}))"
    options = [f"{name} = true" for name in ("optional", "next", "never") if getattr(step, name)]
    if step.times:
        least, most = step.times
        if least == 1 and step.optional and len(kinds) == 2:  # the other way to write it
            least, options = 0, options[1:]
        options.append(f"times = {least}" if least == most else
                       f"times = {{ {least}, {'math.huge' if most == math.inf else most} }}")
    return "{ " + ", ".join([f'"{step.name}"', f"function(e, m) return {test} end", *options]) + " }"


def call_text(pattern, fails=1):
    """@param fails the functions fail for a value whose `num` leaves 5 when divided by this"""
    options = ['within = "forever"' if pattern.within == math.inf else f'within = "{pattern.within}ms"',
               *(f"{name} = true" for name in ("partial", "overlap", "one_at_a_time")
                 if getattr(pattern, name))]
    steps = "".join(f"   {step_text(step, fails)},\n" for step in pattern.steps)
    return f"match({{\n{steps}}}, {{ {', '.join(options)} }})"
