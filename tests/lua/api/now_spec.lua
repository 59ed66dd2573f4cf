-- Goal: v2 tells the clock; the first edition tells the batch time, and warns once if that leads.
local half = require "half"
local computed = require "tidemill.compile.computed"
local doubts = require "tidemill.api.doubts"
local editions = require "tidemill.api.editions"
local now = require "tidemill.api.now"

local function reader(edition, control)
   local previous = editions.use(editions.new(edition))
   local view = now.view({ control = control, labels = { "map at job.lua:3" } }, "mill.now()")
   editions.use(previous)
   return function() return view.time_ms end
end

local say
before_each(function() say = stub(doubts, "say") end)
after_each(function() say:revert() end)

it("v2 tells the clock, whether the batch time is ahead or behind", function()
   local control = { time_ms = 9000000, lead_ms = 7200000, op = 1 }
   local read = reader(2, control)
   assert.equal(1800000, read())
   control.lead_ms = -250
   assert.equal(9000250, read())
   assert.stub(say).called(0)
end)

it("the first edition warns once of a large lead", function()
   local control = { time_ms = 9000000, lead_ms = 10000, op = 1 }
   local read = reader(1, control)
   assert.equal(9000000, read())
   assert.stub(say).called(0)
   control.lead_ms = 7200000
   assert.same({ 9000000, 9000000 }, { read(), read() })
   assert.stub(say).called(1)
   assert.matches('^map at job.lua:3: mill.now%(%) .* 2 hours ahead .* "tidemill.v2"',
      say.calls[1].vals[2])
end)

it("the functions that tell the time have the digests that released states have", function()
   local node = half.last_node("values:map(function() return mill.now, os.time, os.date end)")
   local digests = {}
   for i, f in ipairs { node.fn() } do
      digests[i] = computed.digest(f, computed.namer {})
   end
   assert.equal("246379406148063 960330690133223 3911509985207503", table.concat(digests, " "))
end)
