--- per_batch(): the script says that it wants one batch at a time. Without that, v2 refuses the
--- operators whose names do not tell that they see only a batch.
---
--- The method adds no node, so it costs nothing and moves no state. Its stream has the field
--- `batch_scope`, and passes that on to the nodes after it:
---
---     "asked"   the script has called per_batch()
---     "whole"   a stage gives its whole result in each batch
local editions = require "tidemill.api.editions"

local M = {}

---@param Stream table
function M.install(Stream)
   function Stream:per_batch()
      local events = self.node.changes and self:updates() or self
      if events ~= self then events.node.title = "per_batch" end
      return setmetatable({ node = events.node, job = self.job, batch_scope = "asked" }, Stream)
   end
end

---@param stream table
---@return "asked"|"whole"|nil
function M.of(stream) return rawget(stream, "batch_scope") or stream.node.batch_scope end

--- What two streams have together. One side's aggregate says nothing about the other's events.
---@param a table
---@param b table
---@return "asked"|"whole"|nil
function M.of_both(a, b)
   if M.of(a) == "asked" or M.of(b) == "asked" then return "asked" end
   return M.of(a) and M.of(b)
end

--- What a node takes over from the streams that it reads.
---@param node table
---@param stream table the first of them
---@return "asked"|"whole"|nil
local function scope_before(node, stream)
   local scope = M.of(stream)
   if scope ~= "whole" then return scope end
   if node.stage and not (node.gets_batches or node.asks_server) then return nil end
   for _, input in ipairs(node.inputs or {}) do
      if not input.batch_scope then return nil end
   end
   return scope
end

---@param node table a new one
---@param stream table that it is added to
function M.inherit(node, stream)
   if node.batch_scope or node.stage and (node.window or node.changes) then return end
   local is_aggregate = node.combines_batch and not node.windowed or node.ranks_batch
   node.batch_scope = scope_before(node, stream) or is_aggregate and "whole" or nil
end

--- In v2, refuse an operator on a batch unless the script has asked for one.
---@param name string
---@param stream table
---@param instead string what to write for all batches
---@param other table? a second stream
function M.check(name, stream, instead, other)
   other = other or stream
   if stream.node.changes or other.node.changes then return end -- those have their own rules
   if M.of_both(stream, other) then return end
   if rawget(stream.job, "prompt") then return end -- there, all input is one batch
   editions.refuse("per_batch", ("%s: would see only one batch at a time. %s; if one batch is "
      .. "meant, put :per_batch() before it"):format(name, instead))
end

return M
