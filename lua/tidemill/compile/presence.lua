--- Finds the fields that a script tests for nil, and never for "": `e.x or "none"`, `if e.x`,
--- filter("x"). Such a test is wrong for an empty field of CSV.
---
--- Fields are known by name, from the bytecode. If the script may handle "", the field is left out.
local bytecode = require "tidemill.analysis.bytecode"
local field_names = require "tidemill.api.field_names"
local fields = require "tidemill.compile.fields"
local flow = require "tidemill.analysis.flow"

local M = {}

---@class presence.Search
---@field places table<string, string> where each field is first tested
---@field handled table<string, true> the fields for which the script expects ""
---@field handles_any boolean? it compares a value of unknown origin with ""

local TESTS_D = { IST = true, ISF = true, ISTC = true, ISFC = true, NOT = true }

-- The results of these functions tell "" from a value.
local EXAMINES = { tonumber = true, number = true, match = true, gmatch = true, find = true,
   len = true, starts_with = true, ends_with = true, contains = true }

local FIRST_ARGUMENT = 2 -- registers after the function

--- The register that an instruction tests for nil, if any.
---@param ins table
---@param is_condition boolean? the function's result is tested
---@return integer?
local function tested_by(ins, is_condition)
   if TESTS_D[ins.op] then return ins.d end
   local is_nil = (ins.op == "ISEQP" or ins.op == "ISNEP") and ins.d == 0
   return (is_nil or is_condition and ins.op == "RET1") and ins.a or nil
end

--- The register whose text instruction i examines, or for which it gives "" as the default.
---@param list table[]
---@param i integer
---@return integer?
local function handled_by(list, i)
   local ins = list[i]
   if ins.op == "LEN" then return ins.d end
   if ins.op == "IST" or ins.op == "ISTC" then
      return list[i + 2].constant == "" and ins.d or nil
   end
   local callee = ins.op:find("^CALL") and flow.origin(list, ins, ins.a)
   return callee and EXAMINES[callee.constant] and ins.a + FIRST_ARGUMENT or nil
end

--- The instruction that read a register's value from a field, if one did.
---@param list table[]
---@param i integer
---@param register integer?
---@return table?
local function read_of(list, i, register)
   local ins = register and flow.origin(list, list[i], register)
   -- In `a > 1 and e.x`, a jump over the comparison's false and true follows the read.
   if ins and ins.op == "KPRI" and ins.at > 4 and list[ins.at - 2].op == "KPRI"
      and list[ins.at - 3].op == "JMP" then
      ins = list[ins.at - 4]
   end
   return ins and ins.op == "TGETS" and ins or nil
end

---@param search presence.Search
---@param compared table<string, true> the fields that one function compares with other texts
---@param read table? from read_of
---@param text string
local function note_comparison(search, compared, read, text)
   if read then
      local set = text == "" and search.handled or compared
      set[read.constant] = true
   elseif text == "" then
      search.handles_any = true
   end
end

---@param search presence.Search
---@param f function or a prototype
---@param how {is_condition: boolean?, is_foreign: boolean?} is_foreign: the first parameter is a
---   record of another source
local function scan(search, f, how)
   local list, tests, compared = bytecode.instructions(f), {}, {}
   for i, ins in ipairs(list) do
      local read = read_of(list, i, tested_by(ins, how.is_condition))
      if read and not (how.is_foreign and read.b == 0) then tests[#tests + 1] = read end
      local handled = read_of(list, i, handled_by(list, i))
      if handled then search.handled[handled.constant] = true end
      if ins.op == "ISEQS" or ins.op == "ISNES" then
         note_comparison(search, compared, read_of(list, i, ins.a), ins.literal)
      elseif ins.op == "FNEW" then
         scan(search, ins.constant, {})
      end
   end
   for _, read in ipairs(tests) do
      local name = read.constant
      if not (compared[name] or search.places[name]) then
         search.places[name] = ("%s:%d"):format(read.path, read.line)
      end
   end
end

--- The fields that a job tests only for nil, sorted by name.
---@param job table
---@param source table? the node whose records are meant; nil for side tables
---@return {name: string, place: string}[]
function M.tested(job, source)
   local search, hows = { places = {}, handled = {} }, {}
   local functions = fields.functions_of(job)
   local function note(node, f, is_condition)
      if not f then return end
      local from, name = fields.source_of(node), field_names.only(f)
      hows[f] = { is_condition = is_condition, is_foreign = from ~= nil and from ~= source }
      if name and is_condition and not hows[f].is_foreign then
         search.places[name] = search.places[name] or node.line
      end
   end
   for _, node in ipairs(job.nodes) do
      note(node, node.fn, node.kind == "filter")
      for _, part in ipairs(node.parts or {}) do
         note(node, part.fn, part.kind == "count")
         bytecode.reach(part.fn, nil, functions)
      end
   end
   for _, f in ipairs(functions) do scan(search, f, hows[f] or {}) end
   local list = {}
   for name, place in pairs(search.handles_any and {} or search.places) do
      if not search.handled[name] then list[#list + 1] = { name = name, place = place } end
   end
   table.sort(list, function(a, b) return a.name < b.name end)
   return list
end

return M
