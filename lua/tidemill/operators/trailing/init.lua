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
   summary = "Adds to each record an aggregate of its key's recent records.",
   needs = { "operators/state" },
   stages = { trailing = "stage" },
   code = { stream_methods = "methods" },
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
               .. "the last `size` of event time. An aggregate, such as `:count()`, must follow.",
            parameters = { { "size", "string", 'A duration such as `"1h"`.' } },
            result = "tidemill.Trailing",
            example = 'events:key_by("device"):over("1h"):count_distinct("user")',
            page = PAGE,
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
      Trailing = {
         count = aggregate("the number of records",
            { "f?", READER, "Counts only the records for which this field or function is true." },
            'amounts:over("1m"):count()'),
         sum = aggregate("the sum of the numbers", NUMBER,
            'events:key_by("user"):over("1h"):sum("amount")'),
         avg = aggregate("the average of the numbers", NUMBER, 'amounts:over("5m"):avg()'),
         min = aggregate("the smallest number", NUMBER, 'amounts:over("5m"):min()'),
         max = aggregate("the largest number", NUMBER, 'amounts:over("5m"):max()'),
         count_distinct = aggregate("the exact number of distinct values", VALUE,
            'events:key_by("device"):over("1h"):count_distinct("user")'),
         first = aggregate("the earliest value", VALUE, 'amounts:over("5m"):first()'),
         last = aggregate("the latest value", VALUE, 'amounts:over("5m"):last()'),
         summarize = aggregate("a row of several aggregates",
            { "aggregates", "table<string, tidemill.Native>",
               "Up to 50 aggregates, by field name." },
            'amounts:over("1h"):summarize { n = mill.count(), high = mill.max() }'),
      },
   },
}
