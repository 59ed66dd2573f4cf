local PAGE = "operators/windows.md"
local AGGREGATES = PAGE .. "#aggregates"
local STREAM, WINDOWS = "tidemill.Stream", "tidemill.Windows"
local READER = "string|fun(value: tidemill.Value, key: tidemill.Value): tidemill.Value"

local VALUE = { "f?", READER,
   "The name of a field, or a function of the value and the key. The default is the value itself." }
local NUMBER = { "f?", READER,
   "The name of a field, or a function that returns a number. The default is the value itself." }
local ORDERED = { "f?", READER, "The name of a field, or a function that returns a number, a "
   .. "string or a list. The default is the value itself." }

--- The first parameter of an aggregate whose second one takes its place if it is left out.
---@param second string the type of that parameter
local function number_or(second) return { "f", second .. "|nil|" .. READER, NUMBER[3] } end

local stream = {
   tumbling = {
      summary = "Groups pairs into consecutive, non-overlapping windows of event time. An "
         .. "aggregate, such as `:count()`, must follow.",
      parameters = {
         { "size", "string", 'A duration such as `"10s"`; or `"1w"`, `"month"` or `"1month"`.' },
         { "options?" },
      },
      result = WINDOWS,
      groups = { "corrections", "fill" },
      options = {
         emit = {
            type = "choice", default = "final", "final", "update",
            help = '`"final"` emits a result once, when its window closes. `"update"` emits the '
               .. "result so far after each batch that changed the window.",
         },
         zone = {
            type = "any", shape = "string|fun(key: tidemill.Value): string", otherwise = "UTC",
            help = 'The time zone in which days begin, such as `"Europe/Copenhagen"` or '
               .. '`"+08:00"`; or a function that returns the zone of a key. The size must then '
               .. 'divide a day, or be `"1w"` or `"month"`.',
            fixed = "The zone cannot change while the windows have state.",
         },
         starts_at = {
            type = "string", otherwise = "midnight, on Monday or the 1st",
            help = 'The local time at which windows start, such as `"06:00"`. Weeks also accept '
               .. '`"Sunday"` or `"Sunday 06:00"`, and months `"15th"` or `"15th 06:00"`, up to '
               .. "the 28th. The size is restricted as with `zone`.",
            fixed = "The start cannot change while the windows have state.",
         },
      },
      example = 'amounts:tumbling("1d", { zone = "+08:00" }):sum()',
      page = PAGE .. "#windows",
   },
   sliding = {
      summary = "Groups pairs into windows of event time that overlap. An aggregate, such as "
         .. "`:count()`, must follow.",
      parameters = {
         { "size", "string", 'The length of a window, such as `"1m"`.' },
         { "slide", "string", "The time from one window's start to the next; at most the size." },
         { "options?" },
      },
      result = WINDOWS,
      groups = { "corrections", "fill" },
      example = 'amounts:sliding("1m", "10s"):avg()',
      page = PAGE .. "#windows",
   },
   session = {
      summary = "Groups the pairs of each key into sessions, which end at a pause in event time. "
         .. "An aggregate, such as `:count()`, must follow.",
      parameters = {
         { "gap", "string", 'The longest pause within a session, such as `"30m"`.' },
         { "options?" },
      },
      result = WINDOWS,
      groups = { "corrections" },
      example = 'amounts:session("30m"):count()',
      page = PAGE .. "#windows",
   },
   running = {
      summary = "Groups pairs into a window that never ends, for results over all input so far. An "
         .. "aggregate, such as `:sum()`, must follow. Each batch emits the keys that received "
         .. "records.",
      parameters = { { "options?" } },
      result = WINDOWS,
      options = {
         ttl = {
            type = "duration", min = 1, default = "forever", forever = true,
            help = "Deletes the state of a key that has no record for longer than this, so its "
               .. "next record starts from zero. Outputs keep its row, but later aggregates lose "
               .. "it, and `changes` reports it. Measured in event time if the stream has one, "
               .. "otherwise by the clock.",
         },
      },
      example = 'amounts:running { ttl = "1h" }:sum()',
      page = PAGE .. "#running-results",
   },
   by_window = {
      summary = "Groups the results of tumbling or sliding windows again, by key and window. An "
         .. "aggregate, such as `:sum()`, must follow.",
      parameters = {}, result = WINDOWS,
      example = 'windows:sum():map_keys(function() return "all" end):by_window():sum()',
      page = PAGE .. "#grouping-results-again",
   },
   top_keys = {
      summary = "Keeps the `n` largest results of each tumbling or sliding window, largest first. "
         .. "After `running()` or other changing rows, it ranks all current rows. On a tie, the "
         .. "smaller key comes first.",
      parameters = {
         { "n", "integer", "How many keys, up to 1,000,000." },
         { "f?", "table|" .. READER, "The name of a field, or a function that "
            .. "returns the number, string or list to rank by. Without it, the values are ranked.",
            can_be_skipped = true },
         { "options?" },
      },
      result = STREAM,
      options = {
         as_list = {
            type = "boolean", otherwise = "false",
            help = 'Emits one row for each window, with the key `"all"` and a list of `{key =, '
               .. "value =}`. If a value is a table of fields with no field `key`, its element "
               .. "contains those fields plus `key`. With `partition_by`, each group has a row, "
               .. "and is its key.",
         },
         partition_by = {
            type = "any", shape = "string[]|" .. READER, otherwise = "one group",
            help = "Ranks each group separately. It is a name, a list of names, or a function of "
               .. "the value and the key. A name is that of a part of the key, as given to "
               .. "`key_by`, or else of a field of the value.",
         },
         rank = {
            type = "any", shape = "boolean|string", otherwise = "false",
            help = "Adds the rank to each value, in the field `rank` or in the field with this "
               .. "name. A value without fields becomes `{value =, rank =}`.",
         },
         ties = {
            type = "boolean", otherwise = "false",
            help = "Also keeps all rows that tie with the last one. Tied rows share their rank.",
         },
      },
      example = "windows:sum():top_keys(10)",
      page = PAGE .. "#the-largest-keys",
   },
   late_records = {
      summary = "Gives the records that were late for the steps before it, each as "
         .. "`{operator =, key =, value =, time_ms =}`.",
      parameters = { { "options?" } },
      result = STREAM,
      options = {
         from = {
            type = "table", shape = STREAM .. "|" .. STREAM .. "[]", otherwise = "the sources",
            help = "Covers only the steps after this stream, or after these streams.",
         },
      },
      example = "windows:count():late_records()",
      page = "late-records.md#late-records-as-a-stream",
      is = "operator", code = "late_records", depends_on = "batches",
   },
   rank_row = {
      summary = "Changes the key of a row before and after the ranking of top_keys.",
      is_hidden = true, is = "operator", code = "rank_rows:rank_row",
   },
}

local windows = {
   count = {
      summary = "Counts the records of each key and window.",
      parameters = { { "f?", READER, "The name of a field, or a function that says whether a "
         .. "record counts. By default, all do." } },
      result = STREAM, example = "windows:count()", page = AGGREGATES,
   },
   sum = {
      summary = "Adds up the numbers of each key and window.",
      parameters = { NUMBER }, result = STREAM, example = "windows:sum()", page = AGGREGATES,
   },
   min = {
      summary = "Emits the smallest value of each key and window.",
      parameters = { ORDERED }, result = STREAM, example = "windows:min()", page = AGGREGATES,
   },
   max = {
      summary = "Emits the largest value of each key and window.",
      parameters = { ORDERED }, result = STREAM, page = AGGREGATES,
      example = 'events:key_by("device"):tumbling("1m"):max("temperature")',
   },
   avg = {
      summary = "Emits the average of the numbers of each key and window.",
      parameters = { NUMBER }, result = STREAM, example = "windows:avg()", page = AGGREGATES,
   },
   first = {
      summary = "Emits the earliest value of each key and window, by time and then by input "
         .. "position.",
      parameters = { VALUE }, result = STREAM, example = "windows:first()", page = AGGREGATES,
   },
   last = {
      summary = "Emits the latest value of each key and window, by time and then by input "
         .. "position.",
      parameters = { VALUE }, result = STREAM, example = "windows:last()", page = AGGREGATES,
   },
   count_distinct = {
      summary = "Counts the distinct values of each key and window, exactly.",
      parameters = { VALUE }, result = STREAM, page = AGGREGATES,
      example = 'events:key_by("url"):tumbling("1h"):count_distinct("user")',
   },
   distinct = {
      summary = "Counts the distinct values of each key and window, as `count_distinct` does.",
      parameters = { VALUE }, result = STREAM, example = "windows:distinct()", page = AGGREGATES,
   },
   approx_distinct = {
      summary = "Estimates the number of distinct values of each key and window, in at most 16 "
         .. "KiB. The standard error is 0.81 %.",
      parameters = { VALUE }, result = STREAM,
      example = 'events:key_by("url"):tumbling("1h"):approx_distinct("user")',
      page = "percentiles.md#different-values",
   },
   stddev = {
      summary = "Emits the sample standard deviation of the numbers of each key and window.",
      parameters = { NUMBER }, result = STREAM, example = "windows:stddev()",
      page = "percentiles.md#standard-deviation",
   },
   percentile = {
      summary = "Emits a percentile of the numbers of each key and window, within 0.8 % or "
         .. "exactly.",
      parameters = {
         number_or "number", { "percent?", "number", "From 0 to 100: 99, not 0.99." },
         { "options?" },
      },
      result = STREAM, groups = { "percentile" },
      example = 'events:key_by("user"):tumbling("1m"):percentile("amount", 99)',
      page = "percentiles.md#percentiles",
   },
   percentiles = {
      summary = "Emits a row of percentiles for each key and window: `{p50 =, p99 =}`.",
      parameters = {
         number_or "number[]", { "percents?", "number[]", "Up to 100 numbers from 0 to 100." },
         { "options?" },
      },
      groups = { "percentile" },
      result = STREAM, example = "windows:percentiles { 50, 95, 99 }",
      page = "percentiles.md#percentiles",
   },
   histogram = {
      summary = "Emits a row for each key and window that counts the numbers up to each bound: "
         .. "`{le_10 =, le_100 =, le_inf =}`.",
      parameters = { number_or "number[]", { "bounds?", "number[]", "Up to 100 upper bounds." } },
      result = STREAM, example = "windows:histogram { 10, 100 }",
      page = "percentiles.md#histograms",
   },
   summarize = {
      summary = "Emits a row of several aggregates for each key and window, such as `mill.count`, "
         .. "`sum`, `avg`, `min`, `max`, `first`, `last`, `distinct` and `percentile`.",
      parameters = {
         { "aggregates", "table<string, tidemill.Native>", "Up to 50 aggregates, by field name." },
      },
      result = STREAM,
      example = "windows:summarize { n = mill.count(), high = mill.max() }",
      page = "operators/aggregates.md#rows-of-several-aggregates",
   },
   top = {
      summary = "Emits a list of the `n` largest values of each key and window, largest first. Of "
         .. "equal values, the earlier one comes first.",
      parameters = { { "n", "integer", "How many values, up to 1,000,000." }, ORDERED,
         { "options?" } },
      result = STREAM,
      groups = { "migration" },
      options = {
         ties = {
            type = "boolean", otherwise = "false",
            help = "Also includes all values that tie with the last one in the list.",
         },
      },
      example = 'events:key_by("user"):tumbling("1h"):top(3, "amount")',
      page = AGGREGATES,
   },
   list = {
      summary = "Emits all values of each key and window as a list, by time and then by input "
         .. "position.",
      parameters = { { "options?" } }, result = STREAM, groups = { "migration" },
      example = "windows:list()", page = AGGREGATES,
      can = {
         packs_values = true,
         if_slow = "list keeps every record; summarize, percentiles and top keep less, and "
            .. 'order = "time" needs no list to sort',
      },
   },
   reduce = {
      summary = "Folds the values of each key and window into one, two at a time.",
      parameters = {
         { "f", "tidemill.Native|fun(a: tidemill.Value, b: tidemill.Value): tidemill.Value",
            "An associative and commutative function, or a built-in one such as `mill.sum`." },
         { "options?" },
      },
      result = STREAM, groups = { "migration" },
      example = "windows:reduce(function(a, b) return a * b end)", page = AGGREGATES,
   },
   aggregate = {
      summary = "Computes a result for each key and window with an accumulator of any form.",
      parameters = {
         { "functions", "tidemill.Accumulator", "`init`, `add`, `merge` and maybe `result`." },
         { "options?" },
      },
      result = STREAM, groups = { "migration" },
      example = [[
windows:aggregate {
   init = function() return 0 end,
   add = function(squares, amount) return squares + amount ^ 2 end,
   merge = function(a, b) return a + b end,
   result = function(squares) return math.sqrt(squares) end,
}]],
      page = PAGE .. "#accumulators",
   },
}

return {
   summary = "Groups records into windows of event time.",
   needs = { "operators/changes" },
   differences = {
      dates_in_zones = {
         of = "a date without a time, in a window with `zone` or `starts_at`",
         v1 = "it is midnight in the zone of `event_time`, with a warning if that is another day.",
         v2 = "it is that day in the window's zone.",
         write = "For midnight in UTC, give `event_time` a function that returns "
            .. '`mill.time(e.day)`, and `unit = "ms"`.',
      },
      endless_fill = {
         of = "`fill` without `fill_for`",
         v1 = "a key is filled for 100 windows.",
         v2 = 'the default is `fill_for = "forever"`, and `fill_gaps_only` needs a duration.',
         write = "To forget keys that have stopped, set `fill_for`.",
      },
      count_with_condition = {
         of = "`count(f)` after a window or `running()`",
         v1 = "it ignores `f`, and warns.", v2 = "it counts the records for which `f` is true.",
         write = "To count all records, remove `f`.",
      },
      window_mistakes = {
         of = 'windows of windows that do not nest, `tumbling("7d")`, or a `correct_for` that no '
            .. "late record can reach",
         v1 = "the job runs.", v2 = "it is refused.", write = "Follow the message.",
      },
   },
   stages = { elements = "elements", fill = "fill", sessions = "sessions", windows = "windows" },
   stores_rows = {
      "running_sum", "running_count", "running_min", "running_max", "running_avg", "running_reduce",
   },
   code = { stream_methods = "methods", window_kinds = "methods:KINDS" },
   groups = {
      corrections = {
         summary = "Lets late records correct the results of windows.",
         page = "late-records.md#correcting-results",
         options = {
            correct_for = {
               type = "duration", otherwise = "results are never corrected", forever = "36500d",
               help = "Keeps a window for this long after its end, and emits its result again "
                  .. "whenever a late record changes it.",
            },
         },
      },
      fill = {
         summary = "Adds rows for the windows in which a key has no records.",
         page = PAGE .. "#filling-windows",
         options = {
            fill = {
               type = "any", shape = '"previous"|tidemill.Value', otherwise = "no rows are added",
               help = "After a key's first result, emits a row for each window in which the key "
                  .. 'has no result. `"previous"` repeats the last result. Any other value is used '
                  .. "as the result: `0`, `mill.null`, `{ n = 0 }`.",
            },
            fill_for = {
               type = "duration", forever = true, otherwise = '`"forever"`',
               help = "How long after a key's last result filling ends; at most 100,000 windows. "
                  .. 'With `"forever"`, the job warns if a key reaches that limit.',
            },
            fill_gaps_only = {
               type = "boolean", otherwise = "false",
               help = "Fills only between two results of a key, and only if the whole gap is at "
                  .. "most `fill_for`, which must be a duration.",
            },
         },
      },
   },
   classes = {
      Windows = {
         summary = "The windows of a stream of pairs. An aggregate turns them into a stream of "
            .. "(key, value, window).",
      },
      Accumulator = {
         summary = "The functions with which `aggregate` computes the result of a key and window.",
         fields = {
            init = {
               type = "function", required = true,
               shape = "fun(key: tidemill.Value): tidemill.Value",
               help = "Returns a new accumulator.",
            },
            add = {
               type = "function", required = true,
               shape = "fun(acc: tidemill.Value, value: tidemill.Value, key: tidemill.Value): "
                  .. "tidemill.Value?",
               help = "Adds a record. It returns the accumulator, or changes it and returns "
                  .. "nothing.",
            },
            merge = {
               type = "function", required = true,
               shape = "fun(a: tidemill.Value, b: tidemill.Value): tidemill.Value?",
               help = "Merges the accumulators of two workers or batches. It returns the merged "
                  .. "one, or changes `a` and returns nothing.",
            },
            result = {
               type = "function", otherwise = "the result is the accumulator",
               shape = "fun(acc: tidemill.Value, key: tidemill.Value, window: tidemill.Window): "
                  .. "tidemill.Value",
               help = "Returns the result of a window.",
            },
         },
      },
   },
   methods = { Stream = stream, Windows = windows },
}
