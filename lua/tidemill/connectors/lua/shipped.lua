--- For a room that ships a connector in Lua as a method of its own, such as job:nats.
local definition = require "tidemill.connectors.lua.definition"
local editions = require "tidemill.api.editions"
local functions = require "tidemill.connectors.lua.functions"
local nodes = require "tidemill.connectors.lua.nodes"
local rooms = require "tidemill.api.rooms"

local M = {}

--- The functions of a script's `mill` that need no job.
M.mill = require("tidemill").make { is_running = true }

---@return number ms
function M.mill.now() return functions.newest_spec.control.time_ms end

--- Whether a row that the server blames is refused at once, even if the server takes no other.
---@return boolean
function M.trusts_blame() return not editions.follows_in_data("rejected_rows") end

---@param name string of the method
---@param connector table as for mill.connector, without options
---@return function code of the method
function M.source(name, connector)
   definition.declare(connector, rooms.METHODS.Job[name])
   return function(all, given) return nodes.from(all, connector, given) end
end

---@param name string
---@param connector table
---@param keeps_copies boolean? its rows have keys, but the server stores a repeated row twice
---@return function code
function M.output(name, connector, keeps_copies)
   definition.declare(connector, rooms.METHODS.Stream[name])
   connector.keeps_copies = keeps_copies or nil
   return function(given) return nodes.to(connector, given) end
end

return M
