--- Moves the rows of a batch between C and functions that get a whole batch
--- (engine/pipeline/script/batch_reader.h). C keeps a pair as a list {key, value}, with the
--- window's bounds after them.
---
--- If a later operator needs the event time (node.keeps_time), the time is stored after the value,
--- and rows carry it in place of a window. A row that a function made itself has the time of the
--- row that was read last. rows:map makes each row right after reading one, so it keeps the times.
local abi = require "tidemill.abi"
local groups = require "tidemill.api.stages.groups"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local rows_module = require "tidemill.api.rows"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"
local window_zones = require "tidemill.api.window_zones"

local ffi, C = abi.ffi, abi.C
local rawequal, null, pack = rawequal, values.null, values.pack
local NUMBER, STRING, RECORD = abi.NUMBER, abi.STRING, abi.RECORD
local FAILED = 0xffffffff -- of mill_batch_read

local M = {}

local OPTIONS = rooms.group "whole_batch"

--- The node of an operator whose function gets a whole batch. It gives what the node before it
--- gives, unless the options say otherwise.
function M.make_node(name, before, f, given)
   options.check_function(name, f)
   local checked = options.check(name, OPTIONS, given)
   local windowed = not checked.gives and before.windowed
   local keyed = checked.gives == "pairs" or not checked.gives and before.keyed
   return {
      fn = f, gets_batches = true, timeout = checked.timeout,
      keyed = keyed or false, is_ordered = true,
      windowed = windowed, event = (windowed or not before.windowed) and before.event or nil,
   }
end

--- What the engine's half of the stage reads.
function M.settings(node)
   return { timeout_ms = node.timeout, has_times = node.keeps_time or false }
end

--- The code that reads a result.
local HEAD = {
   write = function(w, node)
      groups.read_window(w, node)
      groups.read_value(w)
   end,
}

local TIMED_HEAD = {
   write = function(w)
      w:set_time("g.start_ms")
      groups.read_value(w)
   end,
}

function M.head(node)
   return node.keeps_time and TIMED_HEAD or HEAD
end

--- Write the code that keeps a record until the batch is complete.
function M.gather(w, node, stage)
   local is_pair = w.keyed or node.keeps_time
   local put = w:made(("batch%d"):format(stage), node, M.make_gatherer,
      is_pair and "pair" or "record")
   local key = is_pair and (w.keyed and w.key or "true") .. ", " or ""
   local window = w.window and (", %s, %s"):format(w.window.first, w.window.last)
      or node.keeps_time and ", " .. w.time or ""
   w:add("%s(%s%s, %s%s)", put, key, w.value, w.origin, window)
end

--- Makes the functions that keep a record, or a pair.
function M.make_gatherer(linker, node)
   local key = abi.new_buffer(16)
   values.key(key, true) -- all records have one key, so they stay in order of position
   local shuffle, value, own_key = linker:shuffle_of(node), linker.value, linker.key
   local put = linker:value_shuffler(node)
   return {
      record = function(v, origin) put(key, v, origin) end,

      pair = function(k, v, origin, first, last)
         values.key(own_key, k) -- raises the error of a value that cannot be a key
         C.mill_buffer_clear(value)
         C.mill_pack_array(value, last and 4 or first and 3 or 2)
         pack(value, k)
         pack(value, v)
         if first then C.mill_pack_number(value, first) end
         if last then C.mill_pack_number(value, last) end
         if C.mill_shuffle_packed(shuffle, key, value, origin) ~= 0 then
            error("the record is larger than 16 MiB", 0)
         end
      end,
   }
end

local function stale()
   error("rows used after their call; collect() them into a list", 0)
end

--- Makes a function that reads the value of a cell.
local function make_value_of(linker)
   local value_of, str = linker.runtime.value_of, ffi.string
   return function(c)
      if c.kind == NUMBER then return c.num end
      if c.kind == STRING then return str(c.ptr, c.len) end
      if c.known == 0 then return value_of(c) end
      -- The next read overwrites the bytes, but the script may keep the row until its call ends.
      if c.kind == RECORD then return views.of_kept(str(c.ptr, c.len)) end
      views.copy_from_c(views.of_kept)
      local v = value_of(c)
      views.copy_from_c(false)
      return v
   end
end

--- An iterator over the values of an input; null for nil, which would end a loop.
local function read_values(batch, input, value_of)
   local reader = ffi.gc(C.mill_batch_open(batch, input), C.mill_batch_free)
   local cells, at, count = C.mill_batch_cells(reader), 0, 0
   return function()
      if at == count then
         if not reader then return nil end
         at, count = 0, C.mill_batch_read(reader)
         if count == FAILED then stale() end
         if count == 0 then
            C.mill_batch_close(reader)
            reader = nil
            return nil
         end
      end
      local v = value_of(cells[at])
      at = at + 1
      if v == nil then return null end
      return v
   end
end

--- The same as key, value and window.
local function read_pairs(batch, input, value_of, window_of)
   local next_value = read_values(batch, input, value_of)
   return function()
      local pair = next_value()
      if not pair then return nil end
      local k, v, first = pair[1], pair[2], pair[3]
      if rawequal(v, null) then v = nil end
      if pair[4] then return k, v, window_of(k, first, pair[4]) end
      return k, v, first
   end
end

--- The same with the event time in place of the window. Of a record, the key is `true`.
---@param clock table {last = the time of the row that was read last}
local function read_timed(next_pair, clock, keyed)
   return function()
      local k, v, time = next_pair()
      if k == nil then return nil end
      clock.last = time
      if keyed then return k, v, time end
      if v == nil then v = null end
      return v, nil, time
   end
end

--- Makes a function that gives the rows of an input, for the call that runs.
---@param batch ffi.cdata* struct mill_batch *
---@param input integer from 0
---@param from table the node whose records come by that input
---@param clock table? as for read_timed, if the rows have times
function M.make_source(linker, batch, input, from, clock)
   local value_of = make_value_of(linker)
   local read = (from.keyed or clock) and read_pairs or read_values
   local window_of = from.windowed and window_zones.maker(window_zones.of(from))
   local call = 0
   return function()
      call = call + 1
      local own = call
      return rows_module.make {
         keyed = from.keyed or false, collect_max = linker.plan.options.collect_max,
         spill_folder = linker.host.spill_folder, has_times = clock ~= nil,
         open = function()
            if own ~= call then stale() end
            local next_row = read(batch, input, value_of, window_of)
            return clock and read_timed(next_row, clock, from.keyed) or next_row
         end,
      }
   end
end

local function wrong_kind(got, wanted)
   error(("returned %s, and the stream before it has %s; add { gives = %q }"):format(got, wanted,
      got == "records" and "records" or "pairs"), 0)
end

--- The clock of a node whose rows have times, or nil. `start` is that of a row before any was read:
--- the watermark.
function M.make_clock(linker, node)
   if not node.keeps_time then return nil end
   local t = linker:table(linker.plan.stage_of[node]).pointer
   local clock = {}
   function clock.start() clock.last = math.max(0, t.needed_ms) end
   return clock
end

--- Makes the function that writes the key of a result, with its window or time.
local function make_key_writer(linker, node, clock)
   local key, write_key, keyed = linker.key, values.key, node.keyed
   if clock then
      local bytes = ffi.new("double[1]")
      return function(a, _, time)
         C.mill_buffer_clear(key)
         if keyed then write_key(key, a) end
         bytes[0] = type(time) == "number" and time or clock.last
         C.mill_json_raw(key, ffi.cast("const char *", bytes), 8)
      end
   elseif not keyed then
      return function() C.mill_buffer_clear(key) end
   elseif not node.windowed then
      return function(a) write_key(key, a) end
   end
   return function(a, _, window)
      if not window then wrong_kind("pairs", "windows") end
      write_key(key, { a, window.start_ms, window.end_ms })
   end
end

--- Makes a function that writes one row of the results.
---@param clock table? of make_clock
---@return function put(record), put(key, value) or put(key, value, window)
function M.make_put(linker, node, batch, clock)
   local results, key, keyed = C.mill_batch_results(batch), linker.key, node.keyed
   local put_key = make_key_writer(linker, node, clock)
   return function(a, b, window)
      put_key(a, b, window)
      local v = a
      if keyed then v = b end
      pack(C.mill_row_begin(results), v)
      if C.mill_row_end(results, key) ~= 0 then error("a row is larger than 16 MiB", 0) end
   end
end

--- Makes a function that writes the rows that a function of the script returned.
function M.make_writer(linker, node, batch, clock)
   local put, keyed = M.make_put(linker, node, batch, clock), node.keyed or false
   return function(rows)
      rows = rows_module.from(rows, keyed)
      if rows.keyed ~= keyed then
         wrong_kind(rows.keyed and "pairs" or "records", keyed and "pairs" or "records")
      end
      local is_list = clock and not rows.has_times -- a pair may have a third element there
      for a, b, window in rows.open() do put(a, b, not is_list and window or nil) end
   end
end

return M
