--- Tells from a term (terms.lua) whether a column gets a time.
local bytecode = require "tidemill.analysis.bytecode"
local jutil = require "jit.util"
local marks = require "tidemill.values.marks"
local shapes = require "tidemill.compile.columns.shapes"
local terms = require "tidemill.compile.terms"

local M = {}

local SHIFT_MAX_MS = 10 * 366 * 24 * 3600 * 1000 -- a larger number may be a time itself
local DEPTH_MAX = 8 -- terms share their operands, so a deep walk could take very long
local COMPUTES = { ["+"] = true, ["-"] = true, ["*"] = true, ["/"] = true }
local ROUNDS = { ["math.floor"] = true, ["math.ceil"] = true, ["math.min"] = true,
   ["math.max"] = true }
local COPIES = { copy = true, with = true }

---@alias tidemill.Times table<table, string> the names of the sources' times, by their terms

--- Adding 0 is how a script asks for the number.
---@param term table
---@return boolean
local function is_shift(term)
   local n = term.value
   return type(n) == "number" and n ~= 0 and math.abs(n) < SHIFT_MAX_MS
end

--- What a term moves by a constant, or rounds down as in `t - t % HOUR`.
---@param term table
---@return table?
local function moved_by(term)
   local a, b = term[1], term[2]
   if term.op == "+" then return is_shift(b) and a or is_shift(a) and b or nil end
   return term.op == "-" and (is_shift(b) or b.op == "%" and b[1] == a) and a or nil
end

--- Whether a term is a time wherever it is not null.
---@param term table
---@param times tidemill.Times
---@return boolean
function M.is_time(term, times)
   local has_time = false
   for _, case in ipairs(shapes.cases(term)) do
      local is_null = case == terms.NIL or rawequal(case.value, marks.null)
      local moved = moved_by(case)
      if not (times[case] or is_null or moved and M.is_time(moved, times)) then return false end
      has_time = has_time or not is_null
   end
   return has_time
end

--- Whether a function or a prototype sets a field, copies a record, or returns its argument.
---@param f any
---@param name string
---@return boolean
local function may_give(f, name)
   for _, ins in ipairs(bytecode.instructions(f)) do
      local op = ins.op
      if ins.constant == name and op ~= "TGETS" or COPIES[ins.constant]
         or op == "TDUP" and rawget(ins.literal, name) ~= nil
         or op == "RET1" and ins.a < jutil.funcinfo(f).params
         or op == "FNEW" and may_give(ins.constant, name) then
         return true
      end
   end
   return false
end

--- Whether a record comes from code that the lineage does not follow, and may have a field.
---@param record table
---@param name string
---@return boolean
local function hides(record, name)
   while record.op == "field" or record.op == "index" do record = record[1] end
   for _, operand in ipairs(record) do
      local code = operand.value
      for _, f in ipairs(type(code) == "function" and bytecode.reach(code) or {}) do
         if debug.getinfo(f, "S").source:find("^@") and may_give(f, name) then return true end
      end
   end
   return false
end

--- Collect what a function gives to state:update.
---@param effects table a term
---@return table[] values
local function updates_of(effects)
   local values = {}
   for _, steps in ipairs(shapes.cases(effects)) do
      for _, call in ipairs(steps) do
         values[#values + 1] = call.op == "call" and call[1].name == "update" and call[3] or nil
      end
   end
   return values
end

--- What was stored, for a term that is read from a state.
---@param term table
---@return table?
local function stored_in(term)
   if term.op == "result" then return term.name == "state" and term[1] or nil end
   local record = term.op == "field" and stored_in(term[1])
   if record then return terms.field(record, term.name) end
   local effects = term.op == "call" and term[1].name == "get" and stored_in(term[2] or terms.NIL)
   return effects and terms.either(updates_of(effects)) or nil
end

--- The operands whose time a term may keep, in some unit. The difference of two times is none.
---@param term table
---@param times tidemill.Times
---@return table[]
local function operands_of(term, times)
   local stored = stored_in(term)
   if stored then return { stored } end
   if term.op == "call" then return ROUNDS[term[1].name] and term or {} end
   if not COMPUTES[term.op] or term[1].value == 0 or term[2].value == 0 then return {} end
   return term.op == "-" and M.is_time(term[2], times) and {} or term
end

--- Whether a field is read from a record in a list that a stage has made, and may be a time.
---@param field table
---@param times tidemill.Times
---@param name string
---@param depth integer
---@return boolean
local function is_kept(field, times, name, depth)
   local list = field[1].op == "index" and field[1][1]
   return list and list.op == "result" and list[1] ~= nil
      and M.may_be_time(terms.field(list[1], name), times, name, depth + 1)
end

--- Whether a term may be a time, may be computed from one, or is a hidden field of a time's name.
---@param term table
---@param times tidemill.Times
---@param name string
---@param depth integer?
---@return boolean
function M.may_be_time(term, times, name, depth)
   depth = depth or 0
   for _, case in ipairs(depth < DEPTH_MAX and shapes.cases(term) or {}) do
      if times[case] or case.op == "field" and case.name == name
         and (hides(case, name) or is_kept(case, times, name, depth)) then
         return true
      end
      for _, operand in ipairs(operands_of(case, times)) do
         if M.may_be_time(operand, times, name, depth + 1) then return true end
      end
   end
   return false
end

return M
