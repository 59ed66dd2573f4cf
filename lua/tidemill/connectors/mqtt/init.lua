local PAGE = "connectors/mqtt.md"

local CONNECTION = {
   summary = "How to connect to an MQTT broker.",
   page = PAGE .. "#connecting",
   groups = { "tls_files" },
   options = {
      url = {
         type = "secret", required = true,
         help = '`"mqtt://HOST:1883"`, or `"mqtts://HOST:8883"` for TLS. These are the default '
            .. "ports.",
      },
      user = { type = "secret", help = "The user name." },
      password = { type = "secret", help = 'The password. It must be a `mill.secret("NAME")`.' },
      version = {
         type = "any", shape = '"5"|"3.1.1"|5', otherwise = "5, or 3.1.1 if the broker refuses 5",
         help = 'The MQTT version: `"5"` or `"3.1.1"`.',
      },
      client_id = {
         type = "string", otherwise = "generated",
         fixed = "a source begins a new session, and does not read the messages of the old one",
         help = "Set this if the broker requires a specific client id. Each source and output "
            .. "needs a different one.",
      },
      timeout = {
         type = "duration", default = "30s", min = 1,
         help = "How long to wait for the broker's response before reconnecting.",
      },
   },
}

local MQTT = {
   summary = "Subscribes to topics on an MQTT broker. Each message contains one or more records.",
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
         help = "A topic filter or a list of filters, up to 16 KiB in total. `+` matches one "
            .. "level, and `#` all remaining levels. Filters must not overlap, because a broker "
            .. "may send one copy per filter.",
      },
      qos = {
         type = "integer", default = 2, min = 0, max = 2,
         help = "The maximum [QoS](connectors/mqtt.md#guarantee) at which messages are delivered.",
      },
      retained = {
         type = "boolean", default = false,
         help = "Begin a new subscription with each topic's retained message. Messages published "
            .. "later are always read.",
      },
      lines = {
         type = "boolean", otherwise = "true for CSV, logfmt and access logs",
         help = "Read each line of a [payload](connectors/mqtt.md#payloads) as a record.",
      },
      unpack = {
         type = "boolean", otherwise = "true, except for text without `lines`",
         help = "Decompress gzip, zlib, zstd, xz and bzip2 payloads.",
      },
      trim_nul = {
         type = "boolean", otherwise = "true, except for text without `lines`",
         help = "Remove NUL bytes from the end of a payload.",
      },
      session_expiry = {
         type = "duration", default = "7d", min = 1000, forever = true,
         help = "How long the broker keeps messages while the job is disconnected. In MQTT 3.1.1 "
            .. "the broker decides.",
      },
      keep_alive = {
         type = "duration", default = "1m", min = 1000,
         help = "The MQTT keep-alive interval. The job sends a packet or a ping at least every "
            .. "half interval.",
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
      delivery_note = "Also with `qos = 2`, because a broker cannot store a mark. With `qos = 0`, "
         .. "the broker acknowledges nothing.",
   },
   groups = { "mqtt", "backlog", "encoded_output", "protobuf_output" },
   options = {
      topic = {
         type = "any", required = true,
         shape = "string|fun(record_or_key: tidemill.Value, value: tidemill.Value, "
            .. "window: tidemill.Value): string",
         help = "The topic, or a function that returns it. The function receives the same "
            .. "arguments as a `map` function.",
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
         help = "Make the broker keep the last message of each topic. The value `mill.null` "
            .. "deletes that message.",
      },
      max_in_flight = {
         type = "integer", min = 1, max = 256,
         otherwise = "the broker's limit; in 3.1.1, 20 with QoS 1 and 1 with QoS 2",
         help = "The maximum number of unacknowledged messages. In 3.1.1 it must not exceed the "
            .. "broker's own limit.",
      },
      max_messages_per_second = {
         type = "integer", min = 1, max = 1e6, otherwise = "no limit",
         help = "Keeps the output below the broker's [rate "
            .. "limit](connectors/mqtt.md#full-queues-and-rate-limits).",
      },
      max_wait = {
         type = "duration", min = 1, default = "forever", forever = true,
         help = "If the broker is up but does not accept a row within this time, the row is set "
            .. "aside in `refused/`.",
      },
      id = {
         type = "string",
         help = "Distinguishes two outputs that have the same topic, or that both use a function "
            .. "as `topic`.",
      },
   },
}

--- What mill.origin() has of a message, and what t:message takes, beside the topic.
local FIELDS = {
   qos = { type = "integer", max = 2, shape = "integer", help = "The QoS of an MQTT message." },
   retained = {
      type = "boolean", shape = "boolean",
      help = "Whether this is a retained MQTT message, published before the subscription.",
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
   cluster_limits = {
      { of = "`client_id` of `to_mqtt`", way = "Remove it. Each instance then has its own." },
   },
   kinds = { receiver = { "mqtt" }, output = { "to_mqtt" }, metrics = { "mqtt" } },
   code = { test_messages = "messages" },
   groups = { mqtt = CONNECTION },
   differences = {
      mqtt_feedback = {
         of = "`to_mqtt` to a topic that the job subscribes to",
         v1 = "the job warns.",
         v2 = "it is refused.",
         write = "Use another topic, or a function that returns the topic.",
      },
   },
   methods = { Job = { mqtt = MQTT }, Stream = { to_mqtt = TO_MQTT } },
   classes = { Origin = { fields = ORIGIN }, Message = { fields = FIELDS } },
}
