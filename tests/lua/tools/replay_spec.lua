-- Goal: what was done to the job stands between the events of its batches, and a key that never
-- came is said. Method: an engine that gives the spec's events.
local half = require "half"
local engine = require "fake_engine"
local replay = require "tidemill.tools.replay"

local function main(events)
   function engine.replay(_, how)
      how.on_span { first = 2, time = 20, last = 5, entries = {
         { kind = "script", batch = 1, time = 10, path = "/job.lua", set = {} },
         { kind = "edit", batch = 1, time = 10, text = "too early" },
         { kind = "script", batch = 3, time = 30, path = "/job.lua", set = { n = "1" } },
         { kind = "edit", batch = 5, time = 50, text = "1 key set" },
      } }
      for _, event in ipairs(events) do how.on_event(unpack(event)) end
      return 0
   end
   local text
   local code, out = half.capture(function()
      local code
      code, text = replay.main { data = "data", key = "a", json = true }
      return code
   end)
   return code, out, text
end

it("changes come before the events of their batch", function()
   local code, out = main { { 2, 20, '"kind":"record"' }, { 3, 30, '"kind":"row"' } }
   assert.equal(0, code)
   assert.equal('{"batch":2,"time":20,"kind":"record"}\n'
      .. '{"batch":3,"time":30,"kind":"reload","text":"/job.lua --set n=1"}\n'
      .. '{"batch":3,"time":30,"kind":"row"}\n'
      .. '{"batch":5,"time":50,"kind":"edit","text":"1 key set"}\n', out)
end)

it("a key that never came has no story", function()
   local code, out, text = main {}
   assert.same({ 1, "" }, { code, out })
   assert.truthy(text:find("got the key a in batches 2 to 5", 1, true))
end)
