--- What loops call to put values into a keyed table (state/table.h). A key has a slot, whose
--- running value is a number, the text of a record, or *boxed*: a Lua value that waits in the Lua
--- heap until the table is sealed.
local abi = require "tidemill.abi"
local readers = require "tidemill.compile.readers"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local type, error, rawequal = type, error, rawequal
local NUMBER, BOXED, RECORD = abi.NUMBER, abi.BOXED, abi.RECORD
local is_view, text_of = views.is_view, views.text_of
local null = values.null

local M = {}

local CACHE_MAX = 65536 -- keys whose slots Lua remembers; for others, C looks up each time
local RECORD_MAX = 16 * 2 ^ 20 -- LIMIT_RECORD_BYTES_MAX
local DICTIONARY_MAX = 256 * 1024 -- LIMIT_DICTIONARY_ENTRIES_MAX

--- Add the functions that find a key's slot, and forget what they remember.
local function add_slots(linked, linker)
   local t, key_buffer, write_key = linked.pointer, linker.key, values.key
   local cache, cached = linked.cache, 0

   local function look_up(k)
      local q
      if type(k) == "string" then
         q = C.mill_table_string(t, k, #k)
      else
         write_key(key_buffer, k)
         q = C.mill_table_key(t, key_buffer)
      end
      if q == 0 then error("the key is longer than 64 KiB", 0) end
      return q
   end

   function linked.slot(k)
      local q = look_up(k)
      if cached < CACHE_MAX and (type(k) == "string" or type(k) == "number") then
         cache[k] = q
         cached = cached + 1
      end
      return q
   end

   function linked.forget()
      for k in pairs(cache) do cache[k] = nil end
      cached = 0
      for _, w in pairs(linked.words) do ffi.fill(w.known, ffi.sizeof(w.known)) end
   end
end

--- The text of a record, which is kept outside of the Lua heap.
local function text_to_keep(v)
   local text, size = text_of(v)
   if size > RECORD_MAX then error("the value is larger than 16 MiB", 0) end
   return text, size
end

--- Add the functions that read and write a slot's value.
---@param f function? combines the running value with another one
local function add_values(linked, f)
   local t, boxed = linked.pointer, linked.boxed
   local record = ffi.new("struct mill_slice")

   local function value_at(q, s)
      if s.kind == BOXED then
         local v = boxed[q]
         if rawequal(v, null) then return nil end
         return v
      end
      if s.kind ~= RECORD then return s.num end
      C.mill_table_record(t, q, record)
      return views.of_table(record.ptr, record.len)
   end

   local function put(q, v)
      local s = t.slots[q]
      if type(v) == "number" then
         if s.kind == BOXED then boxed[q] = nil end
         s.num, s.kind = v, NUMBER
      elseif v == nil then
         error("returned nothing", 0)
      elseif is_view(v) then
         local text, size = text_to_keep(v)
         boxed[q] = nil
         C.mill_table_put_record(t, q, text, size)
      else
         boxed[q] = v
         s.kind = BOXED
      end
   end
   linked.put, linked.value = put, value_at

   --- Put the first value into a slot. Nothing may fail between the touch and the value: the slot
   --- would be touched again, and count twice.
   function linked.first(q, v)
      local s = t.slots[q]
      s.count = 1
      if is_view(v) then
         local text, size = text_to_keep(v)
         C.mill_table_touch(t, q)
         C.mill_table_put_record(t, q, text, size)
         return
      end
      if type(v) ~= "number" then boxed[q] = v end
      C.mill_table_touch(t, q)
      if type(v) == "number" then s.num, s.kind = v, NUMBER else s.kind = BOXED end
   end

   function linked.add(q, v)
      put(q, f(value_at(q, t.slots[q]), v))
   end
end

--- Make what loops need of a stage's table.
---@param linker table of segments.lua
---@return table linked {pointer=, cache = slots by key, boxed = values by slot, words=, functions}
function M.make(linker, stage)
   local linked = {
      pointer = ffi.cast("struct mill_table *", linker.host.tables[stage]),
      cache = {}, boxed = {}, words = {},
   }
   add_slots(linked, linker)
   add_values(linked, linker.plan.stages[stage].node.fn)
   return linked
end

--- The slots of words by their numbers, for one splitter. 0: not known yet.
---@return table {known = uint32_t[], slot = function(word, number)}
function M.known_words(linked, splitter)
   local words = linked.words[splitter]
   if not words then
      local known, slot_of = ffi.new("uint32_t[?]", DICTIONARY_MAX + 1), linked.slot
      words = { known = known }
      function words.slot(k, id)
         local q = slot_of(k)
         if id ~= 0 then known[id] = q end
         return q
      end
      linked.words[splitter] = words
   end
   return words
end

--- Make the function that seals a table: it writes the boxed values as bytes. C calls it like a
--- segment. ctl.i counts the touched slots, so that a value that cannot be kept costs only itself.
function M.make_seal(linker, stage)
   local linked, ctl, value = linker:table(stage), linker.control, linker.value
   local pointer, boxed, pack = linked.pointer, linked.boxed, values.pack_kept
   local refuse = readers.refuse_slot(linker.host, stage)
   return function()
      for i = ctl.i, ctl.n - 1 do
         ctl.i = i
         local q = C.mill_table_touched(pointer, i)
         if pointer.slots[q].kind == BOXED then
            local v = boxed[q]
            boxed[q] = nil
            C.mill_buffer_clear(value)
            pack(value, v, refuse, nil, true)
            if C.mill_table_pack(pointer, q, value) ~= 0 then
               error("the value is larger than 16 MiB", 0)
            end
         end
      end
   end
end

return M
