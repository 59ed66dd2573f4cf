local PAGE = "outputs.md#rows"
local ROWS, VALUE = "tidemill.Rows", "tidemill.Value"
local OF_ROW = "fun(record_or_key: tidemill.Value, value: tidemill.Value, window: tidemill.Window)"
local READER = OF_ROW .. ": tidemill.Value"

--- An example that calls a method of the rows of a stream.
---@param stream string
---@param body string
local function reading(stream, body)
   return stream .. ":for_each_batch(function(rows)\n   " .. body .. "\nend)"
end

--- An example that makes other rows, and prints the first three.
---@param stream string
---@param call string
local function making(stream, call)
   return reading(stream, "print(mill.json.encode(rows:" .. call .. ":take(3)))")
end

local rows = {
   each = {
      summary = "Returns an iterator over the rows. It yields a record; a key and a value; or a "
         .. "key, a value and a window.",
      parameters = {}, result = "fun(): tidemill.Value, tidemill.Value, tidemill.Window",
      example = reading("amounts", "for user, amount in rows:each() do print(user, amount) end"),
      page = PAGE,
   },
   count = {
      summary = "Per batch: returns the number of rows. Across batches, use "
         .. "`key_by(f):running():count()` on the stream.",
      parameters = {}, result = "integer",
      example = reading("lines", "print(rows:count())"), page = PAGE,
   },
   take = {
      summary = "Returns a list of the first `n` rows; a pair in it is `{key, value}`.",
      parameters = { { "n", "number", "How many rows." } }, result = VALUE .. "[]",
      example = reading("lines", "print(unpack(rows:take(3)))"), page = PAGE,
   },
   first = {
      summary = "Returns the first row, or `nil` without rows.",
      parameters = {}, result = VALUE,
      example = reading("lines", "print(rows:first())"), page = PAGE,
   },
   collect = {
      summary = "Returns a list of all rows. It fails if they are larger than `collect_max`.",
      parameters = {}, result = VALUE .. "[]",
      example = reading("lines", 'print(table.concat(rows:collect(), " "))'), page = PAGE,
   },
   to_table = {
      summary = "Returns pairs as a table from key to value. If a key occurs twice, the last value "
         .. "counts.",
      parameters = {}, result = "table<tidemill.Value, tidemill.Value>",
      example = reading("amounts", "print(rows:to_table().ann)"), page = PAGE,
   },
   reduce = {
      summary = "Per batch: folds the records into one value, or returns `nil` if there are none. "
         .. "Across batches, use `key_by(f):running():reduce(f)` on the stream.",
      parameters = {
         { "f", "tidemill.Native|fun(a: tidemill.Value, b: tidemill.Value): tidemill.Value",
            "Combines two values. `mill.sum` and the like can replace it." },
      },
      result = VALUE,
      example = reading("amounts:values()", "print(rows:reduce(mill.sum))"), page = PAGE,
   },
   map = {
      summary = "Returns records: what `f` returns for each row.",
      parameters = { { "f", "string|" .. READER, "A function, or the name of a field." } },
      result = ROWS, example = making("events", 'map("user")'), page = PAGE,
   },
   map_to_pair = {
      summary = "Returns pairs: the key and the value that `f` returns for each row.",
      parameters = { { "f", READER .. ", tidemill.Value", "Returns a key and a value." } },
      result = ROWS,
      example = making("lines", "map_to_pair(function(line) return line, #line end)"), page = PAGE,
   },
   filter = {
      summary = "Returns the rows for which `f` returns true.",
      parameters = { { "f", "string|" .. READER, "A function, or the name of a field." } },
      result = ROWS,
      example = making("events", "filter(function(e) return e.amount > 100 end)"), page = PAGE,
   },
   distinct = {
      summary = "Per batch: returns the first occurrence of each row. Across batches, use "
         .. "`drop_duplicates()` on the stream.",
      parameters = {}, result = ROWS, example = making("lines", "distinct()"), page = PAGE,
   },
   sort_by = {
      summary = "Per batch: returns the rows sorted by a key; rows with equal keys keep their "
         .. "order. Across batches, use `top_keys(n)` or `in_time_order()` on the stream.",
      parameters = {
         { "f", "string|string[]|" .. READER,
            "A function that returns the key, the name of a field, or a list of names." },
         { "options?" },
      },
      result = ROWS,
      options = {
         descending = {
            type = "boolean", otherwise = "false", help = "Puts the largest key first.",
         },
      },
      example = making("events", 'sort_by("amount", { descending = true })'), page = PAGE,
   },
   group = {
      summary = "Per batch: returns pairs sorted by key, each with the list of the key's values "
         .. "(with `f`, of its rows). Across batches, use `tumbling(size):list()` on the stream.",
      parameters = {
         { "f?", "string|string[]|" .. READER, "A function that returns the key, the name of a "
            .. "field, or a list of names. Pairs need none." },
      },
      result = ROWS, example = making("events", 'group("user")'), page = PAGE,
   },
   join = {
      summary = "Per batch: returns (key, `{left =, right =}`) for each left and right value of a "
         .. "key, sorted by key. Across batches, use `join` with `within` on the streams. Both "
         .. "sides must be pairs.",
      parameters = { { "other", ROWS, "The right rows." } }, result = ROWS,
      example = making("amounts", "join(rows:group())"), page = PAGE,
   },
}

return {
   summary = "The rows of a batch, for functions that get a whole batch.",
   classes = {
      Rows = {
         summary = "The rows of a batch. They may be larger than memory, can be read several "
            .. "times, and are valid only until the call that got them ends.",
      },
      Window = {
         summary = "The window of a result, as a function of the script gets it.",
         fields = {
            start_ms = { shape = "integer", required = true,
               help = "The start of the window, in milliseconds since 1970." },
            end_ms = { shape = "integer", required = true,
               help = "The end of the window, in milliseconds since 1970." },
            filled = { shape = "boolean", help = "True if the option `fill` made the result." },
         },
      },
   },
   methods = {
      Rows = rows,
      Window = {
         format = {
            summary = "The start of the window as a string, in the window's time zone.",
            parameters = { { "format?", "string", "As for `mill.format_time`." } },
            result = "string", page = "operators/windows.md#days-of-a-place",
            example = 'windows:sum():map_values(function(_, _, w) return w:format("%Y-%m") end)',
         },
      },
   },
}
