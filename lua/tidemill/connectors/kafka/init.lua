local PAGE = "connectors/kafka.md"

--- The type of a function that gets a row.
---@param result string
---@return string
local function of_row(result)
   return "fun(record_or_key: tidemill.Value, value: tidemill.Value, window: tidemill.Value): "
      .. result
end

local KAFKA = {
   summary = "Reads Kafka topics. Each message is one record, even if it contains line breaks.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'job:kafka { brokers = "127.0.0.1:9092", topics = "orders", format = "json" }',
   page = PAGE .. "#reading",
   is = "source", code = "source",
   can = {
      delivery = "exactly once", needs_server = true, in_cluster = "direct", sender_keeps = true,
      cannot_join_lines = "each message is a record",
   },
   groups = { "kafka", "format", "encoding", "batch_size", "avro_source" },
   options = {
      topics = {
         type = "any", shape = "string|string[]",
         help = "A topic name, or a list of names. Either this option or `pattern` is required.",
      },
      pattern = {
         type = "string",
         help = 'Selects topics by a POSIX extended regular expression, such as `"logs-.*"`. It '
            .. "must match the whole name, and never matches names that begin with `__`. With "
            .. '`format = "pattern"`, this is the format\'s pattern instead.',
      },
      key = {
         type = "choice", "text", "json", otherwise = "records without keys",
         help = "The format of the keys. With this option, the source emits key-value pairs.",
      },
      start = {
         type = "any", default = "earliest",
         shape = '"earliest"|"latest"|{ time: string|number }'
            .. "|{ offsets: table<string, table<integer, integer>> }",
         help = "[Where the first run begins](connectors/kafka.md#where-a-job-starts).",
      },
      discover_every = {
         type = "duration", default = "5s", min = 500,
         help = "How often the job checks for new topics, new partitions and end offsets. With "
            .. "event time, it finds new topics and partitions sooner.",
      },
   },
}

local TO_KAFKA = {
   summary = "Writes each row as a message to a Kafka topic.",
   parameters = { { "options" } },
   result = "tidemill.Stream",
   example = 'amounts:to_kafka { brokers = "127.0.0.1:9092", topic = "amounts" }',
   page = PAGE .. "#writing",
   is = "output", code = "output",
   can = {
      delivery = "exactly once", needs_server = true, in_cluster = "direct",
      delivery_note = "Consumers must set `isolation.level=read_committed`. With "
         .. "`exactly_once = false`, at least once.",
   },
   groups = {
      "kafka", "backlog", "avro_output", "encoded_output", "protobuf_output", "stream_output",
   },
   options = {
      topic = {
         type = "any", shape = "string|" .. of_row "string", required = true,
         help = "The topic's name, or a function that returns the name. The topic must exist, "
            .. "unless the brokers create topics on demand.",
      },
      format = {
         type = "choice", default = "json", "json", "text",
         objects = "writing",
         help = 'How the value is written. `"text"` writes strings as they are, and other values '
            .. "as JSON.",
      },
      key = {
         type = "any", shape = "string|" .. of_row "tidemill.Value", otherwise = '`"text"`',
         help = 'How the key of a pair is written: `"text"` or `"json"`. Alternatively, a field '
            .. "name or a function that provides the key, which is then written as text.",
      },
      headers = {
         type = "any", shape = "table<string, tidemill.Value>|" .. of_row "tidemill.Value",
         help = "A table of names and values, or a function that returns such a table. Values are "
            .. "written as text.",
      },
      time = {
         type = "reader", otherwise = "the time of sending", was = "timestamp",
         help = "A field name, or a function that returns the message's Unix time in milliseconds "
            .. "or `nil`. To keep the input's time, use `function() return "
            .. "mill.origin().timestamp end`. A topic with `LogAppendTime` ignores it.",
      },
      exactly_once = {
         type = "boolean", default = true,
         help = "With `false`, the job uses an idempotent producer without transactions or a "
            .. "mark. A batch may then be sent twice after a crash or an outage.",
      },
      max_bytes = {
         type = "size", default = "64MiB", was = "transaction_max",
         help = "The maximum size of a transaction. Waiting batches are combined up to this size, "
            .. "and a larger batch is split.",
      },
      id = {
         type = "string",
         help = "Distinguishes two outputs of a job that have the same topic, or that both use a "
            .. "function as `topic`.",
      },
      mark_topic = {
         type = "string", otherwise = "`topic`; `__consumer_offsets` if that is a function",
         help = "The topic under which [the mark](connectors/kafka.md#the-mark) is committed.",
      },
   },
}

return {
   summary = "Reads and writes Apache Kafka topics.",
   cluster_limits = {
      {
         of = "Topics on other `brokers`",
         way = "Let a single job copy the messages from or to a topic on the cluster's brokers.",
      },
      {
         of = "`group.id` of `job:kafka`; `exactly_once = false` or own `options` of `to_kafka`",
         way = "Remove them. The `options` of `cluster` apply to each `to_kafka`.",
      },
   },
   kinds = { source = { "kafka" }, output = { "to_kafka" } },
   methods = { Job = { kafka = KAFKA }, Stream = { to_kafka = TO_KAFKA } },
   classes = {
      Origin = {
         fields = {
            topic = { shape = "string", help = "The topic of the message." },
            partition = { shape = "integer", help = "The partition of a Kafka message." },
            timestamp = {
               shape = "integer", help = "The timestamp of a Kafka message, in milliseconds.",
            },
            key = { shape = "string", help = "The key of a Kafka message, if it has one." },
            headers = {
               shape = "table<string, string>", help = "The headers of the message, by name.",
            },
         },
      },
   },
}
