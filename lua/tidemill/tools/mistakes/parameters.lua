--- Finds functions that take a parameter for something else: the key for the value, or a list
--- for what `==` could match. Lua then gives nil or false, and no error.
local bytecode = require "tidemill.analysis.bytecode"
local captured = require "tidemill.compile.captured"
local field_names = require "tidemill.api.field_names"
local fields = require "tidemill.compile.fields"
local flow = require "tidemill.analysis.flow"
local summary = require "tidemill.analysis.summary"

local M = {}

local makes_table = bytecode.makes_table

local KEY_FIRST = { filter = true, map = true, flat_map = true, map_to_pair = true, key_by = true,
   map_keys = true }
local VALUE_FIRST = { map_values = true, flat_map_values = true }
local FOLDS = { sum = true, min = true, max = true, avg = true, count = true }
local MAKES_KEY = { key_by = true, map_keys = true, map_to_pair = true }

---@alias tidemill.ReportMistake fun(lint_code: string, text: string)

---@param f any
---@param register integer of a parameter
---@return table[] instructions; none unless the script's function has it, and never assigns to it
local function uses_of(f, register)
   if not bytecode.reach(f)[1] or debug.getinfo(f, "u").nparams <= register then return {} end
   local list = bytecode.instructions(f)
   return flow.is_assigned(list, register) and {} or list
end

--- Whether a source, or a function on the way to some pairs, makes a table that may be their key.
---@param node table
---@return boolean
local function may_have_table_key(node)
   if node.source then return true end
   for _, f in ipairs(node.kind ~= "map_values" and bytecode.reach(node.fn) or {}) do
      for _, ins in ipairs(bytecode.instructions(f)) do
         if makes_table(ins) then return true end
      end
   end
   local before = node.input or node.inputs[1]
   return before.keyed and may_have_table_key(before) or false
end

---@param f any
---@param register integer of a parameter
---@return string? name of a field that the function reads of it, and does not call
local function field_read(f, register)
   local list = uses_of(f, register)
   for _, ins in ipairs(list) do
      if ins.op == "TGETS" and ins.b == register and not bytecode.gets_method(list, ins) then
         return ins.constant
      end
   end
   return nil
end

--- Any field of a string is nil, so `e -> e.ms == 5` would drop all pairs without an error.
---@param input table gives pairs
---@param f function
---@param key integer the register of the key
---@param report tidemill.ReportMistake
local function check_key_as_value(input, f, key, report)
   local field = field_read(f, key)
   if not field or may_have_table_key(input) then return end
   local name = debug.getlocal(f, key + 1)
   local text = "its function gets %s, so %s is the key, and %s.%s is not a field of the value; "
      .. "write function(%s)"
   if debug.getinfo(f, "u").nparams == 1 then
      report("T116", text:format("a key and a value", name, name, field, "key, " .. name))
   elseif key == 1 and not field_read(f, 0) and not name:find("^ke?y?$") then
      report("T116", text:format("the value first", name, name, field, name .. ", key"))
   end
end

--- Whether an instruction tests the second parameter, and only that test leads to a default.
---@param list table[]
---@param test table
---@return boolean
local function has_default(list, test)
   local is_test = test.op == "IST" or test.op == "ISTC" or test.op == "ISNEP" and test.d == 0
   if not is_test or test.reads[1] ~= 1 then return false end
   for _, ins in ipairs(list) do
      if ins.goal == test.at + 2 then return false end
   end
   return list[test.at + 2].first == (test.first or 1)
end

--- A helper such as `split(text, separator)` gets the key for its optional parameter.
---@param f any that gets the value first
---@param report tidemill.ReportMistake
local function check_key_as_option(f, report)
   local name = bytecode.reach(f)[1] and debug.getlocal(f, 2)
   if not name or name:find("^ke?y?$") then return end
   local list = bytecode.instructions(f)
   for _, ins in ipairs(list) do
      if has_default(list, ins) and not flow.writer(list, ins, 1) then
         return report("T116", ("its function gets the key as %s, so its default is never used; "
            .. "write function(value) return f(value) end"):format(name))
      end
   end
end

---@param f any
---@return boolean whether its first result is always a new table
local function returns_table(f)
   local list = bytecode.reach(f)[1] and bytecode.instructions(f) or {}
   for _, ins in ipairs(list) do
      if ins.op:find("^CALLM?T") then return false end
      if ins.op:find("^RET") and not makes_table(flow.writer(list, ins, ins.a)) then
         return false
      end
   end
   return list[1] ~= nil
end

---@param node table gives pairs
---@return boolean
local function has_list_key(node)
   while node.input and (node.kind == "filter" or node.kind == "map_values" or node.combine
      or node.window) do
      node = node.input
   end
   if not MAKES_KEY[node.kind] then return false end
   return field_names.of(node.fn)[1] and not field_names.only(node.fn) or returns_table(node.fn)
end

--- A table equals only itself.
---@param input table gives pairs
---@param f function
---@param key integer the register of the key
---@param report tidemill.ReportMistake
local function check_list_key(input, f, key, report)
   for _, ins in ipairs(has_list_key(input) and uses_of(f, key) or {}) do
      local operand = ins.op:match("^ISEQ([VSN])$") or ins.op:match("^ISNE([VSN])$")
      if operand and (ins.a == key or operand == "V" and ins.d == key) then
         local name = debug.getlocal(f, key + 1)
         return report("T117", ("the key %s has several parts, so == is never true for it; compare "
            .. 'the parts, as in %s[1] == "a" and %s[2] == "b"'):format(name, name, name))
      end
   end
end

--- Whether a node's records have passed a stage since they were made.
---@param node table
---@return boolean
local function gives_copies(node)
   return node.stage ~= nil or node ~= fields.maker_of(node) and gives_copies(node.input)
end

--- A state, and whatever has passed a stage, is a copy.
---@param node table
---@param report tidemill.ReportMistake
local function check_identities(node, report)
   local gets_copies = node.state_argument or gives_copies(node.input)
   for _, f in ipairs(gets_copies and captured.functions_of(node) or {}) do
      local test = summary.of(f):identity_tests()[1]
      if test then
         return report("T117", ("line %d compares with a table of the variable %s, but states and "
            .. "operators by key give copies, which never equal it; use a string in its place")
            :format(test.line, test.name))
      end
   end
end

--- The functions of a node that get its records or pairs.
---@param node table
---@return function[]
---@return integer key the register of a pair's key; the value has the other one
function M.functions_of(node)
   if KEY_FIRST[node.kind] or node.gets_key_first then return { node.fn }, 0 end
   local list = {}
   if VALUE_FIRST[node.kind] or node.gets_value_first or node.window and FOLDS[node.combine] then
      list = { node.fn }
      for _, f in ipairs(node.other_fns or {}) do list[#list + 1] = f end
   end
   for _, part in ipairs(node.parts or {}) do list[#list + 1] = part.fn end
   return list, 1
end

---@param node table
---@param report tidemill.ReportMistake
function M.check(node, report)
   local input = node.input
   if input then check_identities(node, report) end
   if not (input and input.keyed) then return end
   local functions, key = M.functions_of(node)
   for _, f in ipairs(functions) do
      check_key_as_value(input, f, key, report)
      check_list_key(input, f, key, report)
      if key == 1 then check_key_as_option(f, report) end
   end
end

return M
