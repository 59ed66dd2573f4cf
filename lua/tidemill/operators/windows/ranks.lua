--- top of windows. C keeps the records (engine/pipeline/flow/ranks.h), so the loop only ranks them.
--- Where functions of the script must change stored values first, and with ties, accumulators.lua
--- does the same.
local abi = require "tidemill.abi"
local folds = require "tidemill.api.stages.folds"
local misorder = require "tidemill.api.misorder"
local order = require "tidemill.api.order"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local error = error
local RECORD, PACKED = abi.RECORD, abi.PACKED
local is_view, text_of = views.is_view, views.text_of

local M = {}

local RECORD_MAX = 16 * 2 ^ 20 -- LIMIT_RECORD_BYTES_MAX

local function too_large()
   error("the value is larger than 16 MiB", 0)
end

--- Make the functions that keep a record in slot q.
local function make(linker, node)
   local t, shuffle = linker:table(linker.plan.stage_of[node]).pointer, linker:shuffle_of(node)
   local rank, value = ffi.new("struct mill_rank"), ffi.new("struct mill_cell")
   local buffer, pack, by = linker.value, values.pack, order.key
   local made = {}
   rank.i = -1

   function made.keep(q, v, score, rest, time, i)
      rank.number = i == rank.i and rank.number + 1 or 1
      rank.score, rank.rest, rank.time_ms, rank.i = score, rest, time, i
      if is_view(v) then
         local text, size = text_of(v)
         if size > RECORD_MAX then too_large() end
         value.kind, value.ptr, value.len = RECORD, text, size
      else
         C.mill_buffer_clear(buffer)
         pack(buffer, v)
         if C.mill_buffer_failed(buffer) then too_large() end
         value.kind, value.ptr = PACKED, C.mill_buffer_data(buffer)
         value.len = C.mill_buffer_size(buffer)
      end
      C.mill_table_rank(t, q, rank, by, shuffle, value)
   end
   return made
end

--- Keep the value in hand, if it is among those that slot s keeps; its number is q.
function M.add(w, t, node)
   local score = node.fn and ("%s(%s, %s)"):format(w:function_of(node), w.value, w.key) or w.value
   w:constant("to_rank", order.split)
   w:add("local z, rest = %s, 0", score)
   w:add("if type(z) ~= 'number' or z ~= z then z, rest = to_rank(z, %d) end", misorder.site(node))
   w:add("if s.kind == 0 or z >= s.num then %s(q, %s, z, rest, %s, %s)",
      w:made(("rank%d"):format(node.id), node, make, "keep"), w.value, w.time or "0", w.origin)
   folds.end_when_full(w, t)
   w:add("end")
end

--- Read the result of a group, whose values C has found.
function M.read(w, node)
   w:enter(node)
   w:upvalue("values_of", { kind = "runtime" })
   w:add("local v = values_of(g, cells)")
end

return M
