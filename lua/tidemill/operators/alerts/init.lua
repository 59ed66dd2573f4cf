local CONDITION = "string|fun(value: tidemill.Value, key: tidemill.Value, window: table): "
   .. "tidemill.Value"
local DURATION = CONDITION:gsub("^string", "tidemill.Duration")

return {
   summary = "Reports keys whose values stay bad, or that stop sending.",
   needs = { "operators/changes", "operators/state" },
   differences = {
      running_alerts = {
         of = "`alert` after `running()` of records with event time",
         v1 = "it goes by the clock.", v2 = "it goes by event time.",
         write = "To go by the clock, leave `event_time` out. In the move, a firing key may "
            .. "resolve and fire again.",
      },
      alerts_resolve = {
         of = "`alert` after `over`, or after windows of sums and counts",
         v1 = "a key without records keeps firing, except directly after a window's count.",
         v2 = "a key is resolved when its window is empty.",
         write = 'To keep it firing, write `forget_after = "forever"`.',
      },
      corrected_silence = {
         of = "`silent_after` after windows whose results change",
         v1 = "a correction counts as a new record.",
         v2 = "silence counts from the end of the newest window.",
         write = "To count each record, put the alert before the window.",
      },
      alert_mistakes = {
         of = "an `alert` that may never resolve, or that misjudges empty windows, silence or "
            .. "changing rows",
         v1 = "the job runs, in some cases with a warning.", v2 = "it is refused.",
         write = "Follow the message.",
      },
   },
   stages = { alerts = "stage" },
   kinds = { question = { "alerts" }, metrics = { "alerts" } },
   code = { inspecting = "firing" },
   methods = {
      Stream = {
         alert = {
            summary = "Watches the values of each key, and emits a row when a key starts firing, "
               .. "falls silent, or is resolved. Requires `when`, `silent_after` or both.",
            parameters = { { "options" } },
            result = "tidemill.Stream",
            example = 'amounts:alert { when = function(v) return v > 90 end, hold = "2m" }',
            page = "operators/alerts.md",
            options = {
               when = {
                  type = "any", shape = CONDITION,
                  help = "A function `when(value, key, window)` that returns true for a bad value, "
                     .. "or the name of a field. Only a missing field, null and `false` count as "
                     .. 'false, so `0` and `""` are true.',
               },
               max_outage = {
                  type = "duration", forever = true, takes_never = true, takes_false = true,
                  otherwise = "the job's",
                  help = "Without event time: the longest time by which [a source "
                     .. "outage](operators/alerts.md#without-event-time) postpones `silent_after` "
                     .. "and `forget_after`.",
               },
               hold = {
                  type = "any", shape = DURATION, min = 0, otherwise = '`"0s"`',
                  help = "The key fires once `when` has been true for this long. A function "
                     .. "`hold(value, key, window)` gives [each key its own "
                     .. "duration](operators/alerts.md#durations-from-data). Requires `when`.",
               },
               since = {
                  type = "any", shape = CONDITION, otherwise = "the first bad record",
                  help = "The field with [the time from which `hold` "
                     .. "counts](operators/alerts.md#a-deadline-in-the-row), or a function "
                     .. "`since(value, key, window)` that returns it. Requires `when`.",
               },
               clear = {
                  type = "any", shape = CONDITION, otherwise = "`when` is false",
                  help = "A function `clear(value, key, window)`, or the name of a field. A firing "
                     .. "key is resolved only if `clear` is true and `when` is false. Requires "
                     .. "`when`.",
               },
               clear_hold = {
                  type = "duration", min = 0, otherwise = '`"0s"`',
                  help = "A firing key is resolved once its values have been good for this long. "
                     .. "Requires `when`.",
               },
               keys = {
                  type = "any", shape = "table<tidemill.Value, tidemill.Value>",
                  help = "The keys that are expected to send records: a `mill.table` or a list. "
                     .. "They are reported as silent even if they have never sent one. Requires "
                     .. "`silent_after`.",
               },
               keys_since = {
                  type = "string", otherwise = "the alert's first record",
                  help = "The column of `keys` that contains the time from which each key is "
                     .. "expected to send.",
               },
               silent_after = {
                  type = "any", shape = DURATION,
                  help = "A key is silent if it has no record for longer than this. It may be a "
                     .. "function, like `hold`.",
               },
               repeat_every = {
                  type = "duration",
                  help = "Repeats the row of a firing or silent key at this interval.",
               },
               forget_after = {
                  type = "duration", forever = true,
                  otherwise = '`"forever"`, except [after '
                     .. "windows](operators/alerts.md#after-windows)",
                  help = "Deletes the state of a key that has no record for longer than this. Must "
                     .. "be longer than `silent_after`.",
               },
            },
         },
      },
   },
}
