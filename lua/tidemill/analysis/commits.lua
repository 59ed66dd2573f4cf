--- Checks a function that gets an object with methods, such as the state of map_with_state: does it
--- call a method that commits, on each path on which it may have changed a table from the object?
local arguments = require "tidemill.analysis.arguments"
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"
local harmless = require "tidemill.analysis.harmless"

local M = {}

---@class tidemill.Protocol
---@field object integer the argument, from 1
---@field methods table<string, "lends"|"commits"> one that lends may give a table
---@field properties table<string, true> the members that hold no table
---@field callback integer? an argument that is a function, and changes no table

--- What the method does that an instruction fetches of the object.
---@param list tidemill.Instruction[]
---@param get tidemill.Instruction?
---@param protocol tidemill.Protocol
---@return string?
local function method_of(list, get, protocol)
   return get and get.b == protocol.object - 1 and bytecode.gets_method(list, get)
      and protocol.methods[get.constant] or nil
end

---@param list tidemill.Instruction[]
---@param ins tidemill.Instruction
---@param protocol tidemill.Protocol
---@return string? role of a call: that of its method, or "callback"
local function role_of(list, ins, protocol)
   local callees = ins.op:find("^CALL") and flow.origins(list, ins, ins.a) or {}
   if #callees ~= 1 then return nil end
   if callees[1].at > 0 then return method_of(list, callees[1], protocol) end
   return callees[1].a + 1 == protocol.callback and "callback" or nil
end

--- Whether a function only calls the object's methods, and reads its properties.
---@param list tidemill.Instruction[]
---@param protocol tidemill.Protocol
---@return boolean
local function keeps_to(list, protocol)
   for _, reader in ipairs(arguments.readers(list, flow.parameter(list, protocol.object - 1))) do
      local ins = reader.ins
      local is_known = method_of(list, ins.op == "MOV" and list[ins.at + 1] or ins, protocol)
         or ins.op == "TGETS" and protocol.properties[ins.constant]
         or reader.operand == 2 and role_of(list, ins, protocol)
      if not is_known then return false end
   end
   return not flow.is_assigned(list, protocol.object - 1)
end

---@param frame tidemill.Frame of the function
---@param protocol tidemill.Protocol
---@return boolean
function M.always(frame, protocol)
   local list, roles, known = frame.list, {}, {}
   if not keeps_to(list, protocol) then return false end
   for at, ins in ipairs(list) do roles[at] = role_of(list, ins, protocol) end

   local function goes_on(ins) return roles[ins.at] ~= "commits" end
   local function lends(at) return roles[at] == "lends" end
   -- Only the frame shows what a function __index does, and only harmless.lua loses no table.
   local function may_change(at)
      local f = frame.callee.code --[[@as function]]
      return not roles[at]
         and (frame.sites[at].may_change or not harmless.is(f, list, list[at], known))
   end

   --- What can run before a commit, from those of some instructions that pass a test.
   local function onward(starts, test)
      local set = {}
      for start in pairs(starts) do
         if test(start) and not set[start] then
            for at in pairs(flow.reached(list, start, goes_on)) do set[at] = true end
         end
      end
      return set
   end

   local changed = onward(onward(flow.reached(list, 1, goes_on), lends), may_change)
   for at in pairs(changed) do
      if bytecode.returns(list[at]) and roles[at] ~= "commits" then return false end
   end
   return true
end

return M
