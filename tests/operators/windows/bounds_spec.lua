-- Goal: each kind of window has its size, slide and pane. Method: scripts that end with a window's
-- count; the node that it made.
local half = require "half"

local function node_of(text)
   local job = half.load('local job = require("tidemill").job("test") '
      .. 'local keyed = job:queue_stream({}):event_time("t"):key_by("k") ' .. text .. " return job")
   return job.nodes[#job.nodes]
end

it("windows have their sizes", function()
   local shapes = {
      ["tumbling('10s')"] = { "tumbling", 10000, 10000, 10000, "final" },
      ["tumbling('10s', { emit = 'update' })"] = { "tumbling", 10000, 10000, 10000, "update" },
      ["sliding('10s', '4s')"] = { "sliding", 10000, 4000, 2000, "final" },
      ["sliding('10s', '10s', { emit = 'final' })"] = { "sliding", 10000, 10000, 10000, "final" },
      ["session('3ms')"] = { "session", 3, 3, 3, "final" },
   }
   for text, wanted in pairs(shapes) do
      local node = node_of("keyed:" .. text .. ":count()")
      local w = node.window
      assert.same(wanted, { w.kind, w.size, w.slide, w.pane, w.emit }, text)
      assert.equal(w.kind .. "_count", node.kind)
      assert.equal(w.kind == "session" and "sessions" or "windows", node.stage)
      assert.is_true(node.keyed and node.windowed)
   end
end)
