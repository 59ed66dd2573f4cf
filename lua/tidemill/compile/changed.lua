--- Records that a function changes with mill.with, and that then go to a stage which takes bytes:
---
---     :map(function(e) return mill.with(e, { ... }) end):key_by("user")
---     :map_values(function(e) return mill.with(e, { ... }) end)
---
--- The function is rewritten to return the two arguments. If the record is a view or a side of a
--- join, C sets the fields in its bytes and reads the key there
--- (engine/pipeline/data/packed_map.c). So the record becomes neither a table nor strings. In all
--- other cases mill.with is called.
local abi = require "tidemill.abi"
local bytecode = require "tidemill.analysis.bytecode"
local constructors = require "tidemill.compile.constructors"
local encoded = require "tidemill.values.encoded"
local field_names = require "tidemill.api.field_names"
local flow = require "tidemill.analysis.flow"
local joined = require "tidemill.values.joined"
local marshal = require "tidemill.values.marshal"
local operators = require "tidemill.api.operators"
local records = require "tidemill.values.records"
local rewriting = require "tidemill.compile.rewriting"
local spelling = require "tidemill.values.spelling"
local summary = require "tidemill.analysis.summary"
local views = require "tidemill.values.views"

local C, new_buffer = abi.C, abi.new_buffer
local type, getmetatable = type, getmetatable

local M = {}

local VALUE_MAX, KEY_MAX = 2 ^ 20, 64 * 2 ^ 10 -- a larger record becomes a table

--- What the last instruction calls, if that is a captured function, or one of a captured table.
---@return any callee, integer? from, integer? to: the instructions that fetch it
local function find_callee(f, list)
   local register = list[#list].a
   local to = (flow.writer(list, list[#list], register) or flow.parameter(list, register)).at
   local is_member = to > 1 and list[to].op == "TGETS" and list[to].b == register
   local from = is_member and to - 1 or to
   local callee, after = constructors.read_callee(f, list, from, register)
   return after == to + 1 and callee, from, to
end

--- Whether a function always ends with its last instruction, and never jumps over instruction
--- `from`.
local function always_passes(list, from)
   for pc = 1, from - 1 do
      if list[pc].op == "JMP" and list[pc].goal > from then return false end
   end
   return constructors.has_one_end(list)
end

--- Rewrite a function that ends with `return mill.with(a, b)` to return a and b; nil for others.
local function giving_arguments(f)
   if debug.getinfo(f, "S").what ~= "Lua" or debug.getinfo(f, "u").isvararg then return nil end
   local list = bytecode.instructions(f)
   local call = list[#list]
   if call.op ~= "CALLT" or call.d ~= 3 then return nil end
   local callee, from, to = find_callee(f, list)
   if callee ~= records.with or not always_passes(list, from) then return nil end
   local changes = { [#list] = rewriting.encode("RET", call.a + 2, 3) }
   for pc = from, to do changes[pc] = rewriting.encode("KPRI", call.a, 0) end
   return rewriting.rewrite(f, changes, 0)
end

--- The fields that are the key of a key_by, as msgpack.
local function names_of(node)
   local only = field_names.only(node.fn) or constructors.returned_field(node.fn)
   local list = field_names.of(node.fn)
   return (only or list[1]) and records.msgpack.encode(only or list) or nil
end

local function find_operators(list)
   local last, before = list[#list].node, #list > 1 and list[#list - 1].node
   if last.kind == "map_values" and not last.nulls_from then
      return { node = last, first = #list }
   end
   local names = before and before.kind == "map" and last.kind == "key_by" and names_of(last)
   return names and { node = before, first = #list - 1, keying = last, names = names }
end

--- Find such operators at the end of a segment.
---@param after table as the writer's
---@return table? {node =, first = its index, compute =, and with key_by: keying =, names =}
function M.find(after)
   local found = after.takes_bytes == true and after.operators[1]
      and find_operators(after.operators)
   local compute = found and summary.may_optimize(found.node) and giving_arguments(found.node.fn)
   if not compute then return nil end
   found.compute = compute
   return found
end

local function borrow(bytes, b)
   bytes.ptr, bytes.len = C.mill_buffer_data(b), C.mill_buffer_size(b)
   return bytes
end

local function pack_record(b, e)
   C.mill_buffer_clear(b)
   if joined.is_one(e) then return (joined.pack(b, e, 1)) end
   if not views.is_view(e) then return false end
   local text, size = views.text_of(e)
   return (C.mill_json_pack(b, text, size, 1, spelling.nulls()))
end

--- Makes function(e, fields) that gives the value and the key, or nothing.
local function make_with(names)
   local own, set, result = new_buffer(VALUE_MAX), new_buffer(VALUE_MAX), new_buffer(VALUE_MAX)
   local key_buffer, value, key = new_buffer(KEY_MAX), encoded.whole(), encoded.whole()
   return function(e, fields)
      if type(e) ~= "cdata" or type(fields) ~= "table" or getmetatable(fields) ~= nil then
         return
      end
      C.mill_buffer_clear(set)
      local is_packed = marshal.pack(set, fields, 1) == 0 or marshal.has_members(fields) == 0
      if not is_packed or not pack_record(own, e)
         or not C.mill_packed_with(result, own, set)
         or names and not C.mill_packed_key(key_buffer, result, names, #names) then
         return
      end
      return borrow(value, result), (borrow(key, key_buffer))
   end
end

local function table_of_side(v) return joined.is_one(v) and joined.to_table(v) or v end

--- A value with tables in place of the sides of a join.
local function without_sides(v)
   if type(v) == "table" then return (marshal.copy_with(v, table_of_side)) end
   return (table_of_side(v))
end

--- Write the operators.
function M.write(w, found)
   local node = found.node
   local e, fields, v, k = w:fresh("e"), w:fresh("x"), w:fresh("v"), w:fresh("k")
   local function make() return { with = make_with(found.names) } end
   w:enter(node)
   -- Tracebacks call it by the name that the script's own function has here.
   w:add("local f%d = %s", node.id, w:constant("g" .. node.id, found.compute))
   w:add("local %s, %s = f%d(%s)", e, fields, node.id,
      found.keying and w:arguments(node.fn) or w:value_arguments(node.fn))
   w:add("local %s, %s = %s(%s, %s) if not %s then", v, k,
      w:made("with" .. node.id, node, make, "with"), e, fields, v)
   if found.has_sides then
      w:constant("without_sides", without_sides)
      w:add("%s, %s = without_sides(%s), without_sides(%s)", e, fields, e, fields)
   end
   w:add("%s = %s(%s, %s)", v, w:constant("with", records.with), e, fields)
   if found.keying then
      w:set_record(v)
      w:follow(found.keying.input)
      operators.of(found.keying).write(w, found.keying)
      w:add("%s = %s", k, w.key)
      w:set_pair(k, v)
   end
   w:add("end")
   w.value, w.word = v, nil
end

return M
