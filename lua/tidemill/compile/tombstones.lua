--- Decides which sources skip their tombstones: messages without a value, and records that are
--- null. An operator with `ignores_nulls` has no use for them, and those before it would fail.
local graph = require "tidemill.compile.graph"

local M = {}

--- Whether a source skips them. A tombstone of a source of pairs is a pair without a value, so it
--- stays if it has another way to an output.
---@param job table
---@param source table its node
---@return boolean
function M.are_skipped(job, source)
   local readers, seen = graph.find_readers(job, graph.find_needed(job)), {}
   local is_ignored, is_wanted = false, false
   local function visit(node)
      if seen[node] then return end
      seen[node] = true
      if node.ignores_nulls then
         is_ignored = true
      elseif node.changes or node.output then
         is_wanted = is_wanted or not node.is_step
      else
         for _, reader in ipairs(readers[node]) do visit(reader.node) end
      end
   end
   visit(source)
   return is_ignored and not (source.keyed and is_wanted)
end

return M
