--- Finds functions that expect something else of a source's records than its options give: another
--- field, or another type. Lua then gives nil, false or a rounded number, and no error.
local bytecode = require "tidemill.analysis.bytecode"
local field_names = require "tidemill.api.field_names"
local fields = require "tidemill.compile.fields"
local flow = require "tidemill.analysis.flow"
local format_kinds = require "tidemill.api.format_kinds"
local formats = require "tidemill.api.formats"
local jutil = require "jit.util"
local parameters = require "tidemill.tools.mistakes.parameters"
local plain = require("tidemill.tools.read_columns").plain

local M = {}

local COMPUTES = { ADD = true, SUB = true, MUL = true, DIV = true, MOD = true }

---@class tidemill.Instruction
---@field field string? of the record, if it reads one

--- A function that gets the records of a source unchanged.
---@class tidemill.RecordReader
---@field f function
---@field list table[] its instructions
---@field given table the options of the source
---@field types table<string, string>? nil unless fields without a type are texts

--- The types that a source gives its fields, by their plain names.
function M.types_of(given)
   local types, time_field = {}, format_kinds.can(given.format).time_field
   if time_field then types[time_field] = "time" end
   for name, kind in pairs(given.types or {}) do types[plain(name)] = kind end
   for name, kind in (given.layout or ""):gmatch("<([^<>:]*):(%a+)>") do
      types[plain(name)] = kind
   end
   return types
end

--- Whether an instruction reads or sets a field of a parameter, and does not fetch a method.
---@param list table[]
---@param ins table
---@param register integer
---@return boolean
local function is_field_of(list, ins, register)
   if bytecode.gets_method(list, ins) or not ins.op:find("^T[GS]ETS") then return false end
   local from = flow.origins(list, ins, ins.b)
   return #from == 1 and from[1].op == "PARAM" and from[1].a == register
end

---@param f any
---@param register integer of the record
---@return table[]
local function instructions_of(f, register)
   local list, is_set = bytecode.reach(f)[1] and bytecode.instructions(f) or {}, {}
   for _, ins in ipairs(list) do
      if is_field_of(list, ins, register) then
         is_set[ins.constant] = is_set[ins.constant] or ins.op == "TSETS"
         ins.field = not is_set[ins.constant] and ins.constant or nil
      end
   end
   return list
end

---@param node table
---@return tidemill.RecordReader[]
local function readers_of(node)
   local source, readers = node.input and fields.maker_of(node.input), {}
   if not (source and source.source and source.options.format) then return readers end
   local given, functions, key = source.options, parameters.functions_of(node)
   local can = format_kinds.can(given.format)
   for i, f in ipairs(functions) do
      readers[i] = { f = f, list = instructions_of(f, node.input.keyed and 1 - key or 0),
         given = given, types = (can.has_types or can.takes_pattern) and M.types_of(given) or nil }
   end
   return readers
end

--- The field that an operand surely is, and its type.
---@param reader tidemill.RecordReader
---@param ins table
---@param register integer
---@return string? name
---@return string? type
local function field_in(reader, ins, register)
   local from = reader.types and flow.origins(reader.list, ins, register) or {}
   local name = #from == 1 and from[1].field or nil
   return name, name and (reader.types[plain(name)] or "string")
end

--- The number or text that an operand surely is.
---@param reader tidemill.RecordReader
---@param ins table
---@param register integer
---@return any
local function constant_in(reader, ins, register)
   local from = flow.origins(reader.list, ins, register)
   local op = #from == 1 and from[1].op
   if op == "UGET" then return (select(2, debug.getupvalue(reader.f, from[1].d + 1))) end
   return (op == "KSHORT" or op == "KNUM") and 0 or op == "KSTR" and from[1].constant or nil
end

--- The field that an instruction compares with a constant.
---@param reader tidemill.RecordReader
---@param ins table
---@return string? name
---@return string? type
---@return any constant any number is 0
local function compared_by(reader, ins)
   local op = ins.op
   if not (op:find("^IS[LG]") or op:find("^IS..[VSN]$")) then return nil end
   local name, kind = field_in(reader, ins, ins.a)
   if op:find("^IS..N$") then return name, kind, 0 end
   if op:find("^IS..S$") then return name, kind, ins.literal end
   if name then return name, kind, constant_in(reader, ins, ins.d) end
   name, kind = field_in(reader, ins, ins.d)
   return name, kind, name and constant_in(reader, ins, ins.a)
end

---@param reader tidemill.RecordReader
---@param name string
---@return string
local function advise_number(reader, name)
   local form = reader.given.layout and "<%s:number> in its pattern"
      or name:find("^[%a_][%w_]*$") and 'types = { %s = "number" }' or 'types = { [%q] = "number" }'
   return "give the source " .. form:format(name)
end

--- What to write in place of a text, for a field of a type.
---@param text string
---@param kind string?
---@return string
local function as_type(text, kind)
   if kind == "time" then return ("mill.time(%q)"):format(text) end
   if kind == "boolean" then return "true or false" end
   return tonumber(text) and text .. ", without quotes" or "a number"
end

--- T117: a text never equals a number.
---@param node table
---@param report tidemill.ReportMistake
function M.check_types(node, report)
   for _, reader in ipairs(readers_of(node)) do
      for _, ins in ipairs(reader.list) do
         local name, kind, constant = compared_by(reader, ins)
         if name and kind == "string" and type(constant) == "number" then
            report("T117", ("the field %q is a text, and is compared with a number; %s")
               :format(name, advise_number(reader, name)))
         elseif name and kind ~= "string" and type(constant) == "string" and constant ~= "" then
            report("T117", ("the field %q has the type %s, and is compared with the text %q; "
               .. "compare it with %s"):format(name, kind, constant, as_type(constant, kind)))
         end
      end
   end
end

--- Whether a function tests a field for nil, or for truth.
---@param reader tidemill.RecordReader
---@param name string
---@return boolean
local function expects_nil(reader, name)
   for _, ins in ipairs(reader.list) do
      local tests = ins.op:find("^IS[TF]") or ins.op:find("^IS..P$") or ins.op == "NOT"
      for _, from in ipairs(tests and flow.origins(reader.list, ins, ins.reads[1]) or {}) do
         if from.field == name then return true end
      end
   end
   return false
end

--- T117: an empty field that is null is not "", and arithmetic rounds a text with many digits.
---@param reader tidemill.RecordReader
---@param report function
local function check_values(reader, report)
   for _, ins in ipairs(reader.list) do
      local name, _, constant = compared_by(reader, ins)
      if name and constant == "" and reader.given.is_empty_null
         and not expects_nil(reader, name) then
         report("T117", ins, ('an empty field is nil, but %q is compared with ""; put the field in '
            .. '(... or ""), or give the source null = false'):format(name))
      end
      for _, register in ipairs(COMPUTES[ins.op:sub(1, 3)] and ins.reads or {}) do
         local operand, kind = field_in(reader, ins, register)
         if operand and kind == "string" then
            report("T117", ins, ("the field %q is a text, so arithmetic loses the digits of a long "
               .. "number; convert it with tonumber, or %s"):format(operand,
               advise_number(reader, operand)))
         end
      end
   end
end

--- Where a function is written. Closures of the same text may serve several sources.
---@param f any
---@return string
local function text_of(f)
   if type(f) ~= "function" then return "" end
   local info = debug.getinfo(f, "S")
   return ("%s:%d:%d"):format(info.source, info.linedefined, jutil.funcinfo(f).bytecodes or 0)
end

--- T102: a field that is not among those which the script lists.
---@param reader tidemill.RecordReader
---@param place table of the node
---@param report function
local function check_names(reader, place, report)
   local names, is_known = {}, {}
   for name in pairs(formats.field_names(reader.given) or {}) do
      names[#names + 1], is_known[plain(name)] = name, true
   end
   table.sort(names)
   local function check(name, at)
      if not (name and names[1]) or is_known[plain(name)] then return end
      report("T102", at, ("the source gives no field %q; its records have %s"):format(name,
         table.concat(names, ", ")))
   end
   for _, ins in ipairs(reader.list) do check(ins.field, ins) end
   for _, name in ipairs(field_names.of(reader.f)) do check(name, place) end
end

--- T102 and T117 for what only v2 refuses: a rule for tools/lint.lua.
---@param script table of tools/lint.lua
---@param report function
function M.check_strictly(script, report)
   local makers = {} -- by a function's text: what makes its records; false if several steps do
   for _, node in ipairs(script.job.nodes) do
      for _, f in ipairs(node.input and parameters.functions_of(node) or {}) do
         local maker, text = fields.maker_of(node.input), text_of(f)
         makers[text] = (makers[text] == nil or makers[text] == maker) and maker
      end
   end
   for _, node in ipairs(script.job.nodes) do
      for _, reader in ipairs(readers_of(node)) do
         check_values(reader, report)
         if makers[text_of(reader.f)] or field_names.of(reader.f)[1] then
            check_names(reader, script.place_of(node), report)
         end
      end
   end
end

return M
