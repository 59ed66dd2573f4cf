local PAGE = "connectors/kafka.md"

--- The type of a function that gets a row.
---@param result string
---@return string
local function of_row(result)
   return "fun(record_or_key: tidemill.Value, value: tidemill.Value, window: tidemill.Value): "
      .. result
end

local KAFKA = {
   summary = "Reads topics of Kafka. Each message is one record, even if it has line ends.",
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
         help = "A name, or a list of names. The source needs either this option or `pattern`.",
      },
      pattern = {
         type = "string",
         help = "In place of `topics`: a POSIX extended regular expression for whole names, such "
            .. 'as `"logs-.*"`. It never matches names that begin with `__`. With `format = '
            .. '"pattern"`, this is the pattern of the format instead.',
      },
      key = {
         type = "choice", "text", "json", otherwise = "records without keys",
         help = "The format of the keys. With this option, the stream has pairs of key and value.",
      },
      start = {
         type = "any", default = "earliest",
         shape = '"earliest"|"latest"|{ time: string|number }'
            .. "|{ offsets: table<string, table<integer, integer>> }",
         help = "[Where the first run begins](" .. PAGE .. "#where-a-job-starts).",
      },
      discover_every = {
         type = "duration", default = "5s", min = 500,
         help = "How often the job asks for new topics and partitions, and for their ends. With "
            .. "event time, the job finds new ones sooner.",
      },
   },
}

local TO_KAFKA = {
   summary = "Writes each row as a message to a topic of Kafka.",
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
   groups = { "kafka", "backlog", "avro_output", "encoded_output", "protobuf_output" },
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
         help = 'How the key of a pair is written: `"text"` or `"json"`. Or a function that '
            .. "returns the key, or the name of the field that has it; that key is written as "
            .. "text.",
      },
      headers = {
         type = "any", shape = "table<string, tidemill.Value>|" .. of_row "tidemill.Value",
         help = "A table of names and values, or a function that returns such a table. Values are "
            .. "written as text.",
      },
      timestamp = {
         type = "reader", otherwise = "the time of sending",
         help = "A function that returns the message's time in milliseconds after 1970, or `nil`; "
            .. "or a field's name. For a copy, write `function() return mill.origin().timestamp "
            .. "end`. A topic with `LogAppendTime` ignores the time.",
      },
      exactly_once = {
         type = "boolean", default = true,
         help = "`false` gives an idempotent producer without transactions and without a mark. "
            .. "After a crash or an outage, a batch may then be sent twice.",
      },
      transaction_max = {
         type = "size", default = "64MiB",
         help = "The largest size of a transaction. Waiting batches share a transaction, and a "
            .. "larger batch goes out in several.",
      },
      id = {
         type = "string",
         help = "Tells two outputs of a job apart that have the same topic, or that both have a "
            .. "function as their `topic`.",
      },
      mark_topic = {
         type = "string", otherwise = "`topic`; `__consumer_offsets` if that is a function",
         help = "Where [the mark](" .. PAGE .. "#the-mark) is kept.",
      },
   },
}

return {
   summary = "Reads and writes the topics of Apache Kafka.",
   kinds = { source = { "kafka" }, output = { "to_kafka" } },
   methods = { Job = { kafka = KAFKA }, Stream = { to_kafka = TO_KAFKA } },
   classes = {
      Origin = {
         fields = {
            topic = { shape = "string", help = "The topic of the message." },
            partition = { shape = "integer", help = "The partition of a message of Kafka." },
            timestamp = {
               shape = "integer", help = "The time of a message of Kafka, in milliseconds.",
            },
            key = { shape = "string", help = "The key of a message of Kafka, if it has a key." },
            headers = {
               shape = "table<string, string>", help = "The headers of the message, by name.",
            },
         },
      },
   },
}
