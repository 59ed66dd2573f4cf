local PAGE = "connectors/mqtt.md"

local CONNECTION = {
   summary = "How a source or an output reaches its MQTT broker.",
   page = PAGE .. "#connecting",
   groups = { "tls_files" },
   options = {
      url = {
         type = "secret", required = true,
         help = '`"mqtt://HOST:1883"`, or `"mqtts://HOST:8883"` for TLS. These ports may be left '
            .. "out.",
      },
      user = { type = "secret", help = "The name for the login." },
      password = { type = "secret", help = 'The password. It must be a `mill.secret("NAME")`.' },
      version = {
         type = "any", shape = '"5"|"3.1.1"|5', otherwise = "5, or 3.1.1 if the broker refuses 5",
         help = 'The version of MQTT: `"5"` or `"3.1.1"`.',
      },
      client_id = {
         type = "string", otherwise = "made by the job",
         fixed = "a source begins a new session, and does not read the messages of the old one",
         help = "For brokers whose rules need a certain id. Each source and output needs its own.",
      },
      timeout = {
         type = "duration", default = "30s", min = 1,
         help = "How long the broker may take to answer. Then the job connects again.",
      },
   },
}

local MQTT = {
   summary = "Subscribes to topics of an MQTT broker. A message is one record, or has several.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'job:mqtt { url = "mqtt://127.0.0.1", topics = "sensors/+/state", format = "json" }',
   page = PAGE .. "#reading",
   is = "source", code = "source",
   can = {
      delivery = "exactly once", needs_server = true, sender_keeps = true,
      delivery_note = "The publisher and the source must use QoS 2, and the broker must keep the "
         .. "session. QoS 1 gives at least once, and QoS 0 at most once.",
      cannot_join_lines = "each message stands alone",
   },
   groups = { "mqtt", "format", "encoding", "batch_size" },
   options = {
      topics = {
         type = "any", shape = "string|string[]", required = true,
         help = "A filter or a list of filters, 16 KiB in all. `+` matches one level, and `#` all "
            .. "further levels. Filters must not overlap, since a broker may send a copy for each.",
      },
      qos = {
         type = "integer", default = 2, min = 0, max = 2,
         help = "The highest [QoS](" .. PAGE .. "#what-is-promised) at which messages come.",
      },
      retained = {
         type = "boolean", default = false,
         help = "A new subscription begins with the retained message of each topic. Messages that "
            .. "are published later count in either case.",
      },
      lines = {
         type = "boolean", otherwise = "false, with a warning",
         help = "Each line of a [payload](" .. PAGE .. "#payloads) is a record.",
      },
      unpack = {
         type = "boolean", otherwise = "true, but for text without `lines`",
         help = "Unpacks payloads that are packed with gzip, zlib, zstd, xz or bzip2.",
      },
      trim_nul = {
         type = "boolean", otherwise = "true, but for text without `lines`",
         help = "Removes the NUL bytes at the end of a payload.",
      },
      session_expiry = {
         type = "duration", default = "7d", min = 1000,
         help = "How long the broker keeps messages for a job that is away. In MQTT 3.1.1 the "
            .. "broker decides.",
      },
      keep_alive = {
         type = "duration", default = "1m", min = 1000,
         help = "The job pings the broker at the latest when it has sent nothing for half of this "
            .. "time.",
      },
   },
}

local TO_MQTT = {
   summary = "Publishes each row as a message to an MQTT broker.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'events:to_mqtt { url = "mqtt://127.0.0.1", topic = "events" }',
   page = PAGE .. "#writing",
   is = "output", code = "output",
   can = {
      delivery = "at least once", needs_server = true, in_cluster = "own",
      delivery_note = "This holds with `qos = 2` too, since a broker has no place for a mark. "
         .. "With `qos = 0`, the broker confirms no message.",
   },
   groups = { "mqtt", "backlog", "encoded_output", "protobuf_output" },
   options = {
      topic = {
         type = "any", required = true,
         shape = "string|fun(record_or_key: tidemill.Value, value: tidemill.Value, "
            .. "window: tidemill.Value): string",
         help = "The topic, or a function that returns the topic. The function gets the same "
            .. "arguments as that of `map`.",
      },
      format = {
         type = "choice", default = "json", "json", "text",
         objects = "writing",
         help = 'How the payload is written. `"text"` writes strings as they are, and other values '
            .. "as JSON.",
      },
      qos = { type = "integer", default = 1, min = 0, max = 2, help = "The QoS of the messages." },
      retain = {
         type = "boolean", default = false,
         help = "The broker keeps the last message of each topic. A value that is `mill.null` "
            .. "deletes that message.",
      },
      max_in_flight = {
         type = "integer", min = 1, max = 256,
         otherwise = "what the broker names; in 3.1.1, 20 with QoS 1 and 1 with QoS 2",
         help = "How many messages may await their answer. In 3.1.1 it must not exceed the "
            .. "broker's own limit.",
      },
      max_messages_per_second = {
         type = "integer", min = 1, max = 1e6, otherwise = "no limit",
         help = "Keeps the output below a [limit of the broker](" .. PAGE
            .. "#full-queues-and-rate-limits).",
      },
      max_wait = {
         type = "duration", min = 1, otherwise = "no limit",
         help = "A row that a running broker has not taken for this long is set aside in "
            .. "`refused/`.",
      },
      id = {
         type = "string",
         help = "Tells two outputs apart that have the same topic, or that both have a function as "
            .. "their `topic`.",
      },
   },
}

--- What mill.origin() has of a message, and what t:message takes, beside the topic.
local FIELDS = {
   qos = { type = "integer", max = 2, shape = "integer", help = "The QoS of an MQTT message." },
   retained = {
      type = "boolean", shape = "boolean",
      help = "Whether an MQTT message is from before the subscription.",
   },
   properties = {
      type = "table", shape = "table<string, string>",
      help = "The user properties of MQTT 5, by name.",
   },
   content_type = { type = "string", shape = "string", help = "The content type of MQTT 5." },
   response_topic = { type = "string", shape = "string", help = "The response topic of MQTT 5." },
   correlation_data = {
      type = "string", shape = "string", help = "The correlation data of MQTT 5.",
   },
}

local ORIGIN = { topic = { shape = "string", help = "The topic of the message." } }
for name, field in pairs(FIELDS) do ORIGIN[name] = field end

return {
   summary = "Reads and writes the topics of an MQTT broker.",
   needs = { "formats/json" },
   kinds = { receiver = { "mqtt" }, output = { "to_mqtt" }, metrics = { "mqtt" } },
   code = { test_messages = "messages" },
   groups = { mqtt = CONNECTION },
   methods = { Job = { mqtt = MQTT }, Stream = { to_mqtt = TO_MQTT } },
   classes = { Origin = { fields = ORIGIN }, Message = { fields = FIELDS } },
}
