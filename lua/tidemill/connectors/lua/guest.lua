--- Takes the engine's requests in a connector's own Lua state (engine/connectors/lua/connector.h).
local host = require "tidemill.connectors.lua.host"
local keeper = require "tidemill.connectors.lua.keeper"
local rows = require "tidemill.connectors.lua.rows"
local session = require "tidemill.connectors.lua.session"
local tables = require "tidemill.api.tables"
local tuple = require "tidemill.connectors.lua.tuple"

local M = {}

local FIRST_ROW = 13 -- in a request to send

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
   local start = { once = is_once, job = plan.name, is_in_cluster = plan.cluster ~= nil }
   if use.role ~= "source" then return session.new(use, call, start) end
   start.keeper = keeper.new(use, id, call)
   start.position = start.keeper:position()
   return session.new(use, function(name, request)
      if request.position then
         local has_records = #(request.frames or request.lines) > 0
         request.position = start.keeper:note(request.position, has_records)
      end
      return call(name, request)
   end, start)
end

--- The runs are those of engine/connectors/lua/row_runs.h.
---@param request string[]
---@return any[] rows, table about
local function read_batch(request)
   local list, keys, deleted, orders, numbers, recipients = {}, {}, {}, {}, {}, {}
   for i = 1, #request - FIRST_ROW + 1 do
      list[i], keys[i], deleted[i], orders[i] = rows.read(request[FIRST_ROW + i - 1])
   end
   local runs, count = tuple.unpack(request[6]), 0
   for at = 1, #runs, 3 do
      local first, names = tonumber(runs[at]), runs[at + 2] ~= "" and runs[at + 2] or nil
      for number = first + 1, first + tonumber(runs[at + 1]) do
         count = count + 1
         numbers[count], recipients[count] = number, names
      end
   end
   return list, {
      name = request[4], prefix = request[5], time_ms = tonumber(request[7]), mark = request[8],
      previous_mark = request[9], total = tonumber(request[10]), epoch = tonumber(request[11]),
      is_last = request[12] ~= "", keys = keys, deleted = deleted, orders = orders,
      numbers = numbers, recipients = recipients,
   }
end

--- Tell the engine what has become of the rows of `send`.
---@param s tidemill.ConnectorSession
local function answer(s)
   local runs, n = {}, 0
   for _, row in ipairs(s.left) do
      local names = row.recipients or ""
      if n > 0 and runs[n] == names and runs[n - 2] + runs[n - 1] == row.number - 1 then
         runs[n - 1] = runs[n - 1] + 1
      else
         runs[n + 1], runs[n + 2], runs[n + 3], n = row.number - 1, 1, names, n + 3
      end
   end
   s.call("answer", { sent = s.sent, pause_ms = s.pause_ms, ends_round = s.ends_round,
      why = n > 0 and s.why_left or "", runs = runs })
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
      if name == "send" then answer(s) end
      if result ~= nil then return tuple.pack { true, result } end
      return tuple.pack { false, message, is_final, retry_after_ms or 0 }
   end
end

return M
