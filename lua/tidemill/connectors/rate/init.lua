return {
   summary = "Generates records at a given rate.",
   kinds = { source = { "rate" } },
   methods = {
      Job = {
         rate_stream = {
            is = "source", code = "source", kind = "rate",
            summary = "Generates records `{value =, time =}` at a given rate. `value` counts from "
               .. "0, and `time` is when the record is due, in ms.",
            parameters = { { "options?" } },
            result = "tidemill.Stream",
            options = {
               rows_per_second = {
                  type = "integer", default = 1, min = 1, max = 1e9,
                  help = "How many records to generate per second.",
               },
               rows = {
                  type = "integer", min = 1, max = 2 ^ 53, otherwise = "no end",
                  help = "The total number of records. Required with `--once`.",
               },
               max_records_per_batch = {
                  type = "integer", min = 1,
                  help = "The maximum number of records [per "
                     .. "batch](sources.md#how-much-a-batch-takes). The rest are delayed, but "
                     .. "keep their `time`.",
               },
            },
            example = "job:rate_stream { rows_per_second = 100, rows = 1000 }",
            page = "connectors/rate.md",
            can = { delivery = "exactly once", makes_own_input = true },
         },
      },
   },
}
