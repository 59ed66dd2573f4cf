"""The scripts of test_repair.py: a random job of law_jobs.py, the mistakes that can be made in it, and
what each script must give. Two aggregates are added to the job, which write to SQLite."""
import collections
import re

import random_jobs
import law_jobs
import model
import patterns

SOURCE = """job:file_stream("in{number}", {{ format = "json", max_records_per_batch = {size} }})
show_read(s[{number}])
s[{number}] = s[{number}]:flat_map(function(e) {front}return {{ e }} end)"""
FRONT = {
    "constant": "if e.id % {m} == 0 then e = mill.with(e, {{ x = 1000 + e.id }}) end ",
    "filter": "if e.id % {m} == 1 then return {{}} end ",
    "rejects": "if e.id % {m} == 2 then error('a bug') end ",
}
SHOW_READ = """local read
local function show_read(events)
   local ids = events:map(function(e) return e.id end)
   read = read and read:union(ids) or ids
end
"""
PAIRS = """read:to_files("read")
local function to_table(rows, name, key)
   rows:to_sqlite {{ file = "job.db", table = name, key = key, create = true, timeout = "200ms" }}
end
local amounts = s[{timed}]:map_to_pair(function(e) return e.id % {keys}, num(e) end)
"""
TOTALS = """to_table(amounts:map_with_state(function(k, v, state)
   state:update((state:get() or 0) + v{spoil})
   return {{ k = k, v = state:get() }}
end):named("totals"), "totals", "k")
"""
WINDOWS = """local windows = amounts:tumbling("{size}ms"):sum():named("{name}")
   :map(function(k, v, w) return {{ k = k, v = v, start = w.start_ms }} end)
to_table(windows, "windows", {{ "k", "start" }})
to_table(windows, "log")
return job
"""
# The columns of each table's key.
KEYS = {"to_sqlite totals": ["k"], "to_sqlite windows": ["k", "start"]}

# These act on a record as it is read, so the model knows what they do from any batch on.
OF_RECORDS = (*FRONT, "key", "state")
# A job that has state takes these only with --drop-state.
OF_OPERATORS = ("window", "aggregate")
# "delay" makes records late, which the model does not know. "operator" leaves out one that has no name.
MISTAKES = (*OF_RECORDS, *OF_OPERATORS, "delay", "operator")

Results = collections.namedtuple("Results", "appended keyed totals dead")


def a_job(r):
    """A small one: most of the time goes to loading scripts, which each fork does for each start."""
    while True:
        job = law_jobs.Job(r.choice([0, 1_700_000_000_000]))
        s = r.choice([s for _ in range(r.choice([1, 1, 2])) for s in law_jobs.add_source(job, r)])
        for choices in ([law_jobs.KEEPERS] * r.randrange(2)) + [law_jobs.USERS + law_jobs.LAST_USERS]:
            s = s and law_jobs.add(r.choice(choices), s, r)
        if s:
            return job


def takes_other_input(job):
    """Some jobs are made for their input: they name its last window, or rely on it to have no ties."""
    return not any("w.end_ms <=" in s.call
                   or (s.call.startswith(("match", "alert")) or "max_gap" in s.call)
                   and s.inputs[0].order == "none"
                   for s in job.streams)


class Script:
    """@param mistakes {name: a number from 3 to 6 that it may use}"""

    def __init__(self, job, batch_size, window, mistakes=None, renames=False):
        self.job, self.batch_size, self.window = job, batch_size, window
        self.mistakes, self.renames = mistakes or {}, renames
        self.keys = 7 + self.mistakes.get("key", 0)
        self.size = window + self.mistakes.get("window", 0)
        self.name = "other" if renames and "window" in self.mistakes else "windows"
        self.source = job.sources()[0]
        self.outputs = job.outputs()
        if "operator" in self.mistakes:
            *others, last = self.outputs
            self.outputs = sorted({*others, *map(job.streams.index, job.streams[last].inputs)})

    def mistaken(self, r, names, renames=False):
        """@param renames windows of another size get another name, as a reload needs"""
        return Script(self.job, self.batch_size, self.window, {name: r.randint(3, 6) for name in names},
                      renames)

    def drops(self):
        """What a job with the right script needs to take this one."""
        names = [state for mistake, state in (("window", "windows"), ("aggregate", "totals"))
                 if mistake in self.mistakes]
        return [word for name in names for word in ("--drop-state", name)]

    def text(self):
        front = "".join(text.format(m=self.mistakes[name]) for name, text in FRONT.items()
                        if name in self.mistakes)
        sources = {s: SOURCE.format(number=self.job.streams.index(s), size=self.batch_size, front=front)
                   for s in self.job.sources()}
        text = self.job.script(self.outputs, sources, ', idle = "never"')
        text = text.replace("local s, all", f"{SHOW_READ}local s, all")
        if "step({" not in text and text.count("with_count(") == 1:
            text = text.replace(law_jobs.PRELUDE,
                                random_jobs.PRELUDE + patterns.PRELUDE * (":match(" in text))
        text = text.replace('batch = "1s"', 'batch = "50ms"')
        if "delay" in self.mistakes:
            text = re.sub(r'max_delay = "\d+ms"', 'max_delay = "0ms"', text)
        timed = next(i for i, s in enumerate(self.job.streams) if s.timed and s.inputs == [self.source])
        text += PAIRS.format(timed=timed, keys=self.keys)
        if "aggregate" not in self.mistakes:
            text += TOTALS.format(spoil=" + 1" * ("state" in self.mistakes))
        return text + WINDOWS.format(size=self.size, name=self.name)

    def front(self, event):
        """@return the event as the mistakes leave it, None, or model.Dead"""
        def meets(name, rest):
            return name in self.mistakes and event["id"] % self.mistakes[name] == rest

        if meets("filter", 1):
            return None
        if meets("rejects", 2):
            return model.Dead
        return {**event, "x": 1000 + event["id"]} if meets("constant", 0) else event


def expected(script, right=None, early=()):
    """What a script gives for all input.
    @param early (source, id) of the events that the `right` script has read before it. Their rows of
                 "totals" are left out, but are in its state"""
    job, events, dead = script.job, {}, 0
    totals, windows, written = collections.Counter(), collections.Counter(), set()
    for source in job.sources():
        events[source] = []
        for given in source.events:
            reader = right if (source, given["id"]) in early else script
            event = reader.front(given)
            dead += event is model.Dead
            if event in (None, model.Dead):
                continue
            events[source].append(event)
            if source is script.source:
                key, amount = event["id"] % reader.keys, random_jobs.num(event)
                totals[key] += amount + ("state" in reader.mistakes)
                windows[key, event["t"] // script.size * script.size] += amount
                written.update([key] * ((source, event["id"]) not in early))
    if "aggregate" in script.mistakes:
        totals, written = {}, ()
    rows, dead_in_job = job.expected(script.outputs, events)
    window_rows = [{"k": k, "start": start, "v": v} for (k, start), v in windows.items()]
    appended = {**{f"to_files out{name}": its for name, its in rows.items()}, "to_sqlite log": window_rows,
                "to_files read": [event["id"] for source in job.sources() for event in source.events]}
    keyed = {"to_sqlite totals": [{"k": k, "v": totals[k]} for k in written],
             "to_sqlite windows": window_rows}
    return Results({name: multiset(its) for name, its in appended.items()},
                   {name: by_key(name, its) for name, its in keyed.items()},
                   {model.text(k): model.text(v) for k, v in totals.items()}, dead + dead_in_job)


def multiset(rows):
    return collections.Counter(map(model.text, rows))


def key_of(output, row):
    return model.text([row[column] for column in KEYS[output]])


def by_key(output, rows):
    return {key_of(output, row): model.text(row) for row in rows}
