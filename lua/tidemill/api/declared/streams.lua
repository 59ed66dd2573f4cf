local STREAM, VALUE = "tidemill.Stream", "tidemill.Value"

-- What an operator's function gets: a record; or a key, a value and perhaps a window.
local ELEMENT = "record_or_key: tidemill.Value, value: tidemill.Value, window: tidemill.Value"
local OF_ELEMENT = "fun(" .. ELEMENT .. "): tidemill.Value"
local OF_VALUE = "fun(value: tidemill.Value, key: tidemill.Value, window: tidemill.Value): "
local OF_ELEMENT_AND_EMIT = "fun(" .. ELEMENT .. ", emit: tidemill.Value): tidemill.Value"
local OR_FIELD = "; or the name of a field"

return {
   summary = "The core operators on single records, `queue_stream` and `for_each_batch`.",
   needs = { "connectors/files" }, -- it writes dead letters and late records
   kinds = {
      source = { "queue", "received" }, output = { "for_each_batch" }, receiver = {}, asker = {},
      question = {},
   },
   differences = {
      step_names = {
         of = "`operator` in dead letters, JSON answers and metrics",
         v1 = "it may name a part of a step, such as the `key_by` inside `drop_duplicates`.",
         v2 = "it names the step in the script, as messages do.",
         write = "Use that name in queries, and under `-- dead` in golden cases.",
      },
      list_key_fields = {
         of = "`key.name`, where the key is a list of fields",
         v1 = "it is `nil`, with a warning.", v2 = "it is refused.",
         write = "Read the part by its number, as in `key[1]`.",
      },
      key_by_on_pairs = {
         of = "`key_by` on pairs",
         v1 = "the value becomes the list `{key, value}`, and the window is dropped.",
         v2 = "the pair keeps its value and its window, as with `map_keys`.",
         write = "Read `v` in place of `v[2]`, or make the list with `map_to_pair`.",
      },
   },
   classes = {
      Stream = {
         summary = "Records, pairs of a key and a value, or results of windows. An operator "
            .. "returns a new stream, and an output ends one.",
      },
   },
   methods = {
      Job = {
         queue_stream = {
            summary = "Creates a stream from lists in the script, for tests and experiments. Each "
               .. "list is one batch.",
            parameters = { { "batches", VALUE .. "[][]", "a list of records for each batch" } },
            result = STREAM,
            example = "job:queue_stream { { 1, 2, 3 }, {}, { 4 } }",
            page = "sources.md#queue_stream",
            is = "source", code = "sources.queue",
            can = { delivery = "exactly once" },
         },
      },
      Stream = {
         cache = {
            summary = "Does nothing, because a stream is computed once for all its readers. It is "
               .. "for scripts from Spark.",
            parameters = {},
            result = STREAM,
            example = "lines:cache()",
            page = "spark.md#operators",
         },
         emitted = {
            summary = "Passes on, one by one, what the function of a stage has emitted.",
            is_hidden = true,
            is = "operator", code = "operators.emitted",
         },
         event_time = {
            summary = "Sets the event time of each record, which windows and timers use. It must "
               .. "come before any operator that groups records, such as an aggregate or a join.",
            parameters = {
               { "field_or_f", "string|" .. OF_ELEMENT,
                  "the field with the time, or a function that returns it: a number or a text" },
               { "options?" },
            },
            result = STREAM,
            groups = { "times" },
            options = {
               max_delay = { type = "duration", default = "0s", min = 0,
                  help = "How long windows, joins and timers wait for records that are older than "
                     .. "the newest one seen. It rejects nothing by itself: an older record still "
                     .. "counts in `running()`, or while its window is open. For a limit by the "
                     .. "clock, filter by `mill.now()`." },
               idle = { type = "duration", forever = true, takes_never = true, default = "30s",
                  help = "Stops waiting for a partition that has delivered no records for this "
                     .. "long, and [lets the clock close windows](event-time.md#silence)." },
               max_outage = { type = "duration", forever = true, takes_never = true,
                  takes_false = true,
                  otherwise = 'the job\'s; with `idle = "forever"`, `"forever"`',
                  help = "How long event time [waits for a source that is "
                     .. "down](event-time.md#a-source-that-is-down)." },
               max_jump = { type = "duration", default = "forever", forever = true,
                  help = "A record that is more than this ahead of the others [moves the watermark "
                     .. "only once most records have caught "
                     .. "up](event-time.md#outliers-in-old-data)." },
               max_ahead = { type = "duration", default = "1d", forever = true,
                  help = "A record that is more than this ahead of the machine's clock becomes a "
                     .. "dead letter. This does not apply with `--clock virtual`." },
            },
            example = 'lines:event_time(function(line) return line:match("^%S+") end, '
               .. '{ max_delay = "5s" })',
            page = "event-time.md#a-records-time",
            is = "operator", code = "operators.event_time",
         },
         filter = {
            summary = "Keeps the elements for which `f` returns true, unchanged.",
            parameters = {
               { "f", "string|" .. OF_ELEMENT,
                  "returns `false` or `nil` to drop the element" .. OR_FIELD },
            },
            result = STREAM,
            example = "events:filter(function(e) return e.amount > 100 end)",
            page = "operators.md#one-by-one",
            is = "operator", code = "operators.filter",
         },
         flat_map = {
            summary = "Turns each element into any number of records. `f` returns them as a list, "
               .. "or passes them to `emit`.",
            parameters = {
               { "f", "string|tidemill.Native|" .. OF_ELEMENT_AND_EMIT,
                  "returns a list, or calls its extra last parameter `emit(record)`; or "
                     .. "`mill.words`, `mill.split(separator)`, or the name of a field" },
            },
            result = STREAM,
            example = "lines:flat_map(mill.words)",
            page = "operators.md#many-from-one",
            is = "operator", code = "operators.flat_map:flat_map",
         },
         flat_map_to_pair = {
            summary = "Turns each element into any number of pairs. `f` returns a list of `{key, "
               .. "value}`, or calls `emit(key, value)`.",
            parameters = {
               { "f", OF_ELEMENT_AND_EMIT,
                  "returns the list, or calls its extra last parameter `emit`" },
            },
            result = STREAM,
            example = [[
lines:flat_map_to_pair(function(line, emit)
   for name, n in line:gmatch("(%w+)=(%d+)") do emit(name, tonumber(n)) end
end)]],
            page = "operators.md#many-from-one",
            can = { packs_values = true },
            is = "operator", code = "operators.flat_map:flat_map_to_pair",
         },
         flat_map_values = {
            summary = "Emits one pair for each item in the list that `f` returns for a value. "
               .. "Keeps the key and the window.",
            parameters = {
               { "f", "string|" .. OF_VALUE .. VALUE .. "[]", "returns a list" .. OR_FIELD },
            },
            result = STREAM,
            example = "amounts:flat_map_values(function(amount) return { amount, -amount } end)",
            page = "operators.md#many-from-one",
            is = "operator", code = "operators.flat_map:flat_map_values",
         },
         for_each_batch = {
            summary = "Calls `f` with the rows of each batch, in order, also for a batch without "
               .. "rows.",
            parameters = {
               { "f", "fun(rows: tidemill.Rows, time: number, epoch: integer): tidemill.Value",
                  "gets the rows, the batch time in ms, and the number of the batch" },
               { "options?" },
            },
            result = STREAM,
            groups = { "backlog" },
            options = {
               timeout = { type = "duration", default = "60s",
                  help = "The time limit of one call. A call that exceeds it fails." },
            },
            example = "amounts:for_each_batch(function(rows, time) print(time, rows:count()) end)",
            page = "outputs.md#for_each_batch",
            is = "output", code = "outputs.batch",
            can = {
               in_cluster = "own",
               delivery = "at least once",
               delivery_note = "A batch that is delivered again has the same `epoch`, so the "
                  .. "receiver can skip it.",
            },
         },
         key_by = {
            summary = "Turns each record into the pair (key, record), with the key that `f` "
               .. "returns. A pair gets that key, and keeps its value and its window.",
            parameters = {
               { "f", "string|string[]|" .. OF_ELEMENT,
                  "returns the key" .. OR_FIELD .. ", or a list of names" },
            },
            result = STREAM,
            example = 'events:key_by("user")',
            page = "operators.md#pairs",
            can = { packs_values = true },
            is = "operator", code = "operators.map:key_by",
         },
         keys = {
            summary = "The key of each pair, as a record.",
            parameters = {},
            result = STREAM,
            example = "amounts:keys()",
            page = "operators.md#pairs",
            is = "operator", code = "operators.keys_values:keys",
         },
         map = {
            summary = "Replaces each element with the record that `f` returns.",
            parameters = { { "f", "string|" .. OF_ELEMENT, "returns one value" .. OR_FIELD } },
            result = STREAM,
            example = "events:map(function(e) return { user = e.user, cents = e.amount * 100 } "
               .. "end)",
            page = "operators.md#one-by-one",
            is = "operator", code = "operators.map:map",
         },
         map_to_pair = {
            summary = "Replaces each element with the key and the value that `f` returns.",
            parameters = { { "f", OF_ELEMENT .. ", " .. VALUE, "returns a key and a value" } },
            result = STREAM,
            example = "events:map_to_pair(function(e) return e.user, e.amount end)",
            page = "operators.md#pairs",
            can = { packs_values = true },
            is = "operator", code = "operators.map:map_to_pair",
         },
         map_keys = {
            summary = "Replaces the key of each pair with the result of `f`. Keeps the value and "
               .. "the window.",
            parameters = {
               { "f", "string|string[]|fun(key: tidemill.Value, value: tidemill.Value, "
                  .. "window: tidemill.Window): tidemill.Value",
                  "returns the new key; or the name of a field of the value, or a list of names" },
            },
            result = STREAM,
            example = 'amounts:map_keys(function() return "all" end)',
            page = "operators.md#pairs",
            is = "operator", code = "operators.map:map_keys",
         },
         map_values = {
            summary = "Replaces the value of each pair with the result of `f`. Keeps the key and "
               .. "the window.",
            parameters = {
               { "f", "string|" .. OF_VALUE .. VALUE, "returns the new value" .. OR_FIELD },
            },
            result = STREAM,
            example = "amounts:map_values(function(amount) return amount * 100 end)",
            page = "operators.md#pairs",
            is = "operator", code = "operators.map:map_values",
         },
         named = {
            summary = "Names a source, an operator or an output, and returns the same stream. Its "
               .. "offsets, state and undelivered rows are stored under that name.",
            parameters = {
               { "name", "string",
                  "unique in the job: 1 to 64 of `A-Z a-z 0-9 _ - .`, not beginning with a dot" },
               { "options?" },
            },
            result = STREAM,
            options = {
               was = { type = "string",
                  help = "The previous name of the source, operator or output in the data "
                     .. "directory. You can leave this option in the script." },
            },
            example = 'lines:named("access_log")',
            page = "operators.md#names",
         },
         persist = {
            summary = "Does nothing, like `cache`. It is for scripts from Spark.",
            parameters = { { "level?", VALUE, "is ignored" } },
            result = STREAM,
            example = "lines:persist()",
            page = "spark.md#operators",
         },
         union = {
            summary = "Merges this stream with others. Either all contain records, or all contain "
               .. "pairs.",
            parameters = { { "...", STREAM, "other streams of the same job" } },
            result = STREAM,
            example = "amounts:union(others)",
            page = "operators.md#union",
            is = "operator", code = "operators.union",
         },
         values = {
            summary = "The value of each pair, as a record.",
            parameters = {},
            result = STREAM,
            example = "amounts:values()",
            page = "operators.md#pairs",
            is = "operator", code = "operators.keys_values:values",
         },
      },
   },
}
