local PAGE = "operators/joins.md"
local STREAM = "tidemill.Stream"
local PARAMETERS = { { "other", STREAM, "The right stream of pairs." }, { "options?" } }
local GROUPS = { "join_in_time" }

local stream = {
   join = {
      summary = "Gives (key, `{left =, right =}`) for each left and right value of a key: of the "
         .. "same batch, or with `within`, close in event time.",
      parameters = PARAMETERS, result = STREAM, groups = GROUPS,
      example = 'amounts:join(others, { within = "10m" })', page = PAGE,
      can = { packs_values = true },
      is = "operator", code = "batch_joins:join",
   },
   left_outer_join = {
      summary = "Joins as `join` does, and also gives the left values without a match; `right` is "
         .. "`nil` then.",
      parameters = PARAMETERS, result = STREAM, groups = GROUPS,
      example = 'amounts:left_outer_join(others, { within = "10m" })', page = PAGE,
      can = { packs_values = true },
      is = "operator", code = "batch_joins:left_outer_join",
   },
   right_outer_join = {
      summary = "Joins as `join` does, and also gives the right values without a match; `left` is "
         .. "`nil` then.",
      parameters = PARAMETERS, result = STREAM, groups = GROUPS,
      example = 'amounts:right_outer_join(others, { within = "10m" })', page = PAGE,
      can = { packs_values = true },
      is = "operator", code = "batch_joins:right_outer_join",
   },
   full_outer_join = {
      summary = "Joins as `join` does, and also gives the values of both sides without a match.",
      parameters = PARAMETERS, result = STREAM, groups = GROUPS,
      example = 'amounts:full_outer_join(others, { within = "10m" })', page = PAGE,
      can = { packs_values = true },
      is = "operator", code = "batch_joins:full_outer_join",
   },
}

return {
   summary = "Joins two streams by key, in a batch or in event time.",
   needs = { "operators/aggregates", "operators/changes", "operators/state" },
   stages = { joins = "stage" },
   groups = {
      join_in_time = {
         summary = "Joins records of different batches, by their event time.",
         page = PAGE .. "#joins-in-time",
         options = {
            within = {
               type = "string",
               otherwise = 'without options, a join of each batch; with `until_time`, `"forever"`',
               help = "How far apart in event time a left and a right value may be: a duration "
                  .. 'such as `"10m"`. `"forever"` is only for `join`, and needs `until_time`.',
            },
            until_time = {
               type = "reader", shape = "string|fun(left: tidemill.Value): number",
               help = "A function of the left value, or the name of its field: the time in ms "
                  .. "until which that value meets right ones. Only for `join` with "
                  .. '`within = "forever"`.',
            },
         },
      },
   },
   methods = { Stream = stream },
}
