local PAGE = "operators/batch_windows.md"
local STREAM = "tidemill.Stream"
local TWO_VALUES = "fun(a: tidemill.Value, b: tidemill.Value): tidemill.Value"

local SIZE = { "size", "string", "The length of a window: a multiple of the batch interval." }
local SLIDE = { "slide?", "string",
   "The time between two results: a multiple of the batch interval. The default is one batch." }

--- (f, size, slide, options), or (f, inverse, size, slide, options).
local REDUCING = {
   { "f", "tidemill.Native|" .. TWO_VALUES,
      "An associative and commutative function, or a built-in one such as `mill.sum`." },
   { "inverse", "string|" .. TWO_VALUES, "Undoes `f` for the values that left the window. If you "
      .. "omit it, `size` is the second argument.", can_be_skipped = true },
   { "size?", "string", SIZE[3] },
   { "slide?", "string|table", SLIDE[3] },
   { "options?" },
}

local stream = {
   window = {
      summary = "Emits the elements of all batches of a window, as one batch.",
      parameters = { SIZE, SLIDE }, result = STREAM,
      example = 'lines:window("30s", "10s")', page = PAGE,
      can = { in_cluster_instead = "ALL:sliding(size, slide):list()" },
   },
   count_by_window = {
      summary = "Emits the number of elements in the batches of a window; 0 for an empty window.",
      parameters = { SIZE, SLIDE }, result = STREAM,
      example = 'lines:count_by_window("30s", "10s")', page = PAGE,
      can = { in_cluster_instead = "ALL:sliding(size, slide):count()" },
   },
   count_by_value_and_window = {
      summary = "Emits (record, count) for each distinct record in the batches of a window.",
      parameters = { SIZE, SLIDE }, result = STREAM,
      example = 'lines:count_by_value_and_window("30s", "10s")', page = PAGE,
      can = {
         in_cluster_instead = ":key_by(function(v) return v end):sliding(size, slide):count()",
      },
   },
   reduce_by_window = {
      summary = "Folds the records in the batches of a window into one, two at a time. An empty "
         .. "window emits nothing.",
      parameters = REDUCING, result = STREAM, groups = { "migration" },
      example = 'amounts:values():reduce_by_window(mill.max, "30s", "10s")', page = PAGE,
      can = { in_cluster_instead = "ALL:sliding(size, slide):reduce(f)" },
   },
   reduce_by_key_and_window = {
      summary = "Folds the values of each key in the batches of a window into one, two at a time.",
      parameters = REDUCING, result = STREAM, groups = { "migration" },
      options = {
         filter = {
            type = "function", shape = "fun(key: tidemill.Value, value: tidemill.Value): boolean?",
            otherwise = "all keys stay",
            help = "Drops a key from the results and from the state unless this function returns "
               .. "true. Requires an inverse function.",
         },
      },
      example = 'amounts:reduce_by_key_and_window(mill.sum, "30s", "10s")', page = PAGE,
      can = { in_cluster_instead = ":sliding(size, slide):reduce(f)" },
   },
   group_by_key_and_window = {
      summary = "Emits pairs of a key and the list of its values in the batches of a window.",
      parameters = { SIZE, SLIDE }, result = STREAM,
      example = 'amounts:group_by_key_and_window("30s", "10s")', page = PAGE,
      can = { in_cluster_instead = ":sliding(size, slide):list()", packs_values = true },
   },
}

return {
   summary = "Groups batches into windows, as Spark Streaming does.",
   depends_on = "batches",
   needs = { "operators/aggregates", "operators/windows" },
   stages = { inverse = "inverse" },
   code = { streams = "methods" },
   methods = { Stream = stream },
}
