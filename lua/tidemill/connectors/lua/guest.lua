--- Takes the engine's requests in a connector's own Lua state (engine/connectors/lua/connector.h).
---
--- The log keeps a position with a heading: "NAME VERSION TARGET\n", the last as a hash.
local host = require "tidemill.connectors.lua.host"
local rows = require "tidemill.connectors.lua.rows"
local session = require "tidemill.connectors.lua.session"
local tables = require "tidemill.api.tables"
local tuple = require "tidemill.connectors.lua.tuple"

local M = {}

local FIRST_ROW = 11 -- in a request to send

---@param call tidemill.ConnectorCall
---@param maker string the connector's name and version
---@param target string
---@return string? position
local function stored_position(call, maker, target)
   local old_maker, old_target, position = call("position"):match("^(%S+ %S+) (%S+)\n(.*)$")
   if position and old_maker ~= maker then
      call("figure", { name = "dropped_positions", value = 1, message = ("its position is from "
         .. "%s, so %s begins without one, and may give records again"):format(old_maker, maker) })
      return nil
   elseif position and old_target ~= target then
      call("figure", { name = "moved_positions", value = 1, message = "the source continues from "
         .. "the position of another target; to begin without one, give the source another name" })
   end
   return position
end

---@param plan table
---@param call tidemill.ConnectorCall
---@param id string the node's setting `connector`
---@param is_once boolean
---@return tidemill.ConnectorSession
local function open(plan, call, id, is_once)
   local use
   for _, node in ipairs(plan.job.nodes) do
      if node.connector and node.settings.connector == tonumber(id) then use = node.connector end
   end
   assert(use, "the script builds a different job each time it runs")
   local maker = ("%s v%d"):format(use.definition.name, use.definition.version or 1)
   local function call_with_heading(name, request)
      if request.position then request.position = maker .. " " .. id .. "\n" .. request.position end
      return call(name, request)
   end
   return session.new(use, call_with_heading, {
      once = is_once, job = plan.name,
      position = use.role == "source" and stored_position(call, maker, id) or nil,
   })
end

---@param request string[]
---@return any[] rows, table about
local function read_batch(request)
   local list, keys, deleted = {}, {}, {}
   for i = 1, #request - FIRST_ROW + 1 do
      list[i], keys[i], deleted[i] = rows.read(request[FIRST_ROW + i - 1])
   end
   return list, {
      name = request[4], prefix = request[5], first = tonumber(request[6]),
      time_ms = tonumber(request[7]), mark = request[8], previous_mark = request[9],
      total = tonumber(request[10]), keys = keys, deleted = deleted,
   }
end

---@param plan table
---@param ask fun(question: string): string
---@return fun(request: string): string
function M.start(plan, ask)
   local s
   tables.why_no_rows = "a connector cannot read a mill.table; look the row up in map, or in encode"
   return function(bytes)
      local request = tuple.unpack(bytes)
      local name, first, second = request[1], request[4], request[5]
      s = s or open(plan, host.over(ask), request[2], request[3] ~= "")
      if name == "send" then first, second = read_batch(request) end
      local result, message, is_final, retry_after_ms = s[name](s, first, second)
      if result ~= nil then return tuple.pack { true, result } end
      return tuple.pack { false, message, is_final, retry_after_ms or 0 }
   end
end

return M
