local NEW_LOG = "A source without a name gets a new log, and unread events stay in the old one."

return {
   summary = "Receives events from Apache Flume.",
   needs = { "connectors/sockets" },
   kinds = { receiver = { "flume" } },
   methods = {
      Job = {
         flume = {
            is = "source", code = "source",
            summary = "Receives events from Apache Flume's avro sinks, as records `{headers =, "
               .. "body =}`. With a `format`, it parses each body and emits those records instead.",
            parameters = { { "options" } },
            result = "tidemill.Stream",
            groups = { "listener", "format" },
            options = {
               host = {
                  type = "string", default = "127.0.0.1", fixed = NEW_LOG,
                  help = "The IP address to listen on.",
               },
               port = {
                  type = "integer", max = 65535, required = true, fixed = NEW_LOG,
                  help = "The port to listen on. With 0 the system chooses a free port.",
               },
            },
            example = "job:flume { port = 4141 }",
            page = "connectors/flume.md",
            can = {
               delivery = "at least once",
               delivery_note = "Events are acknowledged once they are synced to disk. They are "
                  .. "duplicated only if the acknowledgment is lost.",
               needs_server = true,
               cannot_join_lines = "each event is a record",
            },
         },
      },
   },
}
