local PAGE = "operators/whole_batches.md"
local BATCHES, PARTITIONS = PAGE .. "#whole-batches", PAGE .. "#partitions"
local STREAM = "tidemill.Stream"
local GROUPS = { "whole_batch" }
local IN_CLUSTER = { in_cluster_instead = 'ALL:tumbling("10s"):list():map_values(f)' }

--- The parameter `f` of a transform.
---@param rows string the first parameters of that function
local function transformer(rows)
   return { "f", "fun(" .. rows .. ", time: integer, epoch: integer): "
      .. "tidemill.Rows|tidemill.Value[]", "Called once for each batch. Returns rows, or a list." }
end

local stream = {
   transform = {
      summary = "Per batch: calls a function with all rows, and emits the rows that it returns. "
         .. "Across batches, use `tumbling(size):list()` or `map_with_state(f)`.",
      parameters = { transformer "rows: tidemill.Rows", { "options?" } },
      result = STREAM, groups = GROUPS,
      example = 'events:transform(function(rows) return rows:sort_by("amount") end)',
      page = BATCHES, can = IN_CLUSTER,
   },
   transform_with = {
      summary = "Per batch: calls a function with the rows of two streams, and emits the rows that "
         .. "it returns. Across batches, use `join` with `within`, or "
         .. "`union(other):map_with_state(f)`.",
      parameters = {
         { "other", STREAM, "The second stream." },
         transformer "rows: tidemill.Rows, other: tidemill.Rows", { "options?" },
      },
      result = STREAM, groups = GROUPS,
      example = "amounts:transform_with(others, function(rows, other) return rows:join(other) end)",
      page = BATCHES, can = IN_CLUSTER,
   },
   map_partitions = {
      summary = "Per batch: calls a function for each partition, which emits any number of rows. "
         .. "Across batches, use `map_with_state(f)`.",
      parameters = {
         { "f", "fun(next_row: (fun(): tidemill.Value, tidemill.Value, tidemill.Value), "
            .. "emit: fun(record_or_key: tidemill.Value, value?: tidemill.Value, window?: table))",
            "Gets an iterator over the partition's rows, and `emit`." },
         { "options?" },
      },
      result = STREAM, groups = GROUPS,
      example = [[
lines:map_partitions(function(next_line, emit)
   for line in next_line do emit(#line) end
end)]],
      page = PARTITIONS,
   },
   glom = {
      summary = "Per batch: emits each partition as a list, in which a pair is `{key, value}`. "
         .. "Across batches, use `tumbling(size):list()`.",
      parameters = {}, result = STREAM, example = "lines:glom()", page = PARTITIONS,
   },
   repartition = {
      summary = "Per batch: spreads the elements evenly over `n` partitions, for `map_partitions` "
         .. "and `glom`. Across batches, use `key_by(f)` and a window to group records.",
      parameters = { { "n", "integer", "How many partitions, up to 4096." } },
      result = STREAM, example = "lines:repartition(4)", page = PARTITIONS, depends_on = false,
   },
}

local mill = {
   transform = {
      summary = "Per batch: calls a function with the rows of several streams, and emits the rows "
         .. "that it returns. Across batches, use `union(...):map_with_state(f)`.",
      parameters = {
         { "streams", STREAM .. "[]", "1 to 16 streams." },
         transformer "list: tidemill.Rows[]", { "options?" },
      },
      result = STREAM, groups = GROUPS,
      example = [[
mill.transform({ amounts, others }, function(list) return list[1]:join(list[2]) end)]],
      page = BATCHES,
   },
}

return {
   summary = "Per batch: passes all rows, or those of a partition, to one function call. Across "
      .. "batches, use a window or `map_with_state(f)`.",
   depends_on = "batches",
   stages = { batches = "batches", partitions = "partitions" },
   code = { mill = "functions" },
   groups = {
      whole_batch = {
         summary = "For a function that gets all rows of a batch or a partition.",
         page = BATCHES,
         options = {
            gives = {
               type = "choice", "records", "pairs", otherwise = "the same as the input",
               help = "Whether the function produces records or pairs.",
            },
            timeout = {
               type = "duration", default = "60s",
               help = "The CPU time limit of one call.",
            },
         },
      },
   },
   methods = { Stream = stream, mill = mill },
}
