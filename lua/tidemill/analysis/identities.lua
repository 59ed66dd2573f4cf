--- Finds where a function compares a captured table with a value from its arguments. If those were
--- stored or shuffled, they are copies, and `==` is never true.
local called_argument = require("tidemill.analysis.given").called_argument
local find_given = require("tidemill.analysis.given").objects
local flow = require "tidemill.analysis.flow"
local has_given = require("tidemill.analysis.given").has_any
local heap = require "tidemill.analysis.heap"
local null = require("tidemill.values.marks").null

local M = {}

--- Whether each path to the read of a field has set a field of that name.
---@param list tidemill.Instruction[]
---@param get tidemill.Instruction
---@return boolean
local function is_set_before(list, get)
   return get.op == "TGETS" and not flow.reached(list, 1, function(ins)
      return ins.op ~= "TSETS" or ins.constant ~= get.constant
   end)[get.at]
end

---@param set table<table, true>
---@param objects tidemill.Set
---@return table<table, true> set
local function add_values(set, objects)
   for _, object in ipairs(objects) do
      for _, value in ipairs(object.values) do set[value] = true end
   end
   return set
end

--- The captured tables that the function puts into a table, returns, or passes to state:update.
---@param frames tidemill.Frame[]
---@param given table<tidemill.Object, integer>
---@return table<table, true>
local function find_stored(frames, given)
   local stored = {}
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         local n = site.ins.op:find("^TSET") and 2 or called_argument(site) and 3
            or site.ins.op == "RET1" and not frame.caller and 1
         local objects = site.operands[n] or {}
         if not has_given(objects, given) then add_values(stored, objects) end
      end
   end
   return stored
end

--- Whether an operand may be a value that the function was given.
---@param site tidemill.Site
---@param n integer
---@param given table<tidemill.Object, integer>
---@return boolean
local function may_be_given(site, n, given)
   if not has_given(site.operands[n] or {}, given) then return false end
   for _, from in ipairs(flow.origins(site.frame.list, site.ins, site.ins.reads[n])) do
      if is_set_before(site.frame.list, from) then return false end
   end
   return true
end

--- Whether a value equals only itself, and is no class.
---@param t any
---@return boolean
local function is_token(t)
   return type(t) == "table" and not heap.metamethod(t, "__eq") and not rawget(t, "__index")
end

--- The name of a captured table that a given operand is compared with. One that only stands in for
--- a missing value, as in `state:get() or EMPTY`, can be equal.
---@param site tidemill.Site
---@param n integer
---@param stored table<table, true>
---@return string?
local function compared_with(site, n, stored)
   local defaults, name
   for _, object in ipairs(site.operands[3 - n]) do
      if not object.variable or object.may_be_scalar or not object.values[1] then return nil end
      for _, t in ipairs(object.values) do
         if not is_token(t) then return nil end
         defaults = defaults or add_values({}, site.operands[n])
         if stored[t] or not defaults[t] then name = object.variable.name end
      end
   end
   return name
end

--- The name of a captured table that a site looks into, if its keys are tables.
---@param site tidemill.Site
---@return string?
local function looked_up_in(site)
   local object = site.operands[1][1]
   local t = object and object.variable and object.values[1]
   if type(t) ~= "table" or next(t) == nil then return nil end
   for key in next, t do
      if type(key) ~= "table" or rawequal(key, null) then return nil end
   end
   return object.variable.name
end

---@param site tidemill.Site
---@param given table<tidemill.Object, integer>
---@param stored table<table, true>
---@return string? name
local function tested_by(site, given, stored)
   local op = site.ins.op
   if op == "TGETV" then
      local name = looked_up_in(site)
      return name and may_be_given(site, 2, given) and name or nil
   end
   for n = 1, (op == "ISEQV" or op == "ISNEV") and 2 or 0 do
      local name = compared_with(site, n, stored)
      if name and may_be_given(site, n, given) then return name end
   end
   return nil
end

--- After a test for "table", a helper is taken to compare only other values.
---@param frames tidemill.Frame[]
---@return {name: string, line: integer}[]
function M.tests(frames)
   local found, given = {}, find_given(frames)
   local stored = find_stored(frames, given)
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         if frame.caller and site.ins.literal == "table" then break end
         local name = tested_by(site, given, stored)
         if name then table.insert(found, { name = name, line = site.ins.line }) end
      end
   end
   return found
end

return M
