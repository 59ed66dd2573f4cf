local CONDITION = "string|fun(value: tidemill.Value, key: tidemill.Value, window: table): "
   .. "tidemill.Value"

return {
   summary = "Finds keys whose values are bad for some time, or that fall silent.",
   needs = { "operators/changes", "operators/state" },
   stages = { alerts = "stage" },
   kinds = { question = { "alerts" }, metrics = { "alerts" } },
   code = { inspecting = "firing" },
   methods = {
      Stream = {
         alert = {
            summary = "Watches the values of each key, and gives a row when a key begins to fire, "
               .. "falls silent, or is well again. It needs `when`, `silent_after` or both.",
            parameters = { { "options" } },
            result = "tidemill.Stream",
            example = 'amounts:alert { when = function(v) return v > 90 end, hold = "2m" }',
            page = "operators/alerts.md",
            options = {
               when = {
                  type = "any", shape = CONDITION,
                  help = "`when(value, key, window)` says whether the value is bad. Or the name of "
                     .. "a field that says so: only a missing field, null and `false` are false, "
                     .. 'so `0` and `""` are true.',
               },
               max_outage = {
                  type = "any", shape = 'string|"never"', otherwise = '`"1h"`',
                  help = "Without event time: for how long [a source that is down]"
                     .. "(operators/alerts.md#time) makes no key silent or forgotten.",
               },
               hold = {
                  type = "duration", min = 0, otherwise = '`"0s"`',
                  help = "The key fires once `when` has been true for this long. It needs `when`.",
               },
               clear = {
                  type = "any", shape = CONDITION, otherwise = "`when` is false",
                  help = "A key that fires is resolved only by a value for which "
                     .. "`clear(value, key, window)` is true, too. Or the name of a field. It "
                     .. "needs `when`.",
               },
               clear_hold = {
                  type = "duration", min = 0, otherwise = '`"0s"`',
                  help = "A key that fires is resolved once its values have been good for this "
                     .. "long. It needs `when`.",
               },
               keys = {
                  type = "any", shape = "table<tidemill.Value, tidemill.Value>",
                  help = "The keys that should send: a `mill.table` or a list. These fall silent "
                     .. "even if they have never had a record. It needs `silent_after`.",
               },
               keys_since = {
                  type = "string", otherwise = "the alert's first record",
                  help = "The column of `keys` that says from when each key should send.",
               },
               silent_after = {
                  type = "duration",
                  help = "A key is silent if it has no record for longer than this.",
               },
               repeat_every = {
                  type = "duration",
                  help = "While a key fires or is silent, its row comes again at this interval.",
               },
               forget_after = {
                  type = "duration",
                  help = "A key that has no record for longer than this is forgotten. It must be "
                     .. "longer than `silent_after`.",
               },
            },
         },
      },
   },
}
