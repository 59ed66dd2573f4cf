--- Hashes what functions compute, and says what the built-in aggregates of an operator do. The
--- store keeps that text, by which a state can be read without its script. It has a line for each
--- aggregate, with tabs between:
---
---     its name in summarize, or nothing; its kind; what it reads
---
--- A function is known by a hash of its instructions and of the plain values and functions that it
--- captured. Comments, names of variables and the place in the script do not count.
local abi = require "tidemill.abi"
local aggregates = require "tidemill.api.aggregates"
local arithmetic = require "tidemill.values.arithmetic"
local bytecode = require "tidemill.analysis.bytecode"
local field_names = require "tidemill.api.field_names"
local fingerprint = require "tidemill.compile.fingerprint"
local jutil = require "jit.util"
local numbers = require "tidemill.values.numbers"
local records = require "tidemill.values.records"
local tables = require "tidemill.api.tables"
local text_tools = require "tidemill.api.text"

local M = {}

local PLAIN = { string = true, number = true, boolean = true }

local function text_of(value)
   if type(value) == "number" then return ("%.17g"):format(value) end
   return PLAIN[type(value)] and ("%q"):format(tostring(value)) or type(value)
end

--- LuaJIT rewrites the instructions of loops while they run.
local function is_of_loop(op)
   return op:find "FOR" or op:find "ITER" or op:find "LOOP" or op == "ISNEXT" or op == "JMP"
end

---@param values table
---@param f function|userdata a function, or the prototype of one
---@return table values
local function collect_constants(values, f)
   local info = jutil.funcinfo(f)
   for i = -info.gcconsts, info.nconsts - 1 do
      local constant = jutil.funck(f, i)
      values[#values + 1] = constant
      if type(constant) == "proto" then collect_constants(values, constant) end
   end
   return values
end

local function hash_of(f)
   local texts = {}
   for _, reached in ipairs(bytecode.reach(f)) do
      bytecode.each_function(reached, function(list)
         for _, ins in ipairs(list) do
            texts[#texts + 1] = is_of_loop(ins.op) and "-" or ins.op .. ins.a .. "," .. ins.d
         end
      end, bytecode.as_patched)
      for _, value in ipairs(collect_constants({}, reached)) do
         texts[#texts + 1] = text_of(value)
      end
      for i = 1, debug.getinfo(reached, "u").nups do
         texts[#texts + 1] = text_of((select(2, debug.getupvalue(reached, i))))
      end
   end
   return fingerprint.hash(table.concat(texts, " "))
end

--- More than hash_of tells apart, whose results stores have: also jumps, the contents of table
--- constructors, and globals.
---@param f function
---@return string text, table values
local function read_code(f)
   local texts, values, globals = {}, {}, getfenv(f)
   bytecode.each_function(f, function(list)
      for _, ins in ipairs(list) do
         local is_jump = ins.op == "JMP" or ins.op == "ISNEXT"
         texts[#texts + 1] = is_jump and ins.d or is_of_loop(ins.op) and "-"
            or ins.op .. ins.a .. "," .. ins.d
         if ins.op == "GGET" then values[ins.constant] = rawget(globals, ins.constant) end
      end
   end, bytecode.as_patched)
   return table.concat(texts, " "), collect_constants(values, f)
end

---@param texts string[]
---@param value any
local function add_value(texts, value)
   if type(value) == "table" then
      for i = 1, table.maxn(value) do add_value(texts, value[i]) end
   elseif type(value) ~= "function" then
      texts[#texts + 1] = text_of(value)
   elseif field_names.of(value)[1] then
      texts[#texts + 1] = table.concat(field_names.of(value), "\0")
   else
      texts[#texts + 1] = fingerprint.of_value(value, read_code)
   end
end

--- Hash a list of plain values, functions and such lists. All that a function can reach counts too,
--- such as the functions of a module.
---@param list table
---@return number
function M.hash(list)
   local texts = {}
   add_value(texts, list)
   local text = table.concat(texts, " ")
   return abi.C.mill_hash(text, #text)
end

--- What tells one object of the engine from another.
---@param object table
---@return string
local function object_text(object)
   local texts = { text_tools.describe(object) }
   for key, value in next, object do
      if PLAIN[type(value)] then texts[#texts + 1] = text_of(key) .. text_of(value) end
   end
   table.sort(texts)
   return table.concat(texts, " ")
end

--- A function of the engine is known by its code, and by the texts that it was made with. Its line
--- moves from version to version.
---@param f function
---@return string
local function library_name(f)
   local code, values = read_code(f)
   local texts = { debug.getinfo(f, "S").source, code }
   for i = 1, debug.getinfo(f, "u").nups do
      values[#values + 1] = select(2, debug.getupvalue(f, i))
   end
   for _, value in ipairs(values) do
      if type(value) == "string" then texts[#texts + 1] = value end
   end
   return table.concat(texts, " ") .. (text_tools.key_of(f) or "")
end

---@param value function
---@return string? nil: it is the script's own
local function function_name(value)
   value = arithmetic.BUILT_IN[value] or value
   local info = debug.getinfo(value, "S")
   if field_names.of(value)[1] then return table.concat(field_names.of(value), " ") end
   if info.what == "C" then return tostring(value):match "builtin.*" or "C" end
   return fingerprint.is_library(value) and library_name(value) or nil
end

--- Return a function that names the engine's own values. Their fields are not part of the script.
---@param side_tables table[] of the plan
---@return fun(value: any): string?
function M.namer(side_tables)
   return function(value)
      local kind = type(value)
      if kind == "cdata" and not numbers.is_exact(value) then
         local t = side_tables[tables.number_of(value)]
         return t and tables.name(t)
      elseif kind == "table" then
         if rawget(value, "with") == records.with then return "mill" end
         return fingerprint.is_ours(value) and "object " .. object_text(value) or nil
      end
      return kind == "function" and function_name(value) or nil
   end
end

--- Hash a value with all that it can reach.
---@param value any
---@param name_of function? from M.namer
---@return string
function M.digest(value, name_of) return fingerprint.of_value(value, read_code, name_of) end

local function quoted(name)
   return '"' .. name:gsub("%c", "?") .. '"'
end

local function reads(f)
   if not f then return "the value" end
   local field = field_names.of(f)[1]
   return field and "the field " .. quoted(field) or "a function #" .. hash_of(f)
end

local FOLDS = { sum = true, min = true, max = true, avg = true }

--- The kind of such an operator cannot change, so only the line of top names a kind.
local function of_single(node)
   if node.built_in == "top" or node.built_in == "top_keys" and node.reads_changes then
      return ("\ttop %d%s\t%s\n"):format(node.n, node.ties and " with ties" or "", reads(node.fn))
   end
   local is_distinct = (node.elements or node.built_in) == "distinct"
   return (FOLDS[node.combine] or is_distinct) and ("\t\t%s\n"):format(reads(node.fn)) or nil
end

local MAY_INVERT = { reduce_by_window = true, reduce_by_key_and_window = true }

--- Reducing with and without an inverse keeps different state (flow/identity_match.h).
local function of_reducing(node)
   return ("\t%s an inverse\tthe value\n"):format(node.inverse and "with" or "without")
end

--- @return string? nil for an operator without such aggregates
function M.of(node)
   if MAY_INVERT[node.kind] then return of_reducing(node) end
   if not node.window or node.decodes or node.window.is_by_batch then return nil end
   local lines = {}
   for i, aggregate in ipairs(node.parts or {}) do
      lines[i] = ("%s\t%s\t%s\n"):format(node.is_single and "" or quoted(aggregate.name),
         aggregates.kind_of(aggregate), reads(aggregate.fn))
   end
   return node.parts and table.concat(lines) or of_single(node)
end

return M
