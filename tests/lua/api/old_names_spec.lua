-- Goal: an option's old name means the same as its new one, and only a v2 script must give it up.
-- Method: each renamed option under both names, in both editions.
local half = require "half"

local V1, V2 = "tidemill", "tidemill.v2"
local HTTP, KAFKA = "rows:to_http { url = 'http://127.0.0.1:1', %s }",
   "rows:to_kafka { brokers = '127.0.0.1:1', topic = 't', %s }"
local RENAMED = {
   { "max_rows_per_request", "max_rows", "7", HTTP },
   { "max_bytes_per_request", "max_bytes", "'1KiB'", HTTP },
   { "transaction_max", "max_bytes", "'1MiB'", KAFKA },
   { "timestamp", "time", "'t'", KAFKA },
   { "expire_after", "ttl", "'7s'", "rows:to_metrics('m', { %s })" },
   { "into", "as", "'a'", "rows:lookup('k', { url = 'http://127.0.0.1:1/{key}', %s })" },
   { "clients", "max_clients", "7", "job:listen('tcp://127.0.0.1:0', { %s })" },
   { "page_rows", "max_rows", "7", "job:poll_sql { file = 'a', query = 'q', cursor = 'id', %s }" },
   { "poll", "every", "'7s'",
      "job:text_file_stream('s3://shop/in', { endpoint = 'http://127.0.0.1:1', %s })" },
   { "steps_max", "max_steps", "7", "mill.regex('a', { %s })" },
}

local function script(module, body, given)
   return ("local mill = require %q local job = mill.job('j', { %s }) local rows = job:stdin "
      .. "{ format = 'json' } rows:to_stdout() %s return job"):format(module, given or "", body)
end

local function refusals(text, given)
   local texts = {}
   for _, finding in ipairs(half.load(text, given).edition.findings) do
      if finding.name == "option_names" then texts[#texts + 1] = finding.text end
   end
   return table.concat(texts, "\n")
end

local function meaning(text)
   local nodes = half.load(text).nodes
   local node = nodes[#nodes]
   return { node.settings, node.target, node.detail }
end

for _, one in ipairs(RENAMED) do
   local old, new, value, call = unpack(one)
   local function with(module, name) return script(module, call:format(name .. " = " .. value)) end
   it(old .. " is now " .. new, function()
      assert.same(meaning(with(V1, old)), meaning(with(V1, new)))
      assert.matches(("write %s in place of %s"):format(new, old), refusals(with(V1, old)))
      assert.equal("", refusals(with(V2, new)))
      assert.matches("give only " .. new, half.refusal(with(V1, old .. "=" .. value .. "," .. new)))
   end)
end

it("pattern still chooses the files of text_file_stream", function()
   local old = script(V2, "job:text_file_stream('in', { pattern = '*.log' })")
   assert.equal("", refusals(old))
   assert.same(meaning(old), meaning((old:gsub("pattern", "files"))))
   assert.equal("pattern=*.log", meaning(old)[3])
end)

it("--option and job.options take an old name in v2", function()
   local text = script(V2, "local rows_max = 1", "collect_max = '1MiB'")
   local given = { overrides = { rows_max = "2MiB" } }
   assert.equal("", refusals(text, given))
   local options = half.load(text, given).options
   assert.same({ 2 ^ 21, 2 ^ 21 }, { options.collect_max, options.rows_max })
   given.overrides.collect_max = "3MiB"
   assert.matches("give only collect_max", half.refusal(text, given))
end)

it("a module keeps its old names in a v2 job", function()
   for body, text in pairs {
      ["local clients = require 'm'(job)"] =
         "return function(job) job:listen('unix://a', { clients = 1 }) end",
      ["require 'm'(job)"] =
         "return function(job) return job:listen('unix://a', { clients = 1 }) end",
      ["job:listen('unix://a', require 'm')"] = "return { clients = 1 }",
   } do
      local modules = { m = { path = "m.lua", text = text } }
      assert.equal("", refusals(script(V2, body), { modules = modules }))
   end
end)
