local KIB, MIB = 2 ^ 10, 2 ^ 20

local JOB_OPTIONS = {
   batch = { type = "duration", default = "1s",
      help = "The interval: a batch begins at each multiple of it." },
   workers = { type = "integer", min = 1, max = 256,
      otherwise = "one for each core, within [a CPU quota](service.md#in-a-container)",
      help = "The number of threads. It does not change the results." },
   batch_bytes = { type = "size", default = "1GiB", min = 4 * KIB,
      help = "A batch [ends early](sources.md#how-much-a-batch-takes) when it has read this much "
         .. "input." },
   on_error = { type = "choice", default = "dead_letter", "dead_letter", "fail", "skip",
      help = 'What to do with a record that fails: `"dead_letter"` keeps it in `dead_letters/` of '
         .. 'the data directory, `"skip"` only counts it, and `"fail"` ends the job.' },
   late = { type = "choice", default = "dead_letter", "dead_letter", "drop",
      help = 'What to do with [late records](late-records.md): `"dead_letter"` keeps them in '
         .. '`late/`, and `"drop"` only counts them.' },
   nulls = { type = "choice", "drop", "keep", otherwise = "copies drop them, and warn once",
      help = "Whether copies of records keep or drop [fields that are null]"
         .. "(records.md#what-a-copy-keeps)." },
   max_error_ratio = { type = "number", default = 0.05, min = 0, max = 1,
      help = "The job stops after a batch if a larger share of the last 10,000 records failed, "
         .. "and at least 100 of them; 1 means never. The count starts again when the script "
         .. "changes. Changing rows that fail count as a share of the rows that changed." },
   deadline = { type = "duration", default = "5s", min = 10,
      help = "How long functions may compute for one record. Only processor time counts, so a "
         .. 'busy machine does no harm. A function that waits (`allow = {"io"}`) may take 20 '
         .. "times as long, and at least a minute." },
   max_strikes = { type = "integer", default = 3, min = 0, max = 1000,
      help = "How many records of a batch may exceed `deadline`. One more stops the job." },
   memory_max = { type = "size", default = "256MiB", min = 8 * MIB,
      help = "The Lua memory of each worker." },
   allow = { type = "set", default = {}, "io", "os", "require", "ffi", "net",
      help = "Opens [parts of Lua](jobs.md#what-a-script-may-use) that are otherwise closed to "
         .. "scripts." },
   shuffle_memory = { type = "size", default = "64MiB", min = MIB,
      help = "The memory of each worker for tables and shuffled records. The rest goes to disk." },
   state_cache = { type = "size", default = "16MiB", min = MIB,
      fixed = "a change takes effect at the next start",
      help = "The memory for state that was read. Each operator whose keys expire may take four "
         .. "times as much for their index." },
   rows_max = { type = "size", default = "256MiB", min = MIB,
      help = "The most that `rows:collect()` and other methods of [rows](outputs.md#rows) may "
         .. "return at once." },
   dead_letters_max = { type = "size", default = "1GiB", min = MIB,
      help = "The most dead letters to keep. A batch that would exceed it is not committed, and "
         .. "the job stops." },
   received_max = { type = "size", default = "10GiB", min = 256 * MIB,
      help = "The size on disk of the log of each source that receives its input, such as `stdin` "
         .. "or `listen`." },
   keep = { type = "duration_or_false", default = "1h", min = 1000,
      help = "How much of [the past](past.md) can be run again. `false` keeps no past." },
   keep_max = { type = "size", default = "2GiB", min = MIB,
      help = "How much of the disk the past may take. The oldest batches go first." },
   on_change = { type = "choice", default = "keep", "keep", "rebuild", "refuse",
      help = "What a start or a reload does with [a state whose meaning has changed]"
         .. '(rebuilding.md): `"keep"` goes on with it and warns, `"rebuild"` builds it again from '
         .. 'the past, and `"refuse"` refuses the script.' },
   cluster = { type = "table", fields = "cluster", otherwise = "the job runs alone",
      fixed = "a reload that adds or removes it, or changes its `id`, is refused; other changes "
         .. "take effect when an instance starts",
      help = "[Several processes share the job](cluster.md)." },
}

return {
   summary = "A job: its options, its tests and its events.",
   classes = {
      Job = {
         summary = "What a script creates with `mill.job` and returns. It has a method for each "
            .. "source.",
      },
   },
   methods = {
      mill = {
         job = {
            summary = "Creates the job, which the script must return. Its data directory is "
               .. "`.tidemill/NAME`.",
            parameters = {
               { "name", "string", "1 to 64 of `A-Z a-z 0-9 _ - .`, not beginning with a dot" },
               { "options?" },
            },
            result = "tidemill.Job",
            options = JOB_OPTIONS,
            example = 'local orders = mill.job("orders", { batch = "5s", on_error = "skip" })',
            page = "jobs.md#options",
         },
      },
      Job = {
         checkpoint = {
            summary = "Does nothing, because each batch is stored when it is done. It is for "
               .. "scripts from Spark.",
            parameters = { { "folder?", "string", "is ignored" } },
            result = "tidemill.Job",
            example = 'job:checkpoint("checkpoints")',
            page = "spark.md#context-and-sources",
         },
         on = {
            summary = "Calls `f(info)` when something happens to the running job. A call may take "
               .. "a second, and an error in it is only a warning.",
            parameters = {
               { "event", '"batch_started"|"batch_completed"|"error"|"stopped"',
                  "when to call `f`" },
               { "f", "fun(info: table<string, tidemill.Value>): tidemill.Value",
                  "gets a table with `epoch`, and other fields that depend on the event" },
            },
            example = 'job:on("batch_completed", function(info) print(info.epoch, info.records) '
               .. "end)",
            page = "jobs.md#events",
         },
         remember = {
            summary = "Does nothing, because operators keep the batches that they need. It is for "
               .. "scripts from Spark.",
            parameters = { { "duration?", "string", "is ignored" } },
            result = "tidemill.Job",
            example = 'job:remember("1m")',
            page = "spark.md#context-and-sources",
         },
         test = {
            summary = "Adds a test, which `tidemill test` runs.",
            parameters = {
               { "name", "string", "what the test shows" },
               { "f", "fun(t: tidemill.Test): tidemill.Value",
                  "gives the job input, and says what it must put out" },
            },
            example = [[
job:test("passes a line on", function(t)
   t:input("tide")
   t:advance()
   t:expect { "tide" }
end)]],
            page = "testing.md",
         },
      },
   },
}
