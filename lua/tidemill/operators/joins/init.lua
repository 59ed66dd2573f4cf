local PAGE = "operators/joins.md"
local STREAM = "tidemill.Stream"
local PARAMETERS = { { "other", STREAM, "The right stream of pairs." }, { "options?" } }
local GROUPS = { "join_in_time" }
local ACROSS = "Across batches, use `within` to join by event time, or `latest()` on both streams "
   .. 'to join their current rows. Results of `running()` and `emit = "update"` need `latest()` '
   .. "too, or they are joined per batch. Window results are joined by key and window."

local stream = {
   join = {
      summary = "Per batch, unless it has `within` or reads changing rows: emits (key, `{left =, "
         .. "right =}`) for each left and right value with the same key. " .. ACROSS,
      parameters = PARAMETERS, result = STREAM, groups = GROUPS,
      example = 'amounts:join(others, { within = "10m" })', page = PAGE,
      can = { packs_values = true },
      is = "operator", code = "batch_joins:join",
   },
   left_outer_join = {
      summary = "Per batch, unless it has `within` or reads changing rows: a `join` that also "
         .. "emits unmatched left values, with `right = nil`. " .. ACROSS,
      parameters = PARAMETERS, result = STREAM, groups = GROUPS,
      example = 'amounts:left_outer_join(others, { within = "10m" })', page = PAGE,
      can = { packs_values = true },
      is = "operator", code = "batch_joins:left_outer_join",
   },
   right_outer_join = {
      summary = "Per batch, unless it has `within` or reads changing rows: a `join` that also "
         .. "emits unmatched right values, with `left = nil`. " .. ACROSS,
      parameters = PARAMETERS, result = STREAM, groups = GROUPS,
      example = 'amounts:right_outer_join(others, { within = "10m" })', page = PAGE,
      can = { packs_values = true },
      is = "operator", code = "batch_joins:right_outer_join",
   },
   full_outer_join = {
      summary = "Per batch, unless it has `within` or reads changing rows: a `join` that also "
         .. "emits the unmatched values of both sides. " .. ACROSS,
      parameters = PARAMETERS, result = STREAM, groups = GROUPS,
      example = 'amounts:full_outer_join(others, { within = "10m" })', page = PAGE,
      can = { packs_values = true },
      is = "operator", code = "batch_joins:full_outer_join",
   },
}

return {
   summary = "Joins two streams by key: per batch, by event time, or by their current rows.",
   needs = { "operators/aggregates", "operators/changes", "operators/state" },
   stages = { joins = "stage" },
   groups = {
      join_in_time = {
         summary = "Joins records of different batches, by their event time.",
         page = PAGE .. "#joins-in-time",
         options = {
            within = {
               type = "string",
               otherwise = 'a per-batch join; with `until_time`, `"forever"`',
               help = "The largest difference in event time between a left and a right value, such "
                  .. 'as `"10m"`. `"forever"` works only with `join`, and requires `until_time`.',
            },
            until_time = {
               type = "reader", shape = "string|fun(left: tidemill.Value): number",
               help = "A function of the left value, or the name of a field. It returns the time "
                  .. "in ms until which that value matches right values. Only for `join` with "
                  .. '`within = "forever"`.',
            },
         },
      },
   },
   methods = { Stream = stream },
}
