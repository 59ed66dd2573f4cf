return {
   summary = "Reads InfluxDB's line protocol, also from Telegraf over HTTP.",
   needs = { "connectors/sockets" },
   kinds = { format = { "influx" }, receiver = { "influx" } },
   code = { formats = "input" },
   formats = {
      influx = {
         order = 14, group = "influx_input", frame = "line", file_endings = { "lp", "influx" },
         time_units = { time = "ns" }, http_receiver = "influx",
      },
   },
   groups = {
      influx_input = {
         summary = "How InfluxDB's line protocol is read.",
         page = "formats/influx.md#options",
         options = {
            precision = {
               type = "choice", "ns", "us", "ms", "s", otherwise = '`"ns"`', of_format = "influx",
               help = "The unit of the input timestamps. The `time` field is always in "
                  .. "nanoseconds. Over HTTP, each request sets its own precision instead.",
            },
         },
      },
   },
}
