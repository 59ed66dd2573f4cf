--- The lint rules for records that are kept after their call, or changed. They are views of bytes.
local bytecode = require "tidemill.analysis.bytecode"
local captured = require "tidemill.tools.lint.captured"
local fields = require "tidemill.compile.fields"
local flow = require "tidemill.analysis.flow"
local lost_lists = require "tidemill.compile.lost_lists"
local operators = require "tidemill.api.operators"
local summary = require "tidemill.analysis.summary"

local M = {}

---@param source table|false|nil
---@return boolean?
local function gives_views(source)
   local format = source and source.source and (source.options or {}).format
   return format and format ~= "text"
end

--- Whether the function of an operator gets views.
local function gets_views(node)
   local source = type(node.fn) == "function" and not node.gets_batches and fields.source_of(node)
   return gives_views(source)
end

local function is_store(ins) return ins.op:find("^TSET") ~= nil end

--- Whether a function may have made a copy of the record, or of what holds it.
local function may_copy(f)
   return bytecode.has_constant(f, "copy") or bytecode.has_constant(f, "merge")
end

--- Whether a later call will see a kept record. A variable may only pass it to another function.
local function outlives_call(f, store)
   if may_copy(f) then return false end
   return store.op == "TSETV" or captured.find({ f })[1] ~= nil
end

--- T109: a record that is kept after its call.
function M.kept(script, report)
   for _, node in ipairs(script.job.nodes) do
      for _, site in ipairs(gets_views(node) and summary.of(node.fn):effects().keeps[1] or {}) do
         if not script.is_strict or outlives_call(node.fn, site.ins) then
            report("T109", site.ins, "the record is kept, but it can be read only during this "
               .. "call; keep mill.copy of it")
         end
      end
   end
end

--- T119: a change of a list in a record that comes straight from a source.
function M.lists(script, report)
   for _, node in ipairs(script.job.nodes) do
      local gets_records = node.input and (operators.of(node) or node.gets_key_first)
      local f = gets_records and gives_views(fields.maker_of(node.input)) and node.fn
      for _, change in ipairs(summary.of(f):list_changes()) do
         local may_be_element = next(change.above) ~= nil
         local is_in_record = not (may_be_element or lost_lists.is_state(node, f, change.argument))
         if is_in_record and (change.is_sure or not script.is_strict) then
            report(lost_lists.CODE, change, lost_lists.text_of(change.field))
         end
      end
   end
end

--- Whether a function gives its record as the value of a pair: `return e.user, e`.
local function gives_record(f)
   local list = bytecode.instructions(f)
   for _, ins in ipairs(list) do
      local value = ins.op == "RET" and ins.d == 3 and flow.writer(list, ins, ins.a + 1)
      if value and value.op == "MOV" and value.d == 0 then return true end
   end
   return false
end

--- Whether the values of the pairs that a node gets are views.
local function has_view_values(node)
   node = node.input
   while node and node.kind == "filter" do node = node.input end
   return node and node.kind == "map_to_pair" and gets_views(node) and gives_record(node.fn)
end

--- Whether an instruction gives a register an element of the first parameter: `values[i]`, or the v
--- of `for _, v in ipairs(values)`.
local function gives_element(list, ins, register)
   if ins.op == "TGETV" or ins.op == "TGETB" then return ins.b == 0 end
   local call = ins.op == "ITERC" and register == ins.a + 1 and flow.writer(list, ins, ins.a - 3)
   if not call or call.op ~= "CALL" then return false end
   local argument = list[call.at - 1]
   return argument.op == "MOV" and argument.d == 0
      and (flow.writer(list, call, call.a) or call).constant == "ipairs"
end

--- Where f(values, state) puts one of its values into its state.
local function find_in_update(f)
   local list, found = bytecode.instructions(f), {}
   for _, ins in ipairs(list) do
      if is_store(ins) and ins.b == 1 then
         local nearest, register = flow.origin(list, ins, ins.a)
         local origin = nearest or flow.origins(list, ins, ins.a)[1] or ins -- a loop's is below it
         found[#found + 1] = gives_element(list, origin, register) and ins or nil
      end
   end
   return found
end

--- Where f(key, value, state) puts its value into a table that it gives to state:update.
local function find_in_state(f)
   local list, tables, found = bytecode.instructions(f), {}, {}
   for _, ins in ipairs(list) do
      if is_store(ins) and ins.a == 1 then tables[ins.b] = ins end
      local method = ins.op == "CALL" and flow.writer(list, ins, ins.a)
      if method and method.constant == "update" and method.b == 2 then
         local argument = flow.writer(list, ins, ins.a + 3)
         local register = argument and argument.op == "MOV" and argument.d or ins.a + 3
         found[#found + 1] = tables[register]
      end
   end
   return found
end

local FINDERS = { update_state_by_key = find_in_update, map_with_state = find_in_state }

--- T110: a state that contains records. The engine refuses it when it stores the state.
function M.in_states(script, report)
   for _, node in ipairs(script.job.nodes) do
      local find = type(node.fn) == "function" and FINDERS[node.kind]
      if find and script.is_strict and may_copy(node.fn) then find = nil end
      for _, place in ipairs(find and has_view_values(node) and find(node.fn) or {}) do
         report("T110", place, "a record is put into the state, which fails the job when it is "
            .. "stored; put mill.copy of it there")
      end
   end
end

return M
