--- Finds where a function compares a captured table with a value from its arguments. If those were
--- stored or shuffled, they are copies, and `==` is never true.
local flow = require "tidemill.analysis.flow"
local heap = require "tidemill.analysis.heap"

local M = {}

--- Add an object and its members to a set.
---@param set table<tidemill.Object, true>
---@param object tidemill.Object
local function add_parts(set, object)
   if set[object] then return end
   set[object] = true
   for _, member in pairs(object.members) do add_parts(set, member) end
end

--- The arguments, the results of their methods, such as state:get(), and the members of both.
---@param frames tidemill.Frame[]
---@return table<tidemill.Object, true>
local function find_given(frames)
   local given = {}
   for _, set in ipairs(frames[1] and frames[1].arguments or {}) do add_parts(given, set[1]) end
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         local callee = site.made and site.ins.op:find("^CALL") and site.operands[1][1]
         if callee and callee.argument then add_parts(given, site.made) end
      end
   end
   return given
end

--- Whether each path to the read of a field has set a field of that name.
---@param list tidemill.Instruction[]
---@param get tidemill.Instruction
---@return boolean
local function is_set_before(list, get)
   return get.op == "TGETS" and not flow.reached(list, 1, function(ins)
      return ins.op ~= "TSETS" or ins.constant ~= get.constant
   end)[get.at]
end

--- Whether an operand of a comparison may be a given value.
---@param site tidemill.Site
---@param n integer
---@param given table<tidemill.Object, true>
---@return table<table, true>? defaults if so, the tables that stand in for it: `state:get() or T`
local function defaults_of(site, n, given)
   local defaults, is_given, frame = {}, false, site.frame
   for _, object in ipairs(site.operands[n]) do is_given = is_given or given[object] end
   if not is_given then return nil end
   for _, from in ipairs(flow.origins(frame.list, site.ins, site.ins.reads[n])) do
      if is_set_before(frame.list, from) then return nil end
      local results = from.at > 0 and frame.sites[from.at].results[1] or {}
      for _, t in ipairs(#results == 1 and results[1].values or {}) do defaults[t] = true end
   end
   return defaults
end

--- If all of some objects are captured tables, the name of one that is no default.
---@param objects tidemill.Set
---@param defaults table<table, true>
---@return string?
local function table_among(objects, defaults)
   local name
   for _, object in ipairs(objects) do
      if not object.variable or object.may_be_scalar or not object.values[1] then return nil end
      for _, t in ipairs(object.values) do
         if type(t) ~= "table" or heap.metamethod(t, "__eq") then return nil end
         if not defaults[t] then name = object.variable.name end
      end
   end
   return name
end

---@param frames tidemill.Frame[]
---@return {name: string, line: integer}[]
function M.tests(frames)
   local found, given = {}, find_given(frames)
   for _, frame in ipairs(frames) do
      for _, site in ipairs(frame.sites) do
         local compares = site.ins.op == "ISEQV" or site.ins.op == "ISNEV"
         for n = 1, compares and #site.operands or 0 do
            local defaults = defaults_of(site, n, given)
            local name = defaults and table_among(site.operands[3 - n], defaults)
            if name then table.insert(found, { name = name, line = site.ins.line }) end
         end
      end
   end
   return found
end

return M
