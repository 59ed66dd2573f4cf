--- What Debezium's events say of the first snapshot of their table
--- (engine/job/epoch/table_marks.h).
local ffi = require "ffi"
local views = require "tidemill.values.views"

local M = {}

-- enum mill_table_mark
local BEGUN, ENDED, SETTLED = 1, 2, 3

--- By `source.snapshot`. An incremental snapshot has no last row, so nothing can wait for it.
local MARKS = {
   first = BEGUN, first_in_data_collection = BEGUN, ["true"] = BEGUN,
   last_in_data_collection = ENDED,
}

---@param event table? nil for a deletion
---@return integer mark
function M.of(event)
   local source = event ~= nil and event.op == "r" and event.source
   local has_fields = views.is_view(source) or type(source) == "table"
   return has_fields and MARKS[source.snapshot] or SETTLED
end

--- Makes the function that tells the engine of an event.
---@param linker table
---@param node table
---@return table made
function M.make(linker, node)
   local noted = ffi.cast("uint32_t *", linker.host.table_marks[linker.plan.stage_of[node]])
   local made = {}
   function made.note(event)
      if noted[0] < SETTLED then noted[0] = math.max(noted[0], M.of(event)) end
   end
   return made
end

return M
