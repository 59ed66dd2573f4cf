-- Goal: each fault does what it says. Method: lives that note their calls.
require "half"
local trials = require "tidemill.connectors.kit.trial"

local function run(fault, wrap)
   local seen = ""
   local function backend(name)
      seen = seen .. (name == "query" and "effect " or "")
      return true
   end
   local trial = trials.new { faults = { ["query 1"] = fault }, clock = os.clock, now_ms = 0,
      backend = backend, control = {} }
   trial:run({
      calls = {}, has_unsynced = function() return false end,
      restart = function() seen = seen .. "restart " end,
      live = function(_, call)
         wrap(function()
            local word = call("query") and "ok " or "failed "
            seen = seen .. word
         end)
      end,
   }, function() return {} end)
   return seen
end

it("a call fails before or after its effect", function()
   assert.equal("failed ", run("before", pcall))
   assert.equal("effect failed ", run("after", pcall))
end)

it("nothing takes effect after a kill", function()
   assert.equal("effect restart effect ok ", run("kill", pcall))
   assert.equal("effect failed failed restart effect ok effect ok ",
      run("kill", function(f) string.gsub("ab", ".", f) end))
end)

it("a point keeps its id if an earlier answer comes in more pieces", function()
   local function last_id(names)
      local trial, id = trials.new { clock = os.clock, control = {} }, nil
      for name in names:gmatch("%a+") do id = trial:identify(name) end
      return id
   end
   assert.equal(last_id "receive write receive", last_id "receive receive write receive")
end)
