--- What the aggregates of a trailing window take of a record: a list of msgpack with a value for
--- each, or nil if the record does not count there (engine/operators/trailing/part.h).
---
--- All functions of the script run first, so a record whose function fails counts in no aggregate.
local abi = require "tidemill.abi"
local arithmetic = require "tidemill.values.arithmetic"
local conditions = require "tidemill.api.conditions"
local misorder = require "tidemill.api.misorder"
local numbers = require "tidemill.values.numbers"
local order = require "tidemill.api.order"
local results = require "tidemill.api.results"
local summary = require "tidemill.api.stages.summary"
local values = require "tidemill.values.values"

local C = abi.C
local type, error = type, error
local pack, write_key, to_number = values.pack, values.key, results.to_number
local to_ordered = order.to_ordered

local M = {}

local VALUE_MAX = 64 * 1024 -- so that 50 aggregates fit into one state
local LIST_MAX = 16 * 2 ^ 20

--- Each appends a value that is not nil, or raises an error.
---@alias tidemill.TrailingWriter fun(list: ffi.cdata*, v: any, key: ffi.cdata*, site: integer)

---@type tidemill.TrailingWriter
local function write_summand(list, v)
   if type(v) ~= "number" then v = to_number(v) end
   if numbers.is_long_whole(v) then numbers.pack_marked(list, v) else pack(list, v) end
end

---@type tidemill.TrailingWriter
local function write_extreme(list, v, key, site)
   if type(v) ~= "number" or v ~= v then v = to_ordered(v, site) end
   if type(v) ~= "string" and type(v) ~= "table" then return write_summand(list, v, key, site) end
   pack(list, v)
end

---@type tidemill.TrailingWriter
local function write_measure(list, v)
   if type(v) ~= "number" or v - v ~= 0 then v = results.to_measure(v, true) end
   C.mill_pack_number(list, v)
end

---@type tidemill.TrailingWriter
local function write_as_key(list, v, key)
   write_key(key, v)
   C.mill_pack_string(list, C.mill_buffer_data(key), C.mill_buffer_size(key))
end

---@type tidemill.TrailingWriter
local function write_whole(list, v)
   local before = C.mill_buffer_size(list)
   pack(list, v)
   if C.mill_buffer_failed(list) or C.mill_buffer_size(list) - before > VALUE_MAX then
      error("the value of first, last or previous is larger than 64 KiB; name the field that is "
         .. "needed", 0)
   end
end

--- By the kind of aggregate. With `takes_false`, false is a value; else it is like nil.
---@type table<string, { write: tidemill.TrailingWriter, takes_false: boolean? }>
M.KINDS = {
   count = { write = function(list) C.mill_pack_boolean(list, true) end },
   sum = { write = write_summand }, avg = { write = write_summand },
   stddev = { write = write_measure },
   min = { write = write_extreme }, max = { write = write_extreme },
   distinct = { write = write_as_key, takes_false = true },
   first = { write = write_whole, takes_false = true },
   last = { write = write_whole, takes_false = true },
   previous = { write = write_whole, takes_false = true },
}

--- Whether the stage needs more of a record than its time.
---@param node table
---@return boolean
function M.is_needed(node)
   return node.parts[2] ~= nil or node.parts[1].kind ~= "count" or node.parts[1].fn ~= nil
end

local TEXT = [[
local C, list, key, arena, fns, writers, unread, say_unread, check_condition = ...
%s
return function(g, v, k)
   local lacks = false
   %s
   unread.text = false
   C.mill_buffer_clear(list)
   C.mill_pack_array(list, %d)
   %s
   C.mill_state_packed(g, arena, list)
   return lacks
end]]

--- The code that appends the value of aggregate i.
---@param node table
---@param i integer
---@return string
local function write_code(node, i)
   local part = node.parts[i]
   local write = ("writers[%d](list, x%d, key, %d)"):format(i, i, misorder.site(node, i))
   if node.needs_value then return write end
   return ("if x%d%s then %s else C.mill_pack_nil(list) %s end"):format(i,
      M.KINDS[part.kind].takes_false and " ~= nil" or "", write,
      part.field and ("if x%d == nil then lacks = true end"):format(i) or "")
end

--- Makes read(g, value, key), which leaves the list in the group g. It returns whether the record
--- lacks a field that an aggregate names.
---@param linker table
---@param node table
---@return table made
function M.make(linker, node)
   local names, calls, writes, fns, writers = {}, {}, {}, {}, {}
   for i, part in ipairs(node.parts) do
      fns[i], writers[i] = part.fn, node.half_life and write_measure or M.KINDS[part.kind].write
      names[i] = ("local f%d = fns[%d]"):format(i, i)
      calls[i] = part.kind == "count" and not part.fn and ("local x%d = true"):format(i)
         or summary.take(node, part, i, "f" .. i)
      writes[i] = write_code(node, i)
   end
   local text = TEXT:format(table.concat(names, " "), table.concat(calls, " "), #node.parts,
      table.concat(writes, " "))
   local list = abi.new_buffer(LIST_MAX)
   return {
      read = assert(loadstring(text, "=summarize"))(C, list, linker.key, linker.arena, fns,
         writers, arithmetic.unread, results.say_unread, conditions.check),
   }
end

return M
