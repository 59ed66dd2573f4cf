local PAGE = "operators/windows.md"
local AGGREGATES = PAGE .. "#aggregates"
local STREAM, WINDOWS = "tidemill.Stream", "tidemill.Windows"
local READER = "string|fun(value: tidemill.Value, key: tidemill.Value): tidemill.Value"

local VALUE = { "f?", READER,
   "The name of a field, or a function of the value and the key. Without it, the value itself." }
local NUMBER = { "f?", READER,
   "The name of a field, or a function that returns a number. Without it, the value itself." }

--- The first parameter of an aggregate whose second one takes its place if it is left out.
---@param second string the type of that parameter
local function number_or(second) return { "f", second .. "|nil|" .. READER, NUMBER[3] } end

local stream = {
   tumbling = {
      summary = "Groups pairs into windows of event time that follow each other without overlap. "
         .. "An aggregate, such as `:count()`, must follow.",
      parameters = {
         { "size", "string", 'A duration such as `"10s"`; or `"1w"`, `"month"` or `"1month"`.' },
         { "options?" },
      },
      result = WINDOWS,
      groups = { "corrections", "fill" },
      options = {
         emit = {
            type = "choice", default = "final", "final", "update",
            help = '`"final"` gives a result once, when its window closes. `"update"` gives the '
               .. "value so far after each batch that changed the window.",
         },
         zone = {
            type = "any", shape = "string|fun(key: tidemill.Value): string", otherwise = "UTC",
            help = 'The time zone in which days begin, such as `"Europe/Copenhagen"` or '
               .. '`"+08:00"`; or a function that returns the zone of a key. The size must then '
               .. 'divide a day, or be `"1w"` or `"month"`.',
            fixed = "The job refuses another zone while the windows have state.",
         },
         starts_at = {
            type = "string", otherwise = "midnight, on Monday or the 1st",
            help = 'When windows begin, on the clocks of the zone: `"06:00"`. Weeks also take '
               .. '`"Sunday"` or `"Sunday 06:00"`, and months `"15th"` or `"15th 06:00"`, up to '
               .. "the 28th. The sizes are those of `zone`.",
            fixed = "The job refuses another start while the windows have state.",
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
      summary = "Puts pairs into a window that never ends. With an aggregate, each batch gives the "
         .. "keys that had records, with their result over all input so far.",
      parameters = { { "options?" } },
      result = WINDOWS,
      options = {
         ttl = {
            type = "duration", min = 1, otherwise = "keys are kept for ever",
            help = "Forgets a key that had no record for longer than this: by event time if the "
               .. "stream has one, else by the clock. The key's next record starts from zero.",
         },
      },
      example = 'amounts:running { ttl = "1h" }:sum()',
      page = PAGE .. "#running-results",
   },
   by_window = {
      summary = "Groups the results of tumbling or sliding windows by their key and the window "
         .. "that they have. An aggregate, such as `:sum()`, must follow.",
      parameters = {}, result = WINDOWS,
      example = 'windows:sum():map_keys(function() return "all" end):by_window():sum()',
      page = PAGE .. "#grouping-results-again",
   },
   top_keys = {
      summary = "Keeps the `n` largest results of each tumbling or sliding window, largest first; "
         .. "or the `n` largest of all changing rows.",
      parameters = {
         { "n", "integer", "How many keys, up to 1,000,000." },
         { "f?", "{ as_list: boolean? }|" .. READER, "The name of a field, or a function that "
            .. "returns the number to rank by. Without it, the values are ranked.",
            can_be_skipped = true },
         { "options?" },
      },
      result = STREAM,
      options = {
         as_list = {
            type = "boolean", otherwise = "false",
            help = 'Gives one row for each window, with the key `"all"` and a list. An element is '
               .. "`{key =, value =}`; or, if the value is a table of fields without one named "
               .. "`key`, these fields and `key`.",
         },
      },
      example = "windows:sum():top_keys(10)",
      page = PAGE .. "#the-largest-keys",
   },
}

local windows = {
   count = {
      summary = "Counts the records of each key and window.",
      parameters = {}, result = STREAM, example = "windows:count()", page = AGGREGATES,
   },
   sum = {
      summary = "Adds up the numbers of each key and window.",
      parameters = { NUMBER }, result = STREAM, example = "windows:sum()", page = AGGREGATES,
   },
   min = {
      summary = "Gives the smallest number of each key and window.",
      parameters = { NUMBER }, result = STREAM, example = "windows:min()", page = AGGREGATES,
   },
   max = {
      summary = "Gives the largest number of each key and window.",
      parameters = { NUMBER }, result = STREAM, page = AGGREGATES,
      example = 'events:key_by("device"):tumbling("1m"):max("temperature")',
   },
   avg = {
      summary = "Gives the average of the numbers of each key and window.",
      parameters = { NUMBER }, result = STREAM, example = "windows:avg()", page = AGGREGATES,
   },
   first = {
      summary = "Gives the earliest value of each key and window, by time and then by position.",
      parameters = { VALUE }, result = STREAM, example = "windows:first()", page = AGGREGATES,
   },
   last = {
      summary = "Gives the latest value of each key and window, by time and then by position.",
      parameters = { VALUE }, result = STREAM, example = "windows:last()", page = AGGREGATES,
   },
   count_distinct = {
      summary = "Counts the different values of each key and window, exactly.",
      parameters = { VALUE }, result = STREAM, page = AGGREGATES,
      example = 'events:key_by("url"):tumbling("1h"):count_distinct("user")',
   },
   distinct = {
      summary = "Counts the different values of each key and window, as `count_distinct` does.",
      parameters = { VALUE }, result = STREAM, example = "windows:distinct()", page = AGGREGATES,
   },
   approx_distinct = {
      summary = "Estimates the number of different values of each key and window, in at most "
         .. "16 KiB. The standard error is 0.81 %.",
      parameters = { VALUE }, result = STREAM,
      example = 'events:key_by("url"):tumbling("1h"):approx_distinct("user")',
      page = "percentiles.md#different-values",
   },
   stddev = {
      summary = "Gives the standard deviation of the numbers of each key and window, as a sample.",
      parameters = { NUMBER }, result = STREAM, example = "windows:stddev()",
      page = "percentiles.md#standard-deviation",
   },
   percentile = {
      summary = "Gives a percentile of the numbers of each key and window, within 0.8 % or "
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
      summary = "Gives a row of percentiles for each key and window: `{p50 =, p99 =}`.",
      parameters = {
         number_or "number[]", { "percents?", "number[]", "Up to 100 numbers from 0 to 100." },
         { "options?" },
      },
      groups = { "percentile" },
      result = STREAM, example = "windows:percentiles { 50, 95, 99 }",
      page = "percentiles.md#percentiles",
   },
   histogram = {
      summary = "Gives a row for each key and window that counts the numbers up to each bound: "
         .. "`{le_10 =, le_100 =, le_inf =}`.",
      parameters = { number_or "number[]", { "bounds?", "number[]", "Up to 100 upper bounds." } },
      result = STREAM, example = "windows:histogram { 10, 100 }",
      page = "percentiles.md#histograms",
   },
   summarize = {
      summary = "Gives a row of several aggregates for each key and window.",
      parameters = {
         { "aggregates", "table<string, tidemill.Native>", "Up to 50, by their field in the row." },
      },
      result = STREAM,
      example = "windows:summarize { n = mill.count(), high = mill.max() }",
      page = "operators/aggregates.md#rows-of-several-aggregates",
   },
   top = {
      summary = "Gives a list of the `n` largest values of each key and window, largest first. Of "
         .. "equal values, the earlier one comes first.",
      parameters = { { "n", "integer", "How many values, up to 1,000,000." }, NUMBER,
         { "options?" } },
      result = STREAM,
      groups = { "migration" },
      options = {
         ties = {
            type = "boolean", otherwise = "false",
            help = "`top` also gives all further values that are as large as the last one.",
         },
      },
      example = 'events:key_by("user"):tumbling("1h"):top(3, "amount")',
      page = AGGREGATES,
   },
   list = {
      summary = "Gives all values of each key and window as a list, by time and then by position.",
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
            "It must be associative and commutative. `mill.sum` and the like can replace it." },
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
   stages = { elements = "elements", fill = "fill", sessions = "sessions", windows = "windows" },
   code = { stream_methods = "methods", window_kinds = "methods:KINDS" },
   groups = {
      corrections = {
         summary = "Lets late records correct the results of windows.",
         page = "late-records.md#correcting-results",
         options = {
            correct_for = {
               type = "duration", otherwise = "results are never corrected",
               help = "A window stays for this long after its end, and gives its result again "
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
               help = "A key that has had a result gets a row for each window without one. "
                  .. '`"previous"` repeats its last result. Anything else is the value of the row: '
                  .. "`0`, `mill.null`, `{ n = 0 }`.",
            },
            fill_for = {
               type = "duration", otherwise = "100 windows",
               help = "How long after a key's last result windows are filled; at most 100,000 "
                  .. "windows.",
            },
            fill_gaps_only = {
               type = "boolean", otherwise = "false",
               help = "Fills only between two results of a key, and only if the whole gap is at "
                  .. "most `fill_for`.",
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
               help = "Joins the accumulators of two workers or batches. It returns the joined "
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
