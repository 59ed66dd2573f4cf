--- Keeps the changing rows that a stream brings. It is the stage of latest(), whose key is a row's
--- key, or with ids the list of its id and its key. The id comes first, so the rows sort as they
--- did in the job that wrote them.
local ffi = require "ffi"
local groups = require "tidemill.api.stages.groups"
local latest = require "tidemill.operators.changes.latest"
local rows = require "tidemill.operators.changes.rows"
local stages = require "tidemill.api.stages"

local M = {}

--- The stage takes a null for a withdrawal, so it gets this text for a row whose value is null.
local NULL = "\0\255null"

--- Write the code that makes the stage's pair of the row in hand.
---@param w table
---@param holds tidemill.Holds
---@param line string code
function M.write_pair(w, holds, line)
   w:add("if %s == nil and not %s.withdrawn then %s = %s end", w.value, line, w.value,
      w:constant("stands_for_null", NULL))
   if holds.has_ids then w:add("%s = {%s.id, %s}", w.key, line, holds.keyed and w.key or "true") end
end

local BEGUN, SETTLED = 2, 4 -- enum mill_table_mark

--- Makes the function that takes what a note says of the writer's tables. Joins and alerts wait for
--- their first rows (engine/job/epoch/table_marks.h).
---@param linker table
---@param reader table the node of read_stream
---@return fun(is_loading: boolean)
function M.marker(linker, reader)
   local stage = linker.plan.stage_of[reader.kept_by]
   if not stage then return function() end end
   local noted = ffi.cast("uint32_t *", linker.host.table_marks[stage])
   return function(is_loading) noted[0] = math.max(noted[0], is_loading and BEGUN or SETTLED) end
end

local HEAD = {
   write = function(w, node)
      rows.read_time(w, node)
      groups.read_value(w)
      -- LuaJIT compiles no comparison of a view with a string.
      w:add("if type(v) == 'string' and v == %s then v = nil end",
         w:constant("stands_for_null", NULL))
      if node.keyed and node.changes.shares_keys then w:add("k = k[2]") end
   end,
}

---@return table
local function head() return HEAD end

---@param node table
---@return table
local function describe(node)
   local described = latest.describe(node)
   described.bound = described.bound
      and { advice = "it keeps each row of its stream: let its writer withdraw old rows" }
   described.settings.marked_table = not node.windowed and "" or nil
   return described
end

local VARIANT = setmetatable({ head = head, describe = describe }, { __index = latest })
local VARIANT_WITH_IDS = setmetatable({ passes_keys = true }, { __index = VARIANT })

local HISTORY_ADVICE = "Move the join into the job that writes the stream. Or let that job write "
   .. "the events, and put latest() or debezium() here"

---@param stream table of read_stream
---@param holds tidemill.Holds
---@return table stream
function M.add(stream, holds)
   local node = latest.node(stream.node)
   node.kind, node.stage, node.title = "latest", "latest", stream.node.title
   stream.node.kept_by, node.history_advice = node, HISTORY_ADVICE
   node.state_title, node.variant = "stream", holds.has_ids and VARIANT_WITH_IDS or VARIANT
   node.keyed, node.orders_by_time, node.expires = holds.keyed, false, nil
   node.skips_repeats = true -- only a sync repeats a row
   node.is_table = node.is_table and not holds.has_ids or nil
   node.changes = { for_ms = holds.for_ms, shares_keys = holds.has_ids }
   if node.windowed then rows.expire_windows(node, holds.for_ms) end
   return stages.add_node(stream, node)
end

return M
