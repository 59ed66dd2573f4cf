--- What to write in place of methods of Spark, Kafka Streams or Flink. The message about an unknown
--- method ends with this advice.
local M = {}

local ROWS = "take(10) at the prompt; in a job, print(10)"
local SORT = "top(10, function(r) return r.number end), or for all of a batch "
   .. "transform(function(rows) return rows:sort_by(function(r) return r.number end) end)"
local LATEST = "latest(), which keeps the last value of each key as a changing row"
local RANK = "top_keys(10) for the largest of all current rows, or top(10, f) for those of a batch"
local CHANGES = "changes(), which gives { key =, old =, new = } for each change of a row"

local SORT_ANYWHERE = SORT .. '; at the prompt, sort_by("number")'

--- The methods that only the prompt has (api/questions.lua), with what a job's script uses instead.
M.IN_A_JOB = {
   collect = "for_each_batch(function(rows) ... end), where rows:collect() has a batch's rows",
   export = 'to_files("folder", { format = "csv" })',
   first = "print(1) to see a row of each batch, or drop_duplicates() for the first of each key",
   plot = 'chart("title"), and start the job with --http',
   select = 'map(r -> mill.pick(r, "name", "number")); on pairs, map_values with that function',
   sort_by = SORT,
   summarize = 'key_by("city"):running():summarize { n = mill.count() } for the totals so far, '
      .. 'with key_by in place of `by`. For one total, use key_by(r -> "all"); for totals by the '
      .. 'hour, event_time("time"):key_by("city"):tumbling("1h"):summarize{...}',
   take = "print(10) to see rows of each batch, or top_keys(10) after a window or running() for "
      .. "the largest",
}

local COUNTERPARTS = {
   agg = "an aggregate of windows, such as count(), avg(f) or aggregate{...}",
   deduplicate = "drop_duplicates() for the first record of each key, or latest() for the last",
   dense_rank = RANK,
   distinct = "drop_duplicates(), or count_by_value() with how often each occurs",
   foreach = "for_each_batch(function(rows) ... end)",
   foreach_batch = "for_each_batch(function(rows) ... end)",
   foreach_rdd = "for_each_batch(function(rows) ... end)",
   group_by = "key_by(function(r) return r.name end), then group_by_key, a window or another "
      .. 'operator by key; at the prompt, summarize { n = mill.count(), by = "name" }',
   head = ROWS,
   ktable = LATEST,
   left_join = "left_outer_join(other)",
   limit = ROWS,
   order_by = SORT_ANYWHERE,
   pattern = 'match({ { "name", f }, ... }, { within = "10m" }), on pairs with event_time',
   rank = RANK,
   receiver_stream = 'program{"./receiver.py"}, which reads what a program prints',
   retract = "latest() of pairs, in which a null withdraws the row of its key",
   row_number = RANK,
   select_key = "map_keys(function(key, value) return value.name end) on pairs, or key_by(f)",
   show = ROWS,
   sort = SORT_ANYWHERE,
   sort_by_key = SORT_ANYWHERE,
   suppress = 'a window without emit = "update", which gives each result once',
   to_changelog_stream = CHANGES,
   to_retract_stream = CHANGES,
   to_stream = "updates(), which gives each new version of a row, or changes()",
   to_table = LATEST,
   top_n = RANK,
   upsert = LATEST .. ", or an output with the option key",
   where = "filter(function(r) return r.number > 0 end)",
   windowed_by = 'tumbling("10m"), sliding or session, on pairs with event_time',
   with_column = "map(function(r) return { name = r.name, new = r.number * 2 } end)",
   with_watermark = 'event_time("field", { max_delay = "10m" })',
   write_stream = 'to_files("folder") or print()',
}

for _, name in ipairs { "avg", "count_distinct", "max", "min", "stddev", "sum" } do
   local own = name:gsub("^count_", "")
   COUNTERPARTS[name] = ('running():%s("field") for all input so far, or tumbling("1h"):%s("field")'
      .. " for each hour, after key_by"):format(own, own)
end

--- As names are written here: groupByKey is group_by_key.
local function snake_case(name)
   return (name:gsub("(%l)(%u)", "%1_%2"):lower())
end

--- @param methods table? of the object that has no such method
--- @return string? what to write instead
function M.find(name, methods)
   local own = snake_case(name)
   if own ~= name and methods and rawget(methods, own) then return own end
   return COUNTERPARTS[own] or M.IN_A_JOB[own]
end

return M
