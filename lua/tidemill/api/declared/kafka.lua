return {
   summary = "Options for the clients of Kafka, and for clusters.",
   kinds = { codec = {}, metrics = {} }, -- rooms fill these tables
   differences = {
      kafka_secrets = {
         of = "a password or token as text in Kafka's `options`",
         v1 = "the job warns.",
         v2 = "it is refused.",
         write = 'Write `mill.secret("NAME")`.',
      },
   },
   groups = {
      kafka = {
         summary = "How to connect to the Kafka brokers.",
         page = "connectors/kafka.md#connecting",
         options = {
            brokers = {
               type = "any", shape = "string|string[]", required = true,
               help = '`"host:9092"`, several addresses separated by commas, or a list.',
            },
            options = {
               type = "table", shape = "table<string, string|number|boolean|tidemill.Secret>",
               help = "[Options of librdkafka](connectors/kafka.md#options-of-librdkafka), such as "
                  .. '`{ ["client.id"] = "billing" }`. They include [SASL and TLS]'
                  .. "(connectors/kafka.md#security).",
            },
         },
      },
      cluster = {
         summary = "The fields of a job's option `cluster`, with which several processes share it.",
         page = "cluster.md#options",
         groups = { "kafka" },
         options = {
            id = {
               type = "string", otherwise = "the job's name",
               fixed = "a reload that changes it is refused",
               help = "The cluster's name, which must be the same on all instances. Each instance "
                  .. "names itself after its host and its data directory.",
            },
            standby = {
               type = "boolean", default = false,
               help = "Each instance keeps a copy of all state, so it takes over without a "
                  .. "restore.",
            },
            session_timeout = {
               type = "duration", default = "10s", min = 1000,
               help = "How long an instance may be silent before others take over. By default, "
                  .. "brokers allow no less than 6 s.",
            },
            replicas = {
               type = "integer", min = 1, max = 100, otherwise = "the brokers' default",
               help = "The replication factor of the topics that the cluster creates.",
            },
         },
      },
   },
}
