local PAGE = "operators/aggregates.md#per-batch"
local STREAM = "tidemill.Stream"
local TWO_VALUES = "fun(a: tidemill.Value, b: tidemill.Value): tidemill.Value"
local FOLD = { "f", "tidemill.Native|" .. TWO_VALUES,
   "An associative and commutative function, or a built-in one such as `mill.sum`." }

local stream = {
   per_batch = {
      summary = "Says that the next steps are meant to see one batch at a time. `count`, `reduce`, "
         .. "`top`, `cogroup` and plain joins need it, unless they follow a per-batch aggregate or "
         .. "a window over batches. Of changing rows, it keeps each new version.",
      parameters = {}, result = STREAM, example = "lines:per_batch()", page = PAGE,
   },
   count = {
      summary = "Per batch: emits the number of elements, or 0 for an empty batch. Across batches, "
         .. "use `running():count()` or `tumbling(size):count()` after `key_by`.",
      parameters = {}, result = STREAM, example = "lines:per_batch():count()", page = PAGE,
      can = { in_cluster_instead = 'ALL:tumbling("10s"):count()' },
   },
   reduce = {
      summary = "Per batch: folds the records into one, two at a time. Across batches, use "
         .. "`running():reduce(f)` or `tumbling(size):reduce(f)` after `key_by`. An empty batch "
         .. "emits nothing.",
      parameters = { FOLD }, result = STREAM,
      example = "amounts:values():per_batch():reduce(mill.max)", page = PAGE,
      can = { in_cluster_instead = 'ALL:tumbling("10s"):reduce(f)' },
   },
   count_by_value = {
      summary = "Per batch: emits (record, count) for each distinct record. Across batches, use "
         .. "`key_by(f):running():count()`. The records must be valid keys.",
      parameters = {}, result = STREAM,
      example = "lines:flat_map(mill.words):count_by_value()", page = PAGE,
   },
   reduce_by_key = {
      summary = "Per batch: folds the values of each key into one, two at a time. Across batches, "
         .. "use `running():reduce(f)` or `tumbling(size):reduce(f)`.",
      parameters = { FOLD }, result = STREAM,
      example = "amounts:reduce_by_key(mill.sum)", page = PAGE,
      can = { reduces_pairs = true },
   },
   count_by_key = {
      summary = "Per batch: emits (key, count) for each key. Across batches, use "
         .. "`running():count()` or `tumbling(size):count()`.",
      parameters = {}, result = STREAM, example = "amounts:count_by_key()", page = PAGE,
   },
   combine_by_key = {
      summary = "Per batch: combines the values of each key in an accumulator of any type. Across "
         .. "batches, use `running():aggregate{...}` or `tumbling(size):aggregate{...}`.",
      parameters = {
         { "create", "fun(value: tidemill.Value): tidemill.Value",
            "Creates an accumulator from a key's first value." },
         { "add", "fun(running: tidemill.Value, value: tidemill.Value): tidemill.Value?",
            "Adds another value. It may modify the accumulator and return nothing." },
         { "merge", TWO_VALUES .. "?", "Merges the accumulators of two workers." },
      },
      result = STREAM,
      example = [[
amounts:combine_by_key(function(n) return { n, n } end,
   function(range, n) return { math.min(range[1], n), math.max(range[2], n) } end,
   function(a, b) return { math.min(a[1], b[1]), math.max(a[2], b[2]) } end)]],
      page = PAGE,
   },
   summarize_by_key = {
      summary = "Per batch: emits a row of several aggregates for each key. Across batches, use "
         .. "`running():summarize{...}` or `tumbling(size):summarize{...}`.",
      parameters = {
         { "aggregates", "table<string, tidemill.Native>", "Up to 50 aggregates, by field name." },
      },
      result = STREAM,
      example = [[
events:key_by("user"):summarize_by_key { n = mill.count(), high = mill.max("amount") }]],
      page = "operators/aggregates.md#rows-of-several-aggregates",
   },
   group_by_key = {
      summary = "Per batch: emits each key with the list of its values, in input order. Across "
         .. "batches, use `tumbling(size):list()` or `session(gap):list()`.",
      parameters = {}, result = STREAM, example = "amounts:group_by_key()", page = PAGE,
      can = {
         packs_values = true,
         if_slow = "group_by_key keeps every value; reduce_by_key and summarize_by_key keep one",
      },
   },
   cogroup = {
      summary = "Per batch: emits each key with its values from two streams, as `{left = {...}, "
         .. "right = {...}}`. Across batches, use `union(other):tumbling(size):list()`.",
      parameters = { { "other", STREAM, "The right stream of pairs." } }, result = STREAM,
      example = "amounts:per_batch():cogroup(others)", page = PAGE,
      can = { in_cluster_instead = ':tumbling("10s"):list()' },
   },
   top = {
      summary = "Per batch: emits the `n` largest elements, largest first. Across batches, use "
         .. "`top_keys(n)` to rank the results of windows or of `running()`, or "
         .. "`tumbling(size):top(n, f)` to rank the values of each key. Pairs remain pairs.",
      parameters = {
         { "n", "integer", "How many elements, up to 1,000,000." },
         { "f", "string|fun(record_or_key: tidemill.Value, value: tidemill.Value, window: "
            .. "tidemill.Window): tidemill.Value",
            "The name of a field, or a function that returns what to rank by." },
      },
      result = STREAM, example = 'events:per_batch():top(3, "amount")', page = PAGE,
      can = { in_cluster_instead = 'ALL:tumbling("10s"):top(n, f)' },
   },
}

return {
   summary = "Per batch: counts, reduces, groups and ranks records. Across batches, use "
      .. "`running()` or a window.",
   cluster_limits = {
      {
         of = "`group_by_key` on the results of windows",
         way = '`:tumbling(slide):list()`, with the slide or size of those windows',
      },
   },
   depends_on = "batches",
   stages = { lists = "lists", tables = "tables", top = "top" },
   code = { streams = "per_batch", stream_methods = "lists" },
   differences = {
      per_batch = {
         of = "`count`, `reduce`, `top`, `cogroup`, or a join of events without options",
         v1 = "it sees one batch at a time.",
         v2 = "it is refused, except after `per_batch()`, a per-batch aggregate or a window over "
            .. "batches.",
         write = "Use `running()`, a window, `latest()` or `within`; or put `per_batch()` first.",
      },
      compared_text = {
         of = "a list, or a string other than a date, in `min`, `max` or `top`",
         v1 = "the job warns, because it was a dead letter before 0.5.0.",
         v2 = "the job does not warn.",
         write = "No change is needed.",
      },
      different_windows = {
         of = "a join or `cogroup` of different windows, or of keys shifted to another window",
         v1 = "their rows do not match.", v2 = "it is refused.",
         write = "Give both streams the same windows, or drop the windows with `map_to_pair`.",
      },
      windows_wait = {
         of = "a join or `cogroup` of windows that may close in different batches",
         v1 = "those results do not match.",
         v2 = "each window waits until it has closed on both sides.",
         write = "No change is needed.",
      },
   },
   methods = { Stream = stream },
}
