local OUTPUT = { delivery = "at least once", in_cluster = "own" }

return {
   summary = "Reads standard input, and writes to standard output.",
   kinds = { receiver = { "stdin" }, output = { "print", "to_stdout" } },
   methods = {
      Job = {
         stdin = {
            is = "source", code = "source",
            summary = "Reads the lines or records of standard input.",
            parameters = { { "options?" } },
            result = "tidemill.Stream",
            groups = { "format", "batch_size", "encoding" },
            example = 'job:stdin { format = "json" }',
            page = "connectors/stdio.md#stdin",
            can = {
               delivery = "at most once",
               delivery_note = "Exactly once after a line has reached the source's log.",
            },
         },
      },
      Stream = {
         print = {
            is = "output", code = "output:print",
            summary = "Prints the batch time and the first rows of each batch.",
            parameters = { { "n?", "integer", "how many rows: 10 by default, at most 1,000,000" } },
            result = "tidemill.Stream",
            example = "amounts:print(5)",
            page = "connectors/stdio.md#print",
            can = OUTPUT,
         },
         to_stdout = {
            is = "output", code = "output:to_stdout",
            summary = "Writes all rows to standard output, one per line.",
            parameters = { { "options?" } },
            result = "tidemill.Stream",
            groups = { "table_output", "encoded_output", "protobuf_output" },
            options = {
               format = {
                  type = "choice", default = "json", "json", "text", "csv",
                  objects = "writing",
                  help = "[How a row is written](outputs.md#what-a-row-looks-like). "
                     .. "[CSV](csv-parquet.md) has more options.",
               },
            },
            example = 'events:to_stdout { format = "csv" }',
            page = "connectors/stdio.md#to_stdout",
            can = OUTPUT,
         },
      },
   },
}
