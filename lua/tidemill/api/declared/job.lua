local KIB, MIB = 2 ^ 10, 2 ^ 20

local JOB_OPTIONS = {
   batch = { type = "duration", default = "1s",
      help = "The batch interval. A batch begins at each multiple of it. A command such as "
         .. "`reload` can [split a long one](reloading.md#with-a-long-batch-interval)." },
   workers = { type = "integer", min = 1, max = 256,
      otherwise = "one for each core, within [a CPU quota](service.md#in-a-container)",
      help = "The number of worker threads. It does not affect the results." },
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
      v2 = { default = "keep", keep = "drop" },
      help = "Whether copies of records keep or drop [fields that are null]"
         .. "(records.md#what-a-copy-keeps)." },
   max_error_ratio = { type = "number", default = 0.05, min = 0, max = 1,
      help = "The job stops after a batch if more than this fraction of the last 10,000 records "
         .. "failed, provided that at least 100 failed. 1 disables the check. The count "
         .. "restarts when the script changes. For changing rows, the fraction is of the rows "
         .. "that changed." },
   max_outage = { type = "duration", default = "1h", min = 1, forever = true,
      help = "How long the job [waits for input](sources.md#input-that-waits) that it cannot read, "
         .. "or has not read yet. It is the default of `event_time` and `alert`." },
   deadline = { type = "duration", default = "5s", min = 10,
      help = "The time limit for processing one record. Only CPU time counts, so a busy machine "
         .. 'does not trigger it. A function that blocks (`allow = {"io"}`) may wait 20 times '
         .. "as long, and at least a minute." },
   max_strikes = { type = "integer", default = 3, min = 0, max = 1000,
      help = "How many records of a batch may exceed `deadline`. One more stops the job." },
   memory_max = { type = "size", default = "256MiB", min = 8 * MIB,
      help = "The Lua memory limit of each worker." },
   allow = { type = "set", default = {}, "io", "os", "require", "ffi", "net",
      help = "Enables [parts of Lua](jobs.md#what-a-script-may-use) that scripts cannot use by "
         .. "default." },
   shuffle_memory = { type = "size", default = "64MiB", min = MIB,
      help = "The memory that each worker may use for hash tables and shuffled records before "
         .. "it spills them to disk." },
   state_cache = { type = "size", default = "16MiB", min = MIB,
      fixed = "a change takes effect at the next start",
      help = "The size of the read cache for state. Each operator with expiring keys may also "
         .. "use four times this size for its expiry index." },
   collect_max = { type = "size", default = "256MiB", min = MIB, was = "rows_max",
      help = "The maximum size of one result of `rows:collect()` or another method of "
         .. "[rows](outputs.md#rows)." },
   dead_letters_max = { type = "size", default = "1GiB", min = MIB,
      help = "The maximum total size of the dead letters. The log warns at half of it." },
   dead_letters_when_full = { type = "choice", default = "stop", "stop", "drop_oldest",
      help = 'What happens at `dead_letters_max`. `"stop"` stops the job, and does not commit the '
         .. 'batch. `"drop_oldest"` [deletes the oldest](limits.md#dead-letters), and counts '
         .. "them." },
   received_max = { type = "size", default = "10GiB", min = 256 * MIB,
      help = "The maximum disk space for the input log of each receiving source, such as "
         .. "`stdin` or `listen`." },
   keep = { type = "duration_or_false", default = "1h", min = 1000, forever = true,
      help = "How long [past batches](past.md) are kept so that they can be rerun. `false` "
         .. "keeps none." },
   keep_max = { type = "size", default = "2GiB", min = MIB,
      help = "The maximum disk space for past batches. The oldest are deleted first." },
   on_change = { type = "choice", default = "keep", "keep", "rebuild", "refuse",
      v2 = { default = "rebuild", keep = "keep", otherwise = '`"rebuild"`; in a cluster, '
         .. '`"refuse"`' },
      help = "What a start or a reload does with [a state whose meaning has "
         .. 'changed](rebuilding.md): `"keep"` keeps using it and warns, `"rebuild"` rebuilds '
         .. 'it from the past, and `"refuse"` refuses the script.' },
   optimize = { type = "boolean", default = true,
      help = "`false` turns off the optimizations that rest on an analysis of the script's "
         .. "functions, to rule them out as the cause of a problem. The results stay the same, "
         .. "except after [some reloads](operators/changes.md#reloads-that-need-dropped-fields) "
         .. "of jobs that join changing rows." },
   cluster = { type = "table", fields = "cluster", otherwise = "the job runs alone",
      fixed = "a reload that adds or removes it, or changes its `id`, is refused; other changes "
         .. "take effect when an instance starts",
      help = "[Several processes share the job](cluster.md)." },
}

return {
   summary = "A job: its options, its tests and its events.",
   differences = {
      option_names = {
         of = "an option's [old name](editions.md#names-of-options)",
         v1 = "both names work.",
         v2 = "it is refused, except in modules and with `--option`.",
         write = "Write the new name.",
      },
      positions = {
         of = "a source that [may read records again, or has other data](sources.md#positions), "
            .. "before a state",
         v1 = "it warns, and reads from the start; a named source in doubt keeps its position.",
         v2 = "the start or reload is refused.",
         write = "Choose with `--adopt` or `--reread`.",
      },
   },
   classes = {
      Job = {
         summary = "A job, which a script creates with `mill.job` and returns. It has a method "
            .. "for each source.",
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
            summary = "Does nothing, because each batch is stored when it is done. It exists for "
               .. "scripts ported from Spark.",
            parameters = { { "folder?", "string", "is ignored" } },
            result = "tidemill.Job",
            example = 'job:checkpoint("checkpoints")',
            page = "spark.md#context-and-sources",
         },
         on = {
            summary = "Calls `f(info)` on an event of the running job, such as a completed batch. "
               .. "A call is limited to one second, and an error in it only prints a warning.",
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
            summary = "Does nothing, because operators keep the batches that they need. It exists "
               .. "for scripts ported from Spark.",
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
                  "defines the input and the expected output" },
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
