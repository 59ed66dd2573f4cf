local NATIVE, VALUE = "tidemill.Native", "tidemill.Value"
local RECORD = { "record", VALUE, "a view or a table" }
local VIEWS = "records.md#a-record-is-a-view"
local SUMMARIZE = "operators/aggregates.md#rows-of-several-aggregates"

-- The first argument of an aggregate may be left out, and then the second takes its place.
local READER = "string|fun(value: tidemill.Value, key: tidemill.Value): tidemill.Value"
local READS = "the name of a field, or a function; leave it out for the value itself"

return {
   summary = "The functions of `mill` for arguments, records and aggregates.",
   classes = {
      mill = { summary = 'What `require "tidemill"` returns.' },
      ["mill.json"] = { summary = "Values as JSON text." },
      ["mill.msgpack"] = { summary = "Values as msgpack." },
      Native = {
         call = "fun(f?: string|function, more?: number|number[]): tidemill.Native",
         summary = "Takes the place of a function and runs in C, such as `mill.sum` and "
            .. "`mill.words`. Call an aggregate with a field's name or a function to say what it "
            .. 'reads: `mill.max("price")`.',
      },
      Origin = {
         summary = "Where a record came from. A field that does not apply is `nil`.",
         fields = {
            source = { shape = "string", required = true,
               help = "The name that `named` gave the source, otherwise its kind, such as "
                  .. '`"file_stream"`.' },
            offset = { shape = "integer", required = true,
               help = "The byte at which the record begins: in the file's text, or in all that "
                  .. "was received. For `rate_stream` and `queue_stream`, the number of the "
                  .. "value, from 0." },
            batch = { shape = "integer",
               help = "Of `queue_stream` and in tests: the number of the list or batch, from 1. "
                  .. "`offset` begins again in each." },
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
            summary = "The text that `--set NAME=VALUE` gives the script, or the default.",
            parameters = {
               { "name", "string", "the NAME of `--set`" },
               { "default?", VALUE, "is returned as it is if there is no such `--set`" },
            },
            result = VALUE,
            example = 'local least = tonumber(mill.arg("least", "2"))',
            page = "jobs.md#arguments",
         },
         beside = {
            summary = "The path of a file or folder that comes with the script, so that the job "
               .. "runs from any working folder.",
            parameters = { { "path", "string", "relative to the script's folder" } },
            result = "string",
            example = 'local input = mill.arg("input", mill.beside("sample"))',
            page = "jobs.md#files-beside-the-script",
         },
         secret = {
            summary = "A password or token from the environment or a file, for an option or for "
               .. "`mill.hmac`. The script gets only a reference, never the value.",
            parameters = { { "name", "string", "the name of an environment variable" } },
            result = "tidemill.Secret",
            example = 'local token = "Bearer " .. mill.secret("FEED_TOKEN")',
            page = "jobs.md#secrets",
         },
         now = {
            summary = "The batch time, in milliseconds since 1970.",
            parameters = {},
            result = "number",
            example = "events:map(function(e) return mill.with(e, { seen = mill.now() }) end)",
            page = "mill.md",
         },
         origin = {
            summary = "Where the current record came from, as a table. After a shuffle it is an "
               .. "error.",
            parameters = {},
            result = "tidemill.Origin",
            example = "lines:map(function(line) return { mill.origin().offset, line } end)",
            page = "mill.md#where-a-record-came-from",
         },
         source = {
            summary = "The file of the current record, and the record's offset in it. After a "
               .. "shuffle it is an error.",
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
            summary = "A null, where `nil` would leave a hole or mean nothing. It is true in an "
               .. "`if`, so compare it: `v == mill.null`.",
            is_value = true,
            result = VALUE,
            example = "events:map(function(e) return { e.user, e.device or mill.null } end)",
            page = "records.md#null",
         },
         object = {
            summary = "An empty table that is written as `{}`. Other empty tables are written as "
               .. "`[]`.",
            parameters = {},
            result = "table",
            example = "events:map(function(e) return { user = e.user, tags = mill.object() } end)",
            page = "mill.md",
         },
         copy = {
            summary = "A record as a table that the script may keep and change. The objects in it "
               .. "become tables too.",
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
            summary = "A copy of a record with some fields set. `mill.null` removes a field.",
            parameters = { RECORD, { "fields", "table", "the new values, by name" } },
            result = "table",
            example = "events:map(function(e) return mill.with(e, { url = mill.null, n = 1 }) end)",
            page = VIEWS,
         },
         pick = {
            summary = "A table with copies of some fields of a record.",
            parameters = { RECORD, { "...", "string|integer", "the names of the fields" } },
            result = "table",
            example = 'events:map(function(e) return mill.pick(e, "user", "amount") end)',
            page = VIEWS,
         },
         fields = {
            summary = "A list of the names of a record's fields: those of a view in their order, "
               .. "those of a table sorted.",
            parameters = { RECORD },
            result = "string[]",
            example = "events:flat_map(function(e) return mill.fields(e) end)",
            page = VIEWS,
         },
         distance_km = {
            summary = "The distance between two places, in kilometres. It takes the earth for a "
               .. "sphere, which is right within 0.6 %.",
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
            summary = "For `flat_map`: the words of a text, which white space separates.",
            is_value = true,
            result = NATIVE,
            example = "lines:flat_map(mill.words)",
            page = "operators.md#many-from-one",
         },
         split = {
            summary = "For `flat_map`: the fields of a text between separators, including empty "
               .. "fields.",
            parameters = { { "separator", "string", "1 to 255 bytes" } },
            result = NATIVE,
            example = 'lines:flat_map(mill.split(","))',
            page = "operators.md#many-from-one",
         },

         -- Aggregates. Those that are values can be called too (api/aggregates.lua).
         count = {
            summary = "Counts values, in place of a function that reduces. In `summarize`, "
               .. "`mill.count()` counts all records, and `mill.count(f)` those for which `f` "
               .. "returns true.",
            is_value = true,
            result = NATIVE,
            example = "windows:summarize { orders = mill.count() }",
            page = SUMMARIZE,
         },
         sum = {
            summary = "Adds numbers, in place of a function that reduces. In `summarize`, "
               .. "`mill.sum(f)` adds a field, or what a function returns.",
            is_value = true,
            result = NATIVE,
            example = "amounts:reduce_by_key(mill.sum)",
            page = SUMMARIZE,
         },
         min = {
            summary = "Keeps the smallest number, in place of a function that reduces. In "
               .. "`summarize`, `mill.min(f)` reads a field, or what a function returns.",
            is_value = true,
            result = NATIVE,
            example = "amounts:reduce_by_key(mill.min)",
            page = SUMMARIZE,
         },
         max = {
            summary = "Keeps the largest number, in place of a function that reduces. In "
               .. "`summarize`, `mill.max(f)` reads a field, or what a function returns.",
            is_value = true,
            result = NATIVE,
            example = 'events:key_by("user"):summarize_by_key { high = mill.max("amount") }',
            page = SUMMARIZE,
         },
         avg = {
            summary = "Takes the mean of numbers, in place of a function that reduces. In "
               .. "`summarize`, `mill.avg(f)` reads a field, or what a function returns.",
            is_value = true,
            result = NATIVE,
            example = "amounts:reduce_by_key(mill.avg)",
            page = SUMMARIZE,
         },
         first = {
            summary = "In `summarize`, `mill.first(f)` is a field or a function's result of the "
               .. "earliest record: by event time if there is one, and then by position.",
            is_value = true,
            result = NATIVE,
            example = "windows:summarize { opening = mill.first() }",
            page = SUMMARIZE,
         },
         last = {
            summary = "In `summarize`, `mill.last(f)` is a field or a function's result of the "
               .. "latest record: by event time if there is one, and then by position.",
            is_value = true,
            result = NATIVE,
            example = "windows:summarize { closing = mill.last() }",
            page = SUMMARIZE,
         },
         distinct = {
            summary = "In `summarize`, `mill.distinct(f)` is the exact number of different values "
               .. "of a field or a function.",
            is_value = true,
            result = NATIVE,
            example = 'events:key_by("url"):summarize_by_key { users = mill.distinct("user") }',
            page = SUMMARIZE,
         },
         approx_distinct = {
            summary = "In `summarize`, `mill.approx_distinct(f)` estimates the number of "
               .. "different values, in at most 16 KiB. The standard error is 0.81 %.",
            is_value = true,
            result = NATIVE,
            example = 'events:key_by("url"):summarize_by_key { n = mill.approx_distinct("user") }',
            page = "percentiles.md#different-values",
         },
         stddev = {
            summary = "In `summarize`, `mill.stddev(f)` is the standard deviation of a sample.",
            is_value = true,
            result = NATIVE,
            example = "windows:summarize { spread = mill.stddev() }",
            page = "percentiles.md#standard-deviation",
         },
         percentile = {
            summary = "In `summarize`: the number that so many percent of the numbers do not "
               .. "exceed, within 0.8 % or exactly.",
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
            summary = "In `summarize`: a row with how many numbers are at most each bound, such "
               .. "as `{le_10 =, le_100 =, le_inf =}`.",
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
            summary = "A value as JSON text.",
            parameters = { { "value", VALUE, "a view, a table or any other value" } },
            result = "string",
            example = "events:map(function(e) return mill.json.encode(e) end)",
            page = VIEWS,
         },
         decode = {
            summary = "The value of a JSON text; `null` is `mill.null`. Any other text is an "
               .. "error.",
            parameters = { { "s", "string", "the JSON text" } },
            result = VALUE,
            example = "lines:map(function(line) return mill.json.decode(line) end)",
            page = VIEWS,
         },
      },
      ["mill.msgpack"] = {
         encode = {
            summary = "A value as a string of msgpack.",
            parameters = { { "value", VALUE, "a view, a table or any other value" } },
            result = "string",
            example = "events:map(function(e) return #mill.msgpack.encode(e) end)",
            page = VIEWS,
         },
         decode = {
            summary = "The value of a string of msgpack; its nil is `mill.null`.",
            parameters = { { "s", "string", "exactly one value in msgpack" } },
            result = VALUE,
            example = 'local list = mill.msgpack.decode("\\146\\1\\2")',
            page = VIEWS,
         },
      },
   },
}
