local PAGE = "formats/stream.md"

return {
   summary = "Carries a stream whole from one job to another, through a folder or a topic.",
   needs = {
      "formats/json", "operators/changes", "operators/whole_batches", "operators/windows",
   },
   cluster_limits = {
      { of = '`format = "stream"` of `to_files`', way = "Write the stream with `to_kafka`." },
      {
         of = '`format = "stream"` of an output whose rows have an event time',
         way = 'Write `format = "json"` with the time in a field, and give the reader its own '
            .. "`event_time`.",
      },
   },
   kinds = { row_view = { "stream" } },
   code = { formats = "format", cluster_feeding = "feeding" },
   formats = { stream = { order = 15, group = "stream_input", borrows_decoder = true } },
   groups = {
      stream_input = {
         summary = "Reads the stream of another job.",
         page = PAGE .. "#reading",
         options = {
            holds = {
               type = "string", of_format = "stream",
               help = "[What the stream holds](formats/stream.md#what-a-stream-holds), such as "
                  .. '`"pairs time"`. Required with `format = "stream"`.',
            },
         },
      },
      stream_output = {
         summary = "Writes a stream for another job.",
         page = PAGE .. "#writing",
         choices = { format = { "stream" } },
      },
   },
   methods = {
      Stream = {
         read_stream = {
            summary = "Makes records of the lines that another job has written.",
            is_hidden = true,
            is = "operator", code = "reader:operator",
         },
      },
   },
}
