local PAGE = "operators/trailing.md"
local AGGREGATES = PAGE .. "#aggregates"
local STREAM = "tidemill.Stream"
local READER = "string|fun(value: tidemill.Value, key: tidemill.Value): tidemill.Value"

local VALUE = { "f?", READER,
   "The name of a field, or a function of the value and the key. The default is the value itself." }
local NUMBER = { "f?", READER,
   "The name of a field, or a function that returns a number. The default is the value itself." }

---@param what string that each record gets
---@param parameter table
---@param example string
---@return table method
local function aggregate(what, parameter, example)
   return {
      summary = ("Emits each record with %s in its trailing window."):format(what),
      parameters = { parameter }, result = STREAM, example = example, page = AGGREGATES,
   }
end

return {
   summary = "Adds to each record an aggregate of its key's recent records, or to each result an "
      .. "earlier one.",
   needs = { "operators/changes", "operators/state" },
   stages = { previous = "previous", trailing = "stage" },
   code = { mill = "previous_value", stream_methods = "methods" },
   classes = {
      Trailing = {
         summary = "The trailing windows of a stream of pairs. An aggregate turns them into a "
            .. "stream of (key, `{record =, result =}`).",
      },
   },
   methods = {
      Stream = {
         over = {
            summary = "Creates a trailing window for each pair: the records with the same key in "
               .. "the last `size` of event time, or the last `rows` of them. An aggregate, such "
               .. "as `:count()`, must follow. Each pair's value becomes `{record =, result =}`.",
            parameters = {
               { "size?", "string", 'A duration such as `"1h"`. Omit it to give `rows`.',
                  can_be_skipped = true },
               { "options?" },
            },
            options = {
               rows = {
                  type = "any", shape = 'integer|"all"', otherwise = "the window is a duration",
                  help = 'How many records the window has, including the record itself. `"all"` '
                     .. "includes all of the key's records so far.",
               },
               ttl = {
                  type = "duration", min = 1, default = "forever", forever = true,
                  help = "With `rows`: forgets a key that has no record for longer than this, in "
                     .. "event time. Its next record starts an empty window.",
               },
            },
            result = "tidemill.Trailing",
            example = 'events:key_by("device"):over("1h"):count_distinct("user")',
            page = PAGE,
         },
         with_previous = {
            summary = "Adds to each result of a window its key's result for the previous window, "
               .. "or for the window `ago` earlier. The row keeps its key and its window.",
            parameters = {
               { "ago?", "string", 'A duration such as `"1d"`, weeks such as `"1w"`, or months '
                  .. 'such as `"12months"`. The default is one window.', can_be_skipped = true },
               { "options?" },
            },
            options = {
               as = {
                  type = "string", default = "previous",
                  help = "The field that gets the earlier result. A result without fields, such "
                     .. "as a count, becomes the field `value`.",
               },
            },
            result = STREAM,
            example = 'amounts:tumbling("1m"):sum():with_previous("1w")',
            page = PAGE .. "#earlier-windows",
         },
         ewma = {
            summary = "Emits each pair with the exponentially weighted moving average of its key, "
               .. "as `{record =, result =}`. A number's weight halves with each `half_life` of "
               .. "event time.",
            parameters = { { "half_life", "string", 'A duration such as `"10m"`.' }, NUMBER },
            result = STREAM,
            example = 'amounts:ewma("10m")',
            page = PAGE .. "#moving-averages",
         },
      },
      mill = {
         previous = {
            summary = "An aggregate for `summarize` after `over`: the value before the record's "
               .. "own.",
            parameters = { VALUE }, result = "tidemill.Native",
            example = 'amounts:over { rows = "all" }:summarize { before = mill.previous(), '
               .. "total = mill.sum() }",
            page = AGGREGATES,
         },
      },
      Trailing = {
         count = aggregate("the number of records",
            { "f?", READER, "Counts only the records for which this field or function is true." },
            'amounts:over("1m"):count()'),
         sum = aggregate("the sum of the numbers", NUMBER,
            'events:key_by("user"):over("1h"):sum("amount")'),
         avg = aggregate("the average of the numbers", NUMBER, 'amounts:over("5m"):avg()'),
         stddev = aggregate("the sample standard deviation of the numbers", NUMBER,
            "amounts:over { rows = 20 }:stddev()"),
         min = aggregate("the smallest value", VALUE, 'amounts:over("5m"):min()'),
         max = aggregate("the largest value", VALUE, 'amounts:over("5m"):max()'),
         count_distinct = aggregate("the exact number of distinct values", VALUE,
            'events:key_by("device"):over("1h"):count_distinct("user")'),
         first = aggregate("the earliest value", VALUE, 'amounts:over("5m"):first()'),
         last = aggregate("the latest value", VALUE, 'amounts:over("5m"):last()'),
         previous = aggregate("the value before its own", VALUE,
            "amounts:over { rows = 2 }:previous()"),
         summarize = aggregate("a row of several aggregates",
            { "aggregates", "table<string, tidemill.Native>",
               "Up to 50 aggregates, by field name." },
            'amounts:over("1h"):summarize { n = mill.count(), high = mill.max() }'),
      },
   },
}
