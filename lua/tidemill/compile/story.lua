--- Writes the code with which loops report what happens to a key, in a fork of `tidemill replay`
--- (engine/pipeline/script/story/). No other loop has this code. The code changes no record, state
--- or row.
local abi = require "tidemill.abi"
local objects = require "tidemill.compile.objects"
local row_writers = require "tidemill.compile.row_writers"
local stages = require "tidemill.api.stages"
local values = require "tidemill.values.values"

local ffi, C = abi.ffi, abi.C
local type, pcall = type, pcall

local M = {}

local STRING_KEY = abi.STRING_KEY
local BYTES_MAX = 64 * 2 ^ 20

--- Whether the groups of a stage are keys of the script.
local function has_keys(node)
   return not (node.global or node.asks_server or node.ranks_batch or stages.of(node).make_call)
end

local function text_of(b) return ffi.string(C.mill_buffer_data(b), C.mill_buffer_size(b)) end

--- The functions that loops call. They know a key by its index in the story, from 0.
local function make(linker)
   local told, input, trial = linker.host.story, linker.input, linker.trial
   local b = abi.new_buffer(BYTES_MAX)
   local by_bytes, by_string, sizes, has_others = {}, {}, {}, false
   for i, key in ipairs(told) do
      by_bytes[key], sizes[#key] = i - 1, true
      if key:byte() == STRING_KEY then by_string[key:sub(2)] = i - 1 else has_others = true end
   end
   local story = { call = told.call }

   local function encode(k) return pcall(values.key, b, k) and text_of(b) or nil end

   function story.of_key(k)
      if type(k) == "string" then return by_string[k] end
      if has_others or type(k) == "cdata" then return by_bytes[encode(k)] end
   end

   --- A stage that takes the results of windows has the window in its keys.
   function story.of_group(i, has_window)
      local g = input.groups[i]
      local key = sizes[g.key_len] and by_bytes[ffi.string(g.key, g.key_len)] or nil
      if key or not has_window or g.key[0] == STRING_KEY then return key end
      local k = linker.runtime.key_of(g)
      if type(k) == "table" and #k == 3 then return story.of_key(k[1]) end
   end

   --- Returns a value's msgpack; that of nil if it cannot be written. The operator then fails too,
   --- and reports why.
   local function pack(write, ...)
      C.mill_buffer_clear(b)
      return pcall(write, b, ...) and not C.mill_buffer_failed(b) and text_of(b) or "\192"
   end

   function story.mark(k, depth)
      local key = story.of_key(k)
      if key then told.mark(key, depth) end
   end

   function story.record(key, id, v, ...) told.record(key, id, pack(values.pack, v, 1), ...) end

   function story.value(key, from, to, v, k)
      told.row(key, from, to, pack(values.pack, v, 1), k ~= nil and encode(k) or nil)
   end

   function story.pair(key, from, to, k, v, ...)
      told.row(key, from, to, pack(row_writers.pack_pair, v, k, ...), nil)
   end

   --- The key's state is written after each call, and not only after its last one.
   function story.begin_call(i)
      if story.of_group(i) then trial.strict = input.groups[i].head + 1 end
   end
   return { story = story }
end

local OF_WORKER = { id = 0 } -- stands for a node, so that all loops share the functions

local function add(w, format, ...)
   w:made("story", OF_WORKER, make, "story")
   w:add("do " .. format .. " end", ...)
end

--- The stage whose groups a segment's records come from; nil if they come from a source.
local function stage_before(plan, segment)
   local input = segment.input.stands_for or segment.input -- of a dead letter: letters.lua
   if input.kind ~= "tee" then return input.kind == "groups" and input.node or nil end
   return stage_before(plan, plan.tee_writers[input.from])
end

--- An expression: the key from which the record in hand has come. Returns nil if the record cannot
--- come from a key.
local function cause_of(w, stage)
   if stage and has_keys(stage) and not stage.shared_key then
      return ("story.of_group(%s, %s)"):format(w.origin, stage.windowed and not stage.window
         and "true" or "false")
   end
   return w.keyed and ("story.of_key(%s)"):format(w.key) or nil
end

local function write_output(w, node, cause, from)
   local call = ("story.value(key, %d, %d, %s)"):format(from, node.id,
      w.object and objects.table_of(w) or w.value)
   if w.keyed and not w.object then
      local window = w.window and (", %s, %s"):format(w.window.first, w.window.last) or ""
      if w.window and w.may_fill then window = window .. ", " .. w:is_filled() end
      call = ("story.pair(key, %d, %d, %s, %s%s)"):format(from, node.id, w.key, w.value, window)
   end
   add(w, "local key = %s if key then %s end", cause, call)
end

local function side_of(node, input)
   local is_join = node.joins_sides or node.joins_latest or node.kind:find("join")
   return is_join and (input == 0 and '"left"' or '"right"') or "nil"
end

local function write_stage(w, node, input, cause, from)
   local k = node.by_value and w.value or w.keyed and w.key
   local takes = k and has_keys(node) and ("story.of_key(%s)"):format(k) or "nil"
   local is_called = stages.of(node).has_calls and not node.is_by_time and not node.joins_latest
   add(w, "local key = %s if key then story.record(key, %d, %s, %s, %s, %s) "
      .. "else key = %s if key then story.value(key, %d, %d, %s, %s) end end",
      takes, node.id, w.value, w.time or "nil", side_of(node, input), tostring(is_called),
      cause or "nil", from, node.id, w.value, k or "nil")
end

--- Write the report that is made before the record in hand goes to the stage or output at the end
--- of a segment.
function M.write_end(w, plan, segment)
   local ending, stage = segment.terminal, stage_before(plan, segment)
   local cause = cause_of(w, stage)
   local from = (stage and (stage.stands_for or stage) or ending.node or { id = 0 }).id
   if ending.kind == "stage" then
      local node = plan.stages[ending.to].node
      if node.by_value then add(w, "story.mark(%s, %d)", w.value, w.depth) end
      local is_told = node.stands_for or node.inner -- the stage before has shown the records
      if not is_told then write_stage(w, node, ending.input, cause, from) end
   elseif ending.kind == "output" and cause and not w.has_slices then
      write_output(w, plan.outputs[ending.to].node, cause, from)
   end
end

--- Write the code that notes the record's key after each operator, so that a later failure is
--- reported for that key.
function M.write_mark(w)
   if w.keyed and not w.has_slices then add(w, "story.mark(%s, %d)", w.key, w.depth) end
end

--- Write the code that runs before a call of map_with_state gets its state.
function M.write_call_begin(w) add(w, "story.begin_call(i)") end

--- Write the code that runs after a call of map_with_state has saved its state.
function M.write_call_end(w, node)
   add(w, "local key = story.of_group(i) if key then story.call(key, %d, %s) end", node.id,
      tostring(node.event ~= nil))
end

return M
