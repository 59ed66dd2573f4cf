local PAGE = "connectors/nats.md"

local CONNECTION = {
   summary = "How to connect to a NATS JetStream stream.",
   page = PAGE .. "#connecting",
   groups = { "tls_files" },
   options = {
      url = {
         type = "secret", required = true,
         help = '`"nats://HOST:4222"`, or `"tls://HOST:4222"` to require TLS. This is the default '
            .. "port.",
      },
      stream = { type = "string", required = true, help = "The name of an existing stream." },
      user = { type = "secret", help = "The user name." },
      password = { type = "secret", help = 'The password. It must be a `mill.secret("NAME")`.' },
      token = { type = "secret", help = "A secret to use instead of `user` and `password`." },
      timeout = {
         type = "duration", default = "30s", min = 100,
         help = "How long to wait for the server's response before reconnecting.",
      },
   },
}

local NATS = {
   summary = "Reads a NATS JetStream stream. Each message is a record.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'job:nats { url = "nats://127.0.0.1", stream = "ORDERS" }',
   page = PAGE .. "#reading",
   is = "source", code = "source",
   can = {
      delivery = "exactly once", needs_server = true, sender_keeps = true,
      delivery_note = "The stream must keep each message until the job has read it.",
   },
   groups = { "connector_source", "nats" },
   options = {
      subject = {
         type = "string", otherwise = "all messages",
         help = "A subject filter. `*` matches one part of a subject, and `>` all remaining parts.",
      },
      start = {
         type = "choice", default = "earliest", "earliest", "latest",
         help = "Where to begin if the source has no stored position.",
      },
      pull_wait = {
         type = "duration", default = "1s",
         help = "How long a pull request waits on the server for new messages.",
      },
      lines = {
         type = "boolean", otherwise = "true for CSV, logfmt, access logs and Influx",
         help = "Each line of a payload is a record. Otherwise a line end in a text becomes `\\n`.",
      },
      metadata = {
         type = "boolean", default = false,
         help = "Emit records of the form `{ subject, sequence, time, headers, value }`. `value` "
            .. "is the payload, parsed as JSON if possible, and otherwise a string.",
      },
   },
}

local TO_NATS = {
   summary = "Publishes each row as a message to a NATS JetStream stream.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'events:to_nats { url = "nats://127.0.0.1", stream = "EVENTS", subject = "events" }',
   page = PAGE .. "#writing",
   is = "output", code = "output",
   can = {
      delivery = "at least once", needs_server = true, in_cluster = "forwarded",
      delivery_note = "Exactly once if an interrupted batch is sent again within the stream's "
         .. "duplicate window.",
   },
   groups = { "connector_output", "nats" },
   options = {
      subject = {
         type = "any", required = true,
         shape = "string|fun(record_or_key: tidemill.Value, value: tidemill.Value, "
            .. "window: tidemill.Value): string",
         help = "The subject, or a function that returns it. The function receives the same "
            .. "arguments as a `map` function.",
      },
      format = {
         type = "choice", default = "json", "json", "text", "protobuf",
         help = 'How the payload is written. `"text"` writes strings unchanged, so you can encode '
            .. "them yourself in a `map`. It writes other values as JSON.",
      },
      message = {
         type = "any", shape = "table",
         help = 'For `"protobuf"`: the message type, from `mill.protobuf`. For a pair, only the '
            .. "value is written.",
      },
   },
}

return {
   summary = "Reads and writes NATS JetStream streams.",
   needs = { "formats/json", "connectors/lua" },
   groups = { nats = CONNECTION },
   methods = { Job = { nats = NATS }, Stream = { to_nats = TO_NATS } },
}
