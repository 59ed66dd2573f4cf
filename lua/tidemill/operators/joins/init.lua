local PAGE = "operators/joins.md"
local STREAM = "tidemill.Stream"
local PARAMETERS = { { "other", STREAM, "The right stream of pairs." }, { "options?" } }
local ON = "string|string[]|fun(value: tidemill.Value, key: tidemill.Value): tidemill.Value"

local stream = {
   join_key = {
      summary = "Gives the left rows of a join the key that `on` names.",
      is_hidden = true, is = "operator", code = "rows:join_key",
   },
   join_nulls = {
      summary = "Gives the rows of an outer join their null keys again.",
      is_hidden = true, is = "operator", code = "nulls:join_nulls",
   },
   join_row = {
      summary = "Gives the left rows of a join their own key again, and their match.",
      is_hidden = true, is = "operator", code = "rows:join_row",
   },
}

for name, summary in pairs {
   join = "Matches the rows of two streams by key: their current rows, their results for the same "
      .. "window, or events `within` a time. With `as`, a row keeps its key and gets its match as "
      .. "a field. Without it, the result is (key, `{left =, right =}`). An event, or a "
      .. "window's final result, meets a table only when it comes.",
   left_outer_join = "A `join` that also emits the left rows that have no match.",
   right_outer_join = "A `join` that also emits the right rows that have no match.",
   full_outer_join = "A `join` that also emits the rows of both sides that have no match.",
} do
   stream[name] = {
      summary = summary, parameters = PARAMETERS, result = STREAM,
      groups = { "join_rows", "join_in_time" },
      example = ('amounts:%s(others, { within = "10m" })'):format(name), page = PAGE,
      can = { packs_values = true },
      is = "operator", code = "methods:" .. name,
   }
end

for name, which in pairs { where_in = "a match", where_not_in = "no match" } do
   stream[name] = {
      summary = ("Keeps the rows that have %s among the keys of another stream. Each comes once, "
         .. "and unchanged. Changing rows follow the other stream; an event, or a window's final "
         .. "result, is checked only when it comes."):format(which),
      parameters = {
         { "other", STREAM, "A stream of pairs." },
         { "on?", ON, "The field, fields or function to look up; by default, the row's key." },
      },
      result = STREAM, example = ("amounts:%s(others:latest())"):format(name),
      page = PAGE .. "#where_in-and-where_not_in", can = { packs_values = true },
   }
end

return {
   summary = "Joins two streams by key: their current rows, their windows, or their events.",
   needs = { "operators/aggregates", "operators/changes", "operators/state", "operators/windows" },
   cluster_limits = {
      {
         of = "`join` and the outer joins, per batch",
         way = '`:join(other, { within = "10s" })`, or a [join of current rows]'
            .. "(operators/changes.md#joins)",
      },
   },
   stages = { joins = "stage" },
   code = { stream_methods = "methods" },
   differences = {
      running_joins = {
         of = 'a join after `running()` or `emit = "update"`',
         v1 = "it joins only the rows that changed in the same batch.",
         v2 = "it joins the current rows.",
         write = "To join one batch, put `per_batch()` after both streams.",
      },
      null_keys = {
         of = "`key_by` or `map_keys` just before a join",
         v1 = "a row whose key is null becomes a dead letter.",
         v2 = "a null key matches nothing. An outer join keeps the row, and its key is `nil`.",
         write = "To leave such rows out, put a `filter` first.",
      },
   },
   groups = {
      join_rows = {
         summary = "Lets each row keep its key, and gain its match as a field.",
         page = PAGE .. "#rows-with-their-match",
         options = {
            on = {
               type = "any", shape = ON, otherwise = "the row's key",
               help = "What to look up among the keys of the other stream: a field, a list of "
                  .. "fields, or a function of (value, key). A null matches nothing.",
            },
            as = {
               type = "string", otherwise = "the result is `{left =, right =}`",
               help = "The field that gets the match. `on` requires it. A left value without "
                  .. "fields, such as a total, becomes the field `value`.",
            },
         },
      },
      join_in_time = {
         summary = "Joins records of different batches, by their event time.",
         page = PAGE .. "#joins-in-time",
         options = {
            within = {
               type = "any", shape = "string|string[]",
               otherwise = 'times do not matter; with `until_time`, `"forever"`',
               help = "The largest difference in event time between a left and a right value, such "
                  .. 'as `"10m"`. A list such as `{ "0s", "10m" }` gives the least and the most by '
                  .. 'which the right value is later. `"forever"` works only with `join`, and '
                  .. "requires `until_time`.",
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
