local STORED = "the script is refused, because the open matches cannot be used"

return {
   summary = "Finds sequences of records with the same key.",
   needs = { "operators/state" },
   stages = { patterns = "stage" },
   groups = {
      step = {
         summary = "The options of a step of `match`, after its name and its function.",
         page = "operators/match.md#steps",
         options = {
            times = {
               type = "any", shape = "integer|number[]", otherwise = "one record", fixed = STORED,
               help = "How many records the step captures. `3` captures the next three that fit, "
                  .. "`{2, 5}` two to five, and `{1, math.huge}` has no upper bound. `{0, 5}` "
                  .. "means `{1, 5}` with `optional`.",
            },
            optional = {
               type = "boolean", otherwise = "`false`", fixed = STORED,
               help = "The match may skip the step.",
            },
            next = {
               type = "boolean", otherwise = "`false`", fixed = STORED,
               help = "The record must directly follow the previously captured one, among the "
                  .. "records of its key. With `times`, all records of the step must be "
                  .. "consecutive.",
            },
            never = {
               type = "boolean", otherwise = "`false`", fixed = STORED,
               help = "The step forbids a record. If a record fits it before a later step captures "
                  .. "one, the match is discarded. With `next`, only the directly following record "
                  .. "is checked.",
            },
         },
      },
   },
   methods = {
      Stream = {
         match = {
            summary = "Finds sequences of records with the same key, such as A followed by B, and "
               .. "emits a row for each match. Requires event time.",
            parameters = {
               { "steps", "tidemill.step[]", "each is `{name, f, options...}`, where the condition "
                  .. "`f` is a function `f(e, m)` or the name of a field" },
               { "options" },
            },
            result = "tidemill.Stream",
            example = [[
amounts:match({
   { "small", function(amount) return amount < 1 end },
   { "large", function(amount, m) return amount > 500 * m.small end, next = true },
}, { within = "1m" })]],
            page = "operators/match.md",
            can = { has_steps = true, packs_values = true },
            options = {
               within = {
                  type = "duration", forever = true, required = true,
                  fixed = 'a change to or from `"forever"` is refused',
                  help = 'The time limit of a match, measured from its first record. With `"30m"`, '
                     .. 'a record exactly 30 minutes later is too late. With `"forever"`, matches '
                     .. "never time out.",
               },
               partial = {
                  type = "boolean", default = false,
                  help = "Also emits rows for matches that time out.",
               },
               overlap = {
                  type = "boolean", default = false, fixed = STORED,
                  help = "Allows a record to be part of several complete matches.",
               },
               one_at_a_time = {
                  type = "boolean", default = false, fixed = STORED,
                  help = "Allows only one open match for each key. Cannot be combined with "
                     .. "`overlap = true`.",
               },
               max_open = {
                  type = "integer", default = 1000, min = 1, max = 100000,
                  help = "The [maximum number](operators/match.md#limits) of open matches for each "
                     .. "key.",
               },
            },
         },
      },
   },
}
