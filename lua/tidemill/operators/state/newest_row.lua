--- The stage that shows join_latest the newest of the rows that share a key (table_versions.lua).
--- It is a map_with_state after row_versions.lua, and emits a key's row or a null at each change.
---
--- A state has `rows`, each {time, id, value}, the newest last. It keeps ROWS_MAX of them. It only
--- counts the older ones, in `older`, and `floor` is the newest that it has dropped.
local row_versions = require "tidemill.operators.state.row_versions"
local values = require "tidemill.values.values"

local type, null, insert, remove = type, values.null, table.insert, table.remove

local M = {}

local ROWS_MAX = 1000

--- In place of a row that was dropped.
M.UNKNOWN = "\0a row that join_latest has dropped"
local UNKNOWN = M.UNKNOWN

function M.refuse_unknown()
   error(("more than %d rows of the table had this key, and join_latest kept only the newest, "
      .. "which are gone now. Give the rows a key that fewer of them share"):format(ROWS_MAX), 0)
end

---@param a table
---@param b table
---@return boolean
local function is_newer(a, b) return a[1] > b[1] or a[1] == b[1] and a[2] > b[2] end

---@param kept table
---@param row table
local function add(kept, row)
   local rows = kept.rows
   if kept.floor and is_newer(kept.floor, row) then
      kept.older = kept.older + 1
      return
   end
   local at = #rows + 1
   while at > 1 and is_newer(rows[at - 1], row) do at = at - 1 end
   insert(rows, at, row)
   if #rows <= ROWS_MAX then return end
   local dropped = remove(rows, 1)
   kept.older, kept.floor = (kept.older or 0) + 1, { dropped[1], dropped[2] }
end

---@param kept table
---@param id string
local function withdraw(kept, id)
   local rows = kept.rows
   for i = #rows, 1, -1 do
      if rows[i][2] == id then
         remove(rows, i)
         return
      end
   end
   kept.older = kept.older and kept.older > 1 and kept.older - 1 or nil
   kept.floor = kept.older and kept.floor
end

---@param k any
---@param change table {id, value}, or {id}
---@param state table
---@param emit function
local function show_newest(k, change, state, emit)
   local kept = state:get() or { rows = {} }
   local before = kept.rows[#kept.rows]
   if type(change[2]) == "nil" then
      withdraw(kept, change[1])
   else
      add(kept, { state.time, change[1], change[2] })
   end
   local now = kept.rows[#kept.rows]
   if not now then
      emit(k, kept.older and UNKNOWN or null)
   elseif now ~= before then
      emit(k, now[3])
   end
   if now or kept.older then state:update(kept) else state:remove() end
end

local KIND = { takes_states = false }

---@return table
function KIND.describe() return { has_state = true, settings = { is_by_time = true } } end

---@param t table compile/lineage.lua
---@param row table
---@return table row
function KIND.lineage(t, _, row)
   t:keeps_key(row)
   t:keeps_value(row.value)
   return row
end

---@param stream table
---@return table node
function M.node(stream)
   return row_versions.complete({ fn = show_newest, event = stream.node.event,
      state_title = "join_latest.newest" }, KIND)
end

return M
