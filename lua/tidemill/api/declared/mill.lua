local NATIVE, VALUE = "tidemill.Native", "tidemill.Value"
local RECORD = { "record", VALUE, "a view or a table" }
local VIEWS = "records.md#a-record-is-a-view"
local SUMMARIZE = "operators/aggregates.md#rows-of-several-aggregates"

-- The first argument of an aggregate may be left out, and then the second takes its place.
local READER = "string|fun(value: tidemill.Value, key: tidemill.Value): tidemill.Value"
local READS = "the name of a field, or a function; omit it to use the value itself"

return {
   summary = "The functions of `mill` for arguments, records and aggregates.",
   differences = {
      one_clock = {
         of = "`mill.now()`, or `os.time()` or `os.date()` without a time, in a function",
         v1 = "it is the [batch time](clock.md#batch-time), with a warning when that is far ahead "
            .. "of the clock.",
         v2 = "it is the machine's time at which the batch began. Several batches may have the "
            .. "same time, and it is no multiple of the interval.",
         write = "For a time that differs in each batch, use the one that `transform` or "
            .. "`for_each_batch` passes to its function.",
      },
      large_integers = {
         of = "A field or key beyond 2^53",
         v1 = "it computes as in C: `/` drops the fraction, and overflow wraps around. Beyond 64 "
            .. 'bits, it computes as the nearest Lua number. Its `type` is `"cdata"`, and '
            .. "`tonumber` rounds it, as `mill.msgpack.encode` does beyond 64 bits.",
         v2 = '`+`, `-`, `*`, `%` and `sum` are exact, `/` keeps the fraction below 2^52, '
            .. 'its `type` is `"number"`, and `tonumber` keeps its digits. A result up to 2^53 '
            .. "is a Lua number, so `math.floor(e.ns / 1000) * 1000` is rounded.",
         write = "To round down, write `e.ns - e.ns % 1000`. "
            .. "For the rules of C, give the other operand `LL`: `e.ns / 1000000LL`. `lint` "
            .. "cannot see which fields are large, but `diff` shows the effect.",
      },
   },
   classes = {
      mill = { summary = 'What `require "tidemill.v2"` returns.' },
      ["mill.json"] = { summary = "Values as JSON text." },
      ["mill.msgpack"] = { summary = "Values as msgpack." },
      Native = {
         call = "fun(f?: string|function, more?: number|number[]): tidemill.Native",
         summary = "A built-in function that runs in C, such as `mill.sum` or `mill.words`. Pass "
            .. "a field name or a function to an aggregate to select its input: "
            .. '`mill.max("price")`.',
      },
      Origin = {
         summary = "Where a record came from. A field that does not apply is `nil`.",
         fields = {
            source = { shape = "string", required = true,
               help = "The name that `named` gave the source, otherwise its kind, such as "
                  .. '`"file_stream"`.' },
            offset = { shape = "integer", required = true,
               help = "The record's byte offset in the file's text, or in all received data. "
                  .. "For `rate_stream` and `queue_stream`, the index of the value, from 0." },
            batch = { shape = "integer",
               help = "For `queue_stream` and in tests, the number of the list or batch, from "
                  .. "1. `offset` restarts in each." },
         },
      },
      Secret = {
         summary = "A reference to a password or a token. A script can join it with text and pass "
            .. "it to an option, but cannot read it.",
      },
   },
   methods = {
      mill = {
         -- The script's surroundings
         arg = {
            summary = "Returns the string passed with `--set NAME=VALUE`, or the default.",
            parameters = {
               { "name", "string", "the NAME of `--set`" },
               { "default?", VALUE, "returned unchanged if the name was not set" },
            },
            result = VALUE,
            example = 'local least = tonumber(mill.arg("least", "2"))',
            page = "jobs.md#arguments",
         },
         beside = {
            summary = "Resolves a path from the script's folder, so that the job runs from any "
               .. "working folder.",
            parameters = { { "path", "string", "relative to the script's folder" } },
            result = "string",
            example = 'local input = mill.arg("input", mill.beside("sample"))',
            page = "jobs.md#files-beside-the-script",
         },
         secret = {
            summary = "Refers to a password or token in the environment or a file, for an option "
               .. "or for `mill.hmac`. The script cannot read the value.",
            parameters = { { "name", "string", "the name of an environment variable" } },
            result = "tidemill.Secret",
            example = 'local token = "Bearer " .. mill.secret("FEED_TOKEN")',
            page = "jobs.md#secrets",
         },
         now = {
            summary = "Returns the machine's time at which the batch began, in milliseconds "
               .. "since 1970.",
            parameters = {},
            result = "number",
            example = "events:map(function(e) return mill.with(e, { seen = mill.now() }) end)",
            page = "clock.md#the-time-in-a-script",
         },
         passed = {
            summary = "Returns whether the machine's clock has reached a time, whatever the event "
               .. "time is. A changing row is computed again at that moment. A null never passes. "
               .. "For a deadline in event time, use `alert` with `since` and `hold`.",
            parameters = { { "time", "number|string|nil", "as for `mill.time`" } },
            result = "boolean",
            example = "subscriptions:filter(function(_, s) return not mill.passed(s.ends) end)",
            page = "operators/changes.md#following-the-clock",
         },
         today = {
            summary = "Returns the date on the job's clock, such as `2024-05-01`. A changing row "
               .. "is computed again at midnight.",
            parameters = { { "zone?", "string", "by default UTC" } },
            result = "string",
            example = "bills:filter(function(_, b) return b.due < mill.today(\"Europe/Rome\") end)",
            page = "operators/changes.md#following-the-clock",
         },
         origin = {
            summary = "Returns the origin of the current record, as a table. Raises an error "
               .. "after a shuffle.",
            parameters = {},
            result = "tidemill.Origin",
            example = "lines:map(function(line) return { mill.origin().offset, line } end)",
            page = "mill.md#where-a-record-came-from",
         },
         source = {
            summary = "Returns the file of the current record, and the record's offset in it. "
               .. "Raises an error after a shuffle.",
            parameters = {},
            result = "string, integer",
            example = [[
lines:map(function(line)
   local file, offset = mill.source()
   return { file, offset, line }
end)]],
            page = "mill.md#where-a-record-came-from",
         },

         -- Records
         null = {
            summary = 'An explicit null, for lists and other places where `nil` means "no value". '
               .. "It counts as true in an `if`, so test for it with `v == mill.null`.",
            is_value = true,
            result = VALUE,
            example = "events:map(function(e) return { e.user, e.device or mill.null } end)",
            page = "records.md#null",
         },
         object = {
            summary = "Returns a table that is written as `{}` when it is empty. Other empty "
               .. "tables are written as `[]`.",
            parameters = { { "fields?", VALUE, "a table or a view, whose fields are copied" } },
            result = "table",
            example = "events:map(function(e) return { geo = mill.object { lat = e.lat } } end)",
            page = "records.md#empty-objects",
         },
         copy = {
            summary = "Returns a deep copy of a record, as a table that the script may keep and "
               .. "change.",
            parameters = { { "record", VALUE, "a view, a table or any other value" } },
            result = VALUE,
            example = [[
events:map(function(e)
   local row = mill.copy(e)
   row.amount = row.amount * 100
   return row
end)]],
            page = VIEWS,
         },
         with = {
            summary = "Returns a copy of a record with some fields set. `mill.null` removes a "
               .. "field.",
            parameters = { RECORD, { "fields", "table", "the new values, by name" } },
            result = "table",
            example = "events:map(function(e) return mill.with(e, { url = mill.null, n = 1 }) end)",
            page = VIEWS,
         },
         pick = {
            summary = "Returns a table with copies of some fields of a record.",
            parameters = { RECORD, { "...", "string|integer", "the names of the fields" } },
            result = "table",
            example = 'events:map(function(e) return mill.pick(e, "user", "amount") end)',
            page = VIEWS,
         },
         fields = {
            summary = "Returns a record's field names: in input order for a view, and sorted for "
               .. "a table.",
            parameters = { RECORD },
            result = "string[]",
            example = "events:flat_map(function(e) return mill.fields(e) end)",
            page = VIEWS,
         },
         distance_km = {
            summary = "Returns the distance between two places, in kilometres. It treats the "
               .. "earth as a sphere, which is accurate to 0.6 %.",
            parameters = {
               { "lat_a", "number", "the first place's latitude, in degrees" },
               { "lon_a", "number", "the first place's longitude" },
               { "lat_b", "number", "the second place's latitude" },
               { "lon_b", "number", "the second place's longitude" },
            },
            result = "number",
            example = "local km = mill.distance_km(55.68, 12.57, 59.33, 18.07)",
            page = "mill.md",
         },

         -- In place of the function of flat_map
         words = {
            summary = "For `flat_map`: splits a string into words at whitespace.",
            is_value = true,
            result = NATIVE,
            example = "lines:flat_map(mill.words)",
            page = "operators.md#many-from-one",
         },
         split = {
            summary = "For `flat_map`: splits a string at a separator, keeping empty fields.",
            parameters = { { "separator", "string", "1 to 255 bytes" } },
            result = NATIVE,
            example = 'lines:flat_map(mill.split(","))',
            page = "operators.md#many-from-one",
         },

         -- Aggregates. Those that are values can be called too (api/aggregates.lua).
         count = {
            summary = "Counts values, as a built-in reduce function. In `summarize`, "
               .. "`mill.count()` counts all records, and `mill.count(f)` those for which `f` "
               .. "returns true.",
            is_value = true,
            result = NATIVE,
            example = "windows:summarize { orders = mill.count() }",
            page = SUMMARIZE,
         },
         sum = {
            summary = "Adds numbers, as a built-in reduce function. In `summarize`, `mill.sum(f)` "
               .. "adds a field or a function's result.",
            is_value = true,
            result = NATIVE,
            example = "amounts:reduce_by_key(mill.sum)",
            page = SUMMARIZE,
         },
         min = {
            summary = "Keeps the smallest value, as a built-in reduce function. In `summarize`, "
               .. "`mill.min(f)` reads a field or a function's result.",
            is_value = true,
            result = NATIVE,
            example = "amounts:reduce_by_key(mill.min)",
            page = SUMMARIZE,
         },
         max = {
            summary = "Keeps the largest value, as a built-in reduce function. In `summarize`, "
               .. "`mill.max(f)` reads a field or a function's result.",
            is_value = true,
            result = NATIVE,
            example = 'events:key_by("user"):summarize_by_key { high = mill.max("amount") }',
            page = SUMMARIZE,
         },
         avg = {
            summary = "Averages numbers, as a built-in reduce function. In `summarize`, "
               .. "`mill.avg(f)` reads a field or a function's result.",
            is_value = true,
            result = NATIVE,
            example = "amounts:reduce_by_key(mill.avg)",
            page = SUMMARIZE,
         },
         first = {
            summary = "In `summarize`, `mill.first(f)` returns a field or a function's result for "
               .. "the earliest record. Records are ordered by event time, if any, and then by "
               .. "input position.",
            is_value = true,
            result = NATIVE,
            example = "windows:summarize { opening = mill.first() }",
            page = SUMMARIZE,
         },
         last = {
            summary = "In `summarize`, `mill.last(f)` returns a field or a function's result for "
               .. "the latest record. Records are ordered by event time, if any, and then by "
               .. "input position.",
            is_value = true,
            result = NATIVE,
            example = "windows:summarize { closing = mill.last() }",
            page = SUMMARIZE,
         },
         distinct = {
            summary = "In `summarize`, `mill.distinct(f)` is the exact number of distinct values "
               .. "of a field or a function.",
            is_value = true,
            result = NATIVE,
            example = 'events:key_by("url"):summarize_by_key { users = mill.distinct("user") }',
            page = SUMMARIZE,
         },
         approx_distinct = {
            summary = "In `summarize`, `mill.approx_distinct(f)` estimates the number of distinct "
               .. "values, in at most 16 KiB. The standard error is 0.81 %.",
            is_value = true,
            result = NATIVE,
            example = 'events:key_by("url"):summarize_by_key { n = mill.approx_distinct("user") }',
            page = "percentiles.md#different-values",
         },
         stddev = {
            summary = "In `summarize`, `mill.stddev(f)` is the sample standard deviation.",
            is_value = true,
            result = NATIVE,
            example = "windows:summarize { spread = mill.stddev() }",
            page = "percentiles.md#standard-deviation",
         },
         percentile = {
            summary = "In `summarize`: a percentile, such as the 99th. It is accurate to 0.8 %, "
               .. "or optionally exact.",
            parameters = {
               { "f", "number|nil|" .. READER, READS },
               { "percent?", "number", "from 0 to 100: 99, not 0.99" },
               { "options?" },
            },
            groups = { "percentile" },
            result = NATIVE,
            example = 'events:key_by("url"):summarize_by_key { p99 = mill.percentile("amount", '
               .. "99) }",
            page = "percentiles.md#percentiles",
         },
         percentiles = {
            summary = "In `summarize`: a row of several percentiles, such as `{p50 =, p99 =}`.",
            parameters = {
               { "f", "number[]|nil|" .. READER, READS },
               { "percents?", "number[]", "up to 100 percents, each from 0 to 100" },
               { "options?" },
            },
            groups = { "percentile" },
            result = NATIVE,
            example = "windows:summarize { amount = mill.percentiles { 50, 99 } }",
            page = "percentiles.md#percentiles",
         },
         histogram = {
            summary = "In `summarize`: a row that counts the values less than or equal to each "
               .. "bound, such as `{le_10 =, le_100 =, le_inf =}`.",
            parameters = {
               { "f", "number[]|nil|" .. READER, READS },
               { "bounds?", "number[]", "up to 100 bounds" },
            },
            result = NATIVE,
            example = "windows:summarize { sizes = mill.histogram { 10, 100 } }",
            page = "percentiles.md#histograms",
         },
      },
      ["mill.json"] = {
         encode = {
            summary = "Encodes a value as JSON.",
            parameters = { { "value", VALUE, "a view, a table or any other value" } },
            result = "string",
            example = "events:map(function(e) return mill.json.encode(e) end)",
            page = VIEWS,
         },
         decode = {
            summary = "Parses JSON, with `null` as `mill.null`. Invalid JSON raises an error.",
            parameters = { { "s", "string", "the JSON text" } },
            result = VALUE,
            example = "lines:map(function(line) return mill.json.decode(line) end)",
            page = VIEWS,
         },
      },
      ["mill.msgpack"] = {
         encode = {
            summary = "Encodes a value as msgpack.",
            parameters = { { "value", VALUE, "a view, a table or any other value" } },
            result = "string",
            example = "events:map(function(e) return #mill.msgpack.encode(e) end)",
            page = VIEWS,
         },
         decode = {
            summary = "Decodes msgpack, with nil as `mill.null`.",
            parameters = { { "s", "string", "exactly one value in msgpack" } },
            result = VALUE,
            example = 'local list = mill.msgpack.decode("\\146\\1\\2")',
            page = VIEWS,
         },
      },
   },
}
