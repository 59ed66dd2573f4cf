-- Counts the words in the topic "lines", and writes each word's new total to the topic "counts",
-- exactly once. A message has the word as its key, and the total as its value.
--
-- With Apache Kafka unpacked in the current folder, start a broker and create the topics:
--
--   bin/kafka-storage.sh format --standalone -c config/server.properties \
--      -t "$(bin/kafka-storage.sh random-uuid)"
--   bin/kafka-server-start.sh -daemon config/server.properties
--   bin/kafka-topics.sh --bootstrap-server 127.0.0.1:9092 --create --topic lines
--   bin/kafka-topics.sh --bootstrap-server 127.0.0.1:9092 --create --topic counts
--
-- Then, each in its own terminal, run the job, watch its results, and type some lines:
--
--   tidemill run scripts/kafka_wordcount.lua
--   bin/kafka-console-consumer.sh --bootstrap-server 127.0.0.1:9092 --topic counts \
--      --from-beginning --isolation-level read_committed --property print.key=true
--   bin/kafka-console-producer.sh --bootstrap-server 127.0.0.1:9092 --topic lines
--
-- For other brokers or topics: --set brokers=HOST:PORT --set from=TOPIC --set to=TOPIC
local mill = require "tidemill.v2"

local brokers = mill.arg("brokers", "127.0.0.1:9092")

local job = mill.job("kafka_wordcount")

job:kafka { brokers = brokers, topics = mill.arg("from", "lines"), format = "text" }
   :flat_map(mill.words)
   :count_by_value()
   :map_with_state(function(word, count, total)
      total:update((total:get() or 0) + count)
      return word, total:get()
   end, { gives = "pairs" })
   :to_kafka { brokers = brokers, topic = mill.arg("to", "counts") }

job:test("a batch gives the totals that it has changed", function(t)
   t:input("to be or not", "to be")
   t:advance()
   t:expect { { "be", 2 }, { "not", 1 }, { "or", 1 }, { "to", 2 } }
   t:restart()
   t:input("to do")
   t:advance()
   t:expect { { "do", 1 }, { "to", 3 } }
end)

return job
