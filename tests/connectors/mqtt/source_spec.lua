-- Goal: job:mqtt takes the filters of the standard, unless they overlap. Method: scripts.
local half = require "half"

local SOURCE = 'job:mqtt { url = "mqtt://h", topics = %s }'

it("the source has the name of its method, and the kind of its receiver", function()
   local node = half.source(SOURCE:format('"t"'))
   assert.same({ "mqtt", "mqtt", true }, { node.kind, node.source, node.is_received })
   assert.same({ node.source }, require("tidemill.connectors.mqtt").kinds.receiver)
end)

it("wrong filters are refused", function()
   for text, wanted in pairs {
      ["nil"] = "needs topics", ["{ 1 }"] = "not a string", ['"a\\nb"'] = "control character",
      ['"a/#/b"'] = "misplaced", ['"a+"'] = "misplaced", ['"$share/g"'] = "GROUP",
      ['{ "a/#", "a" }'] = "overlap", ['{ "+/b", "$share/g/a/+" }'] = "overlap",
      ['("x"):rep(20000)'] = "use wildcards", ['"t", record_begins = "x"'] = "each message",
   } do
      assert.matches(wanted, half.plan_refusal(SOURCE:format(text)))
   end
end)

it("filters that are apart are sorted, so their order changes nothing", function()
   assert.equal("$SYS/#\n+/b\na\na/b/+\n",
      half.source(SOURCE:format('{ "a/b/+", "a", "+/b", "$SYS/#" }')).settings.topics)
end)

it("v2 cuts a message into lines if its format has one record in each", function()
   local function cuts(module, given)
      local job = half.load(('local job = require(%q).job("j") '
         .. 'job:mqtt { url = "mqtt://127.0.0.1", topics = "a", %s } return job')
         :format(module, given))
      return bit.band(job.nodes[1].settings.reading, 4) ~= 0
   end
   assert.is_true(cuts("tidemill.v2", 'format = "logfmt"'))
   assert.is_false(cuts("tidemill.v2", 'format = "logfmt", lines = false'))
   assert.is_false(cuts("tidemill.v2", 'format = "json"'))
   assert.is_false(cuts("tidemill", 'format = "logfmt"'))
end)
