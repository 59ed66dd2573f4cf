--- A playground on the fake engine, for the specs of its parts.
local half = require "half"
local engine = require "fake_engine"
local evaluation = require "tidemill.tools.evaluation"
local playground = require "tidemill.tools.playground"

local M = {}

--- Call f(enter, world). enter(text) returns what the entry shows, its value, or its error.
---@param steps table? the rows by output of each batch
function M.with(steps, f)
   engine.answers = { steps = steps }
   require("tidemill.tools.display").begin(false)
   half.with_own_strings(function()
      local world = playground.new()
      f(function(text)
         text = world:resolve(text)
         world:begin_entry(false)
         local result = evaluation.run(world, text)
         if result.err then return result.err end
         world:keep(text, result)
         local lines = result.values.n > 0 and world:show(result.values[1], text, 80)
         return lines and table.concat(lines, "\n") or result.values[1]
      end, world)
   end)
   engine.answers = {}
end

function M.last_launch() return engine.launches[#engine.launches] end

--- A stream of a job that has the prompt's methods.
function M.stream()
   local job = half.load('return require("tidemill").job("test")')
   return require("tidemill.api.questions").open(job, {}):stream_of()
end

--- The kinds of the nodes from the source to a stream.
function M.kinds(stream)
   local kinds, node = {}, stream.node
   while not node.source do
      table.insert(kinds, 1, node.kind)
      node = node.input
   end
   return table.concat(kinds, " ")
end

return M
