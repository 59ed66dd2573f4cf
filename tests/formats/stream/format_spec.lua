local half = require "half"

local KAFKA = 'job:kafka { brokers = "127.0.0.1:1", format = "stream", holds = "records", %s }'

for text, why in pairs {
   ['job:file_stream("in", { format = "stream" })'] = "needs the option holds",
   ['job:file_stream("in", { format = "stream", holds = "rows" })'] = 'no stream holds "rows"',
   ['job:file_stream("in", { format = "json", holds = "pairs" })'] = "holds",
   ['job:file_stream("in", { format = "stream", holds = "pairs", recursive = true })'] = "union",
   [KAFKA:format('topics = { "a", "b" }')] = "one folder or one topic",
   [KAFKA:format('pattern = "a.*"')] = "one folder or one topic",
   [KAFKA:format('topics = "a", key = "text"')] = "remove key",
   ['job:stdin { format = "stream", holds = "pairs" }'] = "keep the order",
} do
   it("refuses " .. text, function() assert.matches(why, half.job_refusal(text), 1, true) end)
end
