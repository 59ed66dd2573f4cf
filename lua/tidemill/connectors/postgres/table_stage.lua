--- The stage that keeps the rows of a followed table
--- (engine/connectors/postgres/follow/table_stage.h).
local abi = require "tidemill.abi"
local latest = require "tidemill.operators.changes.latest"
local rows = require "tidemill.operators.changes.rows"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C

ffi.cdef [[const char *mill_postgres_give(const struct mill_control *c, uint32_t index,
   const char *text, size_t size, double time_ms, struct buffer *key);]]

local M = { gives_changes = true, head = latest.head }

local KEY_BYTES_MAX = 15 * 2 ^ 10

--- Add the table to those that its source follows. One that leads to no output is never described.
---@param node table
local function subscribe(node)
   local settings = node.database.settings
   if node.table_number then return end
   node.table_number = settings.table_count + 1
   settings.table_count = node.table_number
   settings["table." .. node.table_number] = node.table_name
   settings["columns." .. node.table_number] = node.columns
   settings.rereads = settings.rereads .. "\n" .. node.table_name
end

---@param node table
---@return table
function M.describe(node)
   subscribe(node)
   local by = type(node.time_field) == "function" and "a function" or node.time_field
   return {
      has_state = true, detail = node.table_name .. (by and " with the time of " .. by or ""),
      settings = {
         copy_of = node.database.target .. " " .. node.table_name, needs_time = node.event ~= nil,
      },
   }
end

---@param linker table
---@return table made
local function make_giver(linker)
   local control, key, text_of = linker.control, rows.new_buffer(KEY_BYTES_MAX), views.text_of
   local function give(line, index, time)
      local text, size = text_of(line)
      local fault = C.mill_postgres_give(control, index, text, size, time, key)
      if fault ~= nil then error(ffi.string(fault), 0) end
   end
   return { give = give }
end

---@param w table the writer of a loop
---@param node table
---@param input integer 1: the lines that have got a time
function M.gather(w, node, _, input)
   w:add("%s(%s, %s, %s)", w:made("table" .. node.id, node, make_giver, "give"), w.value, w.origin,
      input == 1 and w.time or -1)
end

return M
