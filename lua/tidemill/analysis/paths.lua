--- Finds the nested fields of its arguments that a repeatable function needs (values/needs.lua).
--- Each use of a value is traced back through reads of fields, constructors and helpers. A use that
--- is not known here needs the whole value.
local arguments = require "tidemill.analysis.arguments"
local bytecode = require "tidemill.analysis.bytecode"
local flow = require "tidemill.analysis.flow"
local needs = require "tidemill.values.needs"
local pick = require("tidemill.values.records").pick
local set_of = require("tidemill.values.collections").set_of

local M = {}

local STEPS_MAX = 20000
local DEPTH_MAX = 100 -- a loop such as `e = e.next` has no end

local NEEDS_NO_PART = set_of "MOV ISTC ISFC IST ISF ISEQP ISNEP NOT TSETS"

---@class tidemill.Tracing
---@field code tidemill.Repeatable
---@field found tidemill.Need[] by argument
---@field work {left: integer, depth: integer} shared with the helpers
local Tracing = {}
Tracing.__index = Tracing

--- Note a need of the value that an instruction reads.
---@param ins tidemill.Instruction
---@param operand integer an index of `ins.reads`
---@param need tidemill.Need
function Tracing:want(ins, operand, need)
   local work = self.work
   work.left = work.depth < DEPTH_MAX and work.left - 1 or -1
   if work.left < 0 then return end
   work.depth = work.depth + 1
   for _, origin in ipairs(flow.origins(self.code.list, ins, ins.reads[operand])) do
      if origin.op == "PARAM" then
         self.found[origin.a + 1] = needs.unite(self.found[origin.a + 1], need)
      elseif origin.op == "TGETS" then
         self:want(origin, 1, { [origin.constant] = need })
      elseif bytecode.makes_table(origin) then
         self:want_members(origin, need)
      elseif self.code.helpers[origin] then
         self:call(origin, need)
      end
   end
   work.depth = work.depth - 1
end

---@param constructor tidemill.Instruction
---@param need tidemill.Need of its table
function Tracing:want_members(constructor, need)
   for _, reader in ipairs(arguments.readers(self.code.list, constructor)) do
      local ins = reader.ins
      if ins.op == "TSETS" and reader.operand == 1 and (need == true or need[ins.constant]) then
         self:want(ins, 2, needs.of_field(need, ins.constant))
      end
   end
end

---@param call tidemill.Instruction of mill.pick
---@return tidemill.Need need of its first argument
function Tracing:picked(call)
   local need = {}
   for i = 3, #call.reads do
      local origins = flow.origins(self.code.list, call, call.reads[i])
      if #origins ~= 1 or origins[1].op ~= "KSTR" then return true end
      need[origins[1].constant] = true
   end
   return need
end

--- Note what an instruction needs, whatever becomes of its own value.
---@param ins tidemill.Instruction
---@param result tidemill.Need of the function's results
---@param has_key boolean?
function Tracing:use(ins, result, has_key)
   local first = has_key or result
   if ins.op:find("^CALL") then
      self:call(ins, bytecode.returns(ins) and first or {})
   elseif bytecode.returns(ins) then
      for i in ipairs(ins.reads) do self:want(ins, i, i == 1 and first or result) end
   elseif ins.op == "TGETS" then
      self:want(ins, 1, { [ins.constant] = {} })
   elseif not NEEDS_NO_PART[ins.op] then
      for i in ipairs(ins.reads) do self:want(ins, i, true) end
   end
end

---@param code tidemill.Repeatable
---@param result tidemill.Need
---@param has_key boolean?
---@param work table
---@return tidemill.Need[]
local function trace(code, result, has_key, work)
   local self = setmetatable({ code = code, found = {}, work = work }, Tracing)
   work.left = work.left - 1
   for _, ins in ipairs(work.left >= 0 and code.list or {}) do self:use(ins, result, has_key) end
   return self.found
end

---@param ins tidemill.Instruction
---@param result tidemill.Need of each of its results
function Tracing:call(ins, result)
   local helper = self.code.helpers[ins]
   local wanted = helper and trace(helper, result, false, self.work)
      or self.code.callees[ins] == pick and { self:picked(ins) }
   for i = 2, #ins.reads do
      local is_whole = not wanted or ins.is_open and i == #ins.reads
      self:want(ins, i, is_whole or needs.of_field(wanted, i - 1))
   end
end

--- What a function needs of an argument.
---@param code tidemill.Repeatable
---@param n integer from 1
---@param result tidemill.Need of each of its results
---@param has_key boolean? its first result is needed whole
---@return tidemill.Need
function M.need(code, n, result, has_key)
   local work = { left = STEPS_MAX, depth = 0 }
   local found = trace(code, result, has_key, work)
   return work.left < 0 or found[n] or {}
end

return M
