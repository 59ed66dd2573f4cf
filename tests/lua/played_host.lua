--- For the specs of connectors in Lua: a session whose host is played by the spec.
local definition = require "tidemill.connectors.lua.definition"
local session = require "tidemill.connectors.lua.session"

local M = {}

--- @param answers by a call's name: its result, or a function that gets the request
--- @return the session, and the requests by name, with the names of all but "now" as a list
function M.open(fields, answers, given, start)
   fields.name = "c"
   local role, calls = fields.read and "source" or "output", {}
   local use = definition.use(definition.declare(fields), role, given)
   return session.new(use, function(name, request)
      local answer = (answers or {})[name]
      if name ~= "now" then
         calls[name], calls[#calls + 1] = calls[name] or {}, name
         table.insert(calls[name], request)
      end
      if type(answer) == "function" then return answer(request) end
      return answer or 0
   end, start or {}), calls
end

function M.net(answers)
   local s, calls = M.open({ send = print, options = { file = "string" } }, answers,
      { file = "f" })
   return s.net, calls
end

return M
