local groups = require "tidemill.api.stages.groups"
local inputs = require "tidemill.api.inputs"
local options = require "tidemill.api.options"
local units = require "tidemill.api.units"

local HEAD = {
   write = function(w)
      groups.read_value(w)
      w:unmark("v")
   end,
}

local function when_calm(stream, wait)
   inputs.check_pairs("when_calm", stream.node)
   local ms = type(wait) == "string" and units.duration(wait)
   if not ms then options.fail('when_calm: give a duration such as "10s"') end
   return { keyed = true, version = 1, wait = ms }
end

return {
   methods = { when_calm = when_calm },
   describe = function(node) return { has_state = true, settings = { wait_ms = node.wait } } end,
   head = function() return HEAD end,
   gives_changes = true,
}
