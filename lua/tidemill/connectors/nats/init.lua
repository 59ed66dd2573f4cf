local PAGE = "connectors/nats.md"

local CONNECTION = {
   summary = "How a source or an output reaches its stream of NATS JetStream.",
   page = PAGE .. "#connecting",
   groups = { "tls_files" },
   options = {
      url = {
         type = "secret", required = true,
         help = '`"nats://HOST:4222"`, or `"tls://HOST:4222"` to insist on TLS. This port may be '
            .. "left out.",
      },
      stream = { type = "string", required = true, help = "The name of an existing stream." },
      user = { type = "secret", help = "The name for the login." },
      password = { type = "secret", help = 'The password. It must be a `mill.secret("NAME")`.' },
      token = { type = "secret", help = "A secret that takes the place of both." },
      timeout = {
         type = "duration", default = "30s", min = 100,
         help = "How long the server may take to answer. Then the job connects again.",
      },
   },
}

local NATS = {
   summary = "Reads a stream of NATS JetStream. Each message is a record.",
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
         help = "A filter. `*` matches one part of a subject, and `>` all further parts.",
      },
      start = {
         type = "choice", default = "earliest", "earliest", "latest",
         help = "Where a source without a position begins.",
      },
      pull_wait = {
         type = "duration", default = "1s",
         help = "How long a request waits in the server while no message comes.",
      },
      lines = {
         type = "boolean", default = false,
         help = "Each line of a payload is a record. Otherwise a line end in a text becomes `\\n`.",
      },
      metadata = {
         type = "boolean", default = false,
         help = "A record is `{ subject, sequence, time, headers, value }`. `value` is the "
            .. "payload, as JSON or else as a string.",
      },
   },
}

local TO_NATS = {
   summary = "Publishes each row as a message to a stream of NATS JetStream.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'events:to_nats { url = "nats://127.0.0.1", stream = "EVENTS", subject = "events" }',
   page = PAGE .. "#writing",
   is = "output", code = "output",
   can = {
      delivery = "at least once", needs_server = true,
      delivery_note = "Exactly once if an interrupted batch is sent again within the stream's "
         .. "duplicate window.",
   },
   groups = { "connector_output", "nats" },
   options = {
      subject = {
         type = "any", required = true,
         shape = "string|fun(record_or_key: tidemill.Value, value: tidemill.Value, "
            .. "window: tidemill.Value): string",
         help = "The subject, or a function that returns it. The function gets the same arguments "
            .. "as that of `map`.",
      },
      format = {
         type = "choice", default = "json", "json", "text", "protobuf",
         help = '`"text"` writes strings as they are, so also what you have encoded in a `map`, '
            .. "and other values as JSON.",
      },
      message = {
         type = "any", shape = "table",
         help = 'For `"protobuf"`: the type, from `mill.protobuf`. Of a pair, only the value is '
            .. "written.",
      },
   },
}

return {
   summary = "Reads and writes the streams of NATS JetStream.",
   needs = { "connectors/lua" },
   groups = { nats = CONNECTION },
   methods = { Job = { nats = NATS }, Stream = { to_nats = TO_NATS } },
}
