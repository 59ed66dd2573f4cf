--- The tables that a function of map_with_state gives. They wait in a tee until the loop is
--- through, and must not change with the state meanwhile. So each is copied; but if all that
--- follows is to write it, it is written at once, and its bytes wait (values/encoded.lua).
---
--- A table that cannot be written is copied, too, and fails where it is written.
local abi = require "tidemill.abi"
local encoded = require "tidemill.values.encoded"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C
local type, pcall, rawequal = type, pcall, rawequal
local copy, null, part = values.copy, values.null, encoded.part

local M = {}

local BYTES_MAX = 16 * 2 ^ 20 -- of all that wait; further tables are copied

local function readers_of(plan, kind, is_wanted)
   local found = {}
   for _, segment in ipairs(plan.segments) do
      local input = segment.input
      if input.kind == kind and is_wanted(input) then found[#found + 1] = segment end
   end
   return found
end

--- @return integer? the tee of a node's results, table? the end of its reader, if it has only one
---   and that calls no function
local function find_end(plan, node)
   local own = readers_of(plan, "groups", function(input) return input.node == node end)[1]
   if #own.operators > 0 or own.terminal.kind ~= "tee" then return nil end
   local readers = readers_of(plan, "tee", function(input) return input.from == own.terminal.to end)
   local operators = #readers == 1 and readers[1].operators
   local is_direct = operators and #operators == (node.emits and 1 or 0)
   return own.terminal.to, is_direct and readers[1].terminal or nil
end

local function write_json(b, v) values.json(b, v, 1) end

--- @return function? how the output or stage at the end of a segment writes a table
local function writer_of(linker, ending)
   if ending.kind == "stage" then
      return linker.plan.stages[ending.to].takes_bytes and values.pack or nil
   end
   local node = ending.kind == "output" and linker.plan.outputs[ending.to].node
   if not node or node.make_writer and not linker.host.format then return nil end
   return (linker.host.format or node.format) == "rows" and values.pack or write_json
end

--- @return table begin(): comes before each call; keep(v): what waits for a record or a value
function M.make(linker, node)
   local index, ending = find_end(linker.plan, node)
   local write = ending and not linker.plan.story and writer_of(linker, ending)
   if not write then return { begin = function() end, keep = copy } end
   local tee = ffi.cast("struct mill_tee *", linker.host.tees[index])
   local b = abi.new_buffer(BYTES_MAX)
   local made = {}

   function made.begin()
      if tee.count == 0 then C.mill_buffer_clear(b) end
   end

   function made.keep(v)
      if type(v) ~= "table" or rawequal(v, null) then return v end
      local from = C.mill_buffer_size(b)
      if C.mill_buffer_failed(b) or not pcall(write, b, v) or C.mill_buffer_failed(b) then
         return (copy(v))
      end
      return (part(b, from, C.mill_buffer_size(b) - from))
   end
   return made
end

return M
