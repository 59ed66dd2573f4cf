--- What Debezium's events say of the first snapshot of a table (engine/job/epoch/table_marks.h).
local ffi = require "ffi"
local views = require "tidemill.values.views"

local M = {}

-- enum mill_table_mark
local UNSEEN, OPEN, BEGUN, ENDED, SETTLED, OVER = 0, 1, 2, 3, 4, 5

--- By `source.snapshot`. Before 2.0, Debezium has only "true" and "last". An incremental snapshot
--- has no last row, so nothing can wait for it.
local MARKS = {
   ["true"] = OPEN, first = BEGUN, first_in_data_collection = BEGUN,
   last_in_data_collection = ENDED, last = OVER,
}

---@param v any
---@param name string
---@return any
local function field(v, name)
   if views.is_view(v) or type(v) == "table" then return v[name] end
end

---@param message any
---@param only string? the table
---@return integer mark
function M.of(message, only)
   local event = field(message, "op") and message or field(message, "payload")
   local op = field(event, "op")
   if op ~= "r" then return type(op) == "string" and SETTLED or UNSEEN end
   local source = event.source
   local mark = MARKS[field(source, "snapshot")] or SETTLED
   local is_of_other = only and field(source, "table") ~= only
   return is_of_other and mark < SETTLED and OPEN or mark
end

--- Makes the function that tells the engine of a message.
---@param linker table
---@param node table of the table
---@return table made
function M.make(linker, node)
   local stage = linker.plan.stage_of[node]
   if not stage then return { note = function() end } end -- only join_latest reads the events
   local noted = ffi.cast("uint32_t *", linker.host.table_marks[stage])
   local made = {}
   function made.note(message)
      if noted[0] < SETTLED then noted[0] = math.max(noted[0], M.of(message, node.only_table)) end
   end
   return made
end

--- Have the reader of a table note each message, also those that it leaves out.
---@param reader table its node
---@param node table of the table
function M.watch(reader, node)
   function reader.write_first(w)
      w:add("%s(%s)", w:made("marks" .. node.id, node, M.make, "note"), w.value)
   end
end

return M
