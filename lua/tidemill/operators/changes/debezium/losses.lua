--- Warns of large values that an update may have lost (changes/debezium/losses.h).
local abi = require "tidemill.abi"
local events = require "tidemill.operators.changes.debezium.events"
local records = require "tidemill.values.records"

local ffi, C = abi.ffi, abi.C
local type, pairs, has_fields, text_of = type, pairs, events.has_fields, events.text_of

ffi.cdef [[
struct mill_losses {
   const char *step; bool doubts_markers; uint32_t told_count; uint64_t told[16];
};
int32_t mill_losses_see(struct mill_losses *w, const char *op, const char *source,
   size_t source_size, const char *before, size_t before_size);
void mill_losses_judge(struct mill_losses *w, const char *key, const char *row, size_t row_size,
   const char *old, size_t old_size);
]]

local M = {}

local VALUE_BYTES_MIN = 256 -- as in losses.c

--- By the node of a table: its struct mill_losses, and the text that the struct points to.
local watches = setmetatable({}, { __mode = "k" })

---@param node table of the table
---@return ffi.cdata* watch
local function watch_of(node)
   if not watches[node] then
      local step = events.step_of(node)
      watches[node] = { ffi.new("struct mill_losses", step, not node.placeholder), step }
   end
   return watches[node][1]
end

--- Makes the functions that note an event. `is_partial` says whether it may have lost values.
--- `own_key` gives the key of its version, which says that too (changes/latest_rows.h).
---@param _ table the linker
---@param node table of the table
---@return table made
function M.make(_, node)
   local watch, table_of = watch_of(node), events.table_of
   local merged = node.is_one_table and events.NO_TABLE

   local function see(event)
      local op, before, before_text, before_size = event.op, event.before, nil, 0
      local found, source, size = table_of(event.source)
      if has_fields(before) then before_text, before_size = text_of(before) end
      op = type(op) == "string" and op or ""
      return C.mill_losses_see(watch, op, source, size, before_text, before_size), found
   end

   local made = {}
   function made.is_partial(event) return see(event) == 1 end
   function made.own_key(event)
      local partial, found = see(event)
      return (merged or found).keys[partial + 1]
   end
   return made
end

--- A quick test before `judge`, which encodes both rows.
---@param row table
---@return boolean
function M.may_be_large(row)
   for _, v in pairs(row) do
      if type(v) == "string" and #v >= VALUE_BYTES_MIN or type(v) == "table" and v[1] then
         return true
      end
   end
   return false
end

--- Warn of what a partial event may have lost.
---@param node table of the table
---@param key any
---@param row table? nil for a delete
---@param old table
function M.judge(node, key, row, old)
   local text = row and ffi.string(text_of(row)) or ""
   C.mill_losses_judge(watch_of(node), records.json.encode(key), text, #text, text_of(old))
end

return M
