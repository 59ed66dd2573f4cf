local PAGE = "operators/meters.md"
local STREAM, NATIVE = "tidemill.Stream", "tidemill.Native"
local READER = "string|fun(value: tidemill.Value, key: tidemill.Value): tidemill.Value"

local READING = { "f?", READER, "The name of a field, or a function that returns the reading. The "
   .. "default is the value itself.", can_be_skipped = true }
local CONDITION = { "f?", READER, "The name of a field, or a function that says whether the state "
   .. "holds. The default is the value itself.", can_be_skipped = true }

local AGGREGATES = {
   increase = {
      gives = "the increase of a counter, allowing for resets and roll-overs, and interpolated at "
         .. "the window's bounds",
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
      counter_gaps = {
         of = "`increase` or `rate` without `forget_after`",
         v1 = "the increase during a gap longer than `max_gap` is lost.",
         v2 = "the increase during a long gap goes to the window of the later reading.",
         write = "To leave it out, set `forget_after` to the value of `max_gap`.",
      },
      held_states = {
         of = "`time_in` without `max_gap`",
         v1 = 'the default is `"1h"`.',
         v2 = "a state holds until the next reading, and its windows do not wait for that.",
         write = 'To keep the old results and the open windows, write `max_gap = "1h"`.',
      },
      skipped_states = {
         of = "`time_in` with a function",
         v1 = "each record is a reading, and `nil` is false.",
         v2 = "a record is skipped if it lacks the function's fields, or the function returns "
            .. "`nil`.",
         write = "To count such records as false, compute a field in `map_values`.",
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
               type = "duration", min = 1, forever = true,
               otherwise = '`"1h"`; for `time_in`, `"forever"`',
               help = "A window waits at most this long for a key's next reading. Readings that "
                  .. 'are further apart have a gap between them. With `"forever"`, a state or a '
                  .. "step holds until the next reading, and no window waits.",
               fixed = "The longest `max_gap` of a window cannot change while it has state, except "
                  .. "with `--rebuild`.",
            },
            forget_after = {
               type = "duration", min = 1, otherwise = '`"400d"`, with a warning',
               help = "Forgets a counter, or a reading that holds, if the key has no reading for "
                  .. "longer than this. A reading holds for at most 100,000 windows.",
            },
         },
      },
      counter = {
         summary = "Describes a counter.", page = PAGE .. "#counters", groups = { "readings" },
         options = {
            resets = {
               type = "choice", default = "immediate", "confirmed", "immediate",
               v2 = { default = "confirmed", keep = "immediate" },
               help = 'With `"confirmed"`, the next reading decides whether a decrease is a reset '
                  .. 'or a glitch. With `"immediate"`, every decrease is a reset, as in '
                  .. "Prometheus.",
            },
            rolls_over_at = {
               type = "integer", min = 2, otherwise = "it never rolls over",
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
