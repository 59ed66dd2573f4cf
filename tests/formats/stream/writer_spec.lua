local half = require "half"

local TO_FILES = ':to_files("m", { format = "stream", %s })'
local TO_KAFKA = ':to_kafka { brokers = "127.0.0.1:1", format = "stream", %s }'
local KEYED = "lines:key_by(tostring)"

for text, why in pairs {
   ["lines" .. TO_FILES:format('partition_by = "k"')] = "remove partition_by",
   ["lines" .. TO_KAFKA:format('topic = "t", key = "k"')] = "remove key",
   ["lines" .. TO_FILES:format('keep = "1h"')] = "delete only files that all readers have read",
   ["lines" .. TO_KAFKA:format('topic = "t", exactly_once = false')] = "remove exactly_once",
   ["lines" .. TO_KAFKA:format('topic = "t", when_full = "drop_oldest"')] = "remove when_full",
   ["lines" .. TO_KAFKA:format('topic = "t", id = "b"')] = "remove id",
   ["lines" .. TO_KAFKA:format("topic = tostring")] = "topic",
   [KEYED .. ":latest():union(" .. KEYED .. ")" .. TO_FILES:format("")] = "a stream of its own",
   [KEYED .. ':running { ttl = "1h" }:count()' .. TO_FILES:format("")] = "put :latest()",
} do
   it("refuses " .. text, function() assert.matches(why, half.plan_refusal(text), 1, true) end)
end
