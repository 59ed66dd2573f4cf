local PAGE = "operators/meters.md"
local STREAM, NATIVE = "tidemill.Stream", "tidemill.Native"
local READER = "string|fun(value: tidemill.Value, key: tidemill.Value): tidemill.Value"

local READING = { "f?", READER, "The name of a field, or a function that returns the reading. The "
   .. "default is the value itself.", can_be_skipped = true }
local CONDITION = { "f?", READER, "The name of a field, or a function that says whether the state "
   .. "holds. The default is the value itself.", can_be_skipped = true }

local AGGREGATES = {
   increase = {
      gives = "the increase of a counter, allowing for resets and roll-overs",
      groups = { "counter" }, anchor = "#counters", arguments = '"amount"',
   },
   rate = {
      gives = "the increase of a counter per second",
      groups = { "counter", "time_base" }, anchor = "#counters",
      arguments = '"amount", { per = "1m" }',
   },
   time_avg = {
      gives = "the average of a gauge, weighted by time",
      groups = { "gauge" }, anchor = "#gauges", arguments = '"amount", { between = "line" }',
   },
   integral = {
      gives = "the area under a gauge: its value times seconds",
      groups = { "gauge", "time_unit" }, anchor = "#gauges",
      arguments = '"amount", { unit = "1h" }',
   },
   time_in = {
      gives = "the number of seconds for which a condition was true",
      groups = { "readings", "time_unit" }, anchor = "#states", reads = CONDITION,
      arguments = "function(e) return e.amount > 1 end",
   },
}

local windows, functions = {}, {}
for name, of in pairs(AGGREGATES) do
   local function method(summary, result, example)
      return {
         summary = summary:format(of.gives), parameters = { of.reads or READING, { "options?" } },
         result = result, groups = of.groups, page = PAGE .. of.anchor,
         example = 'events:key_by("user"):tumbling("1h"):' .. example:format(name, of.arguments),
      }
   end
   windows[name] = method("Emits, for each key and window, %s.", STREAM, "%s(%s)")
   windows[name].can = { needs_borders = true }
   functions[name] = method("In `summarize` of windows: %s.", NATIVE,
      "summarize { x = mill.%s(%s) }")
end

return {
   summary = "Aggregates the readings of counters and gauges over time.",
   needs = { "operators/changes", "operators/state", "operators/windows" },
   differences = {
      long_default_gap = {
         of = "readings whose default `max_gap` delays rows by more than a window",
         v1 = "it warns.", v2 = "it is refused.", write = "Set `max_gap`.",
      },
   },
   stages = { readings = "readings" },
   derived = { "readings" },
   kinds = { metrics = { "readings" } },
   code = {
      mill = "aggregates", stats = "figures", streams = "waiting", window_aggregates = "window",
   },
   groups = {
      readings = {
         summary = "Sets the longest gap between two readings.",
         page = PAGE .. "#gaps",
         options = {
            max_gap = {
               type = "duration", min = 1, otherwise = '`"1h"`',
               help = "If two readings are further apart than this, the time between them is left "
                  .. "out of the results. A window waits at most this long for a key's next "
                  .. "reading.",
               fixed = "The longest `max_gap` of a window cannot change while it has state, except "
                  .. "with `--rebuild`.",
            },
         },
      },
      counter = {
         summary = "Describes a counter.", page = PAGE .. "#counters", groups = { "readings" },
         options = {
            rolls_over_at = {
               type = "integer", min = 2, otherwise = "every decrease is a reset",
               help = "The value at which the counter wraps around to 0: `2 ^ 32`, or `100000` for "
                  .. "five digits. A decrease of more than half this value counts as a roll-over.",
            },
         },
      },
      time_base = {
         summary = "Sets the time unit of a rate.", page = PAGE .. "#counters",
         options = {
            per = {
               type = "duration", min = 1, default = "1s",
               help = 'The time unit of the rate. With `"1m"`, the result is the increase per '
                  .. "minute.",
            },
         },
      },
      gauge = {
         summary = "Describes a gauge.", page = PAGE .. "#gauges", groups = { "readings" },
         options = {
            between = {
               type = "choice", default = "step", "step", "line",
               help = 'With `"step"`, a reading holds until the next one. With `"line"`, values '
                  .. "between readings are interpolated linearly.",
            },
         },
      },
      time_unit = {
         summary = "Sets the unit of time in a result.", page = PAGE .. "#gauges",
         options = {
            unit = {
               type = "duration", min = 1, default = "1s",
               help = 'The unit of time in the result. With `"1h"`, watts give watt-hours.',
            },
         },
      },
   },
   methods = { Windows = windows, mill = functions },
}
