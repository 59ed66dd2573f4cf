--- What api/stream.lua asks of this room.
local debezium = require "tidemill.operators.changes.debezium"
local inference = require "tidemill.operators.changes.inference"
local targets = require "tidemill.operators.changes.targets"

local M = {}

---@param Stream table
function M.install(Stream) Stream.debezium = debezium.method end

---@param node table a new one
---@param stream table that it reads
function M.inherit(node, stream)
   if not node.output then return inference.inherit(node, stream.job) end
   targets.inherit(node)
end

return M
