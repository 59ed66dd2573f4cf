--- The rows of `debezium` for join_latest, which reads each event and not the stored table
--- (operators/state/table_versions.lua). The join keeps each row's last version for itself.
local abi = require "tidemill.abi"
local doubts = require "tidemill.api.doubts"
local events = require "tidemill.operators.changes.debezium.events"
local losses = require "tidemill.operators.changes.debezium.losses"
local placeholders = require "tidemill.operators.changes.debezium.placeholders"
local records = require "tidemill.values.records"

local C = abi.C

local M = {}

local UNKNOWN = "debezium at %s: an event has Debezium's placeholder for an unchanged value, and "
   .. "join_latest has no earlier value, as after a change of the key. So %s. Give the table "
   .. "REPLICA IDENTITY FULL, and update the row"
local AFTER_STEPS = "debezium at %s: an event has Debezium's placeholder for an unchanged value, "
   .. "and the steps before join_latest get it in place of the value. Write schema = true, or move "
   .. "them after the join"
local TABLES = "debezium at %s: it reads several tables, such as %q, and in join_latest their rows "
   .. 'replace each other if they have the same key. Choose one with the option table, or add '
   .. '"source.db", "source.table" or the like to key. If no two have the same key, write '
   .. "one_table = true"

--- Makes the `lacking` of a tidemill.History.
---@param node table of the table
---@return fun(row: table): string[]?, table
function M.finder(node)
   return function(row)
      local names, cleared = placeholders.columns_of(row)
      return names, node.converts and cleared or row
   end
end

--- Warn of what a partial event may have lost. Its placeholders are put back, as they end doubts.
---@param node table of the table
---@param key any
---@param row table?
---@param names string[]?
---@param last table
local function judge(node, key, row, names, last)
   if not losses.may_be_large(last) then return end
   local sent = row and records.copy(row)
   for _, name in ipairs(names or {}) do sent[name] = placeholders.DEFAULT end
   losses.judge(node, key, sent, last)
end

--- Makes the `fill` of a tidemill.History.
---@param node table of the table
---@return tidemill.Refill
function M.filler(node)
   return function(key, row, names, last, is_partial)
      if is_partial and last then judge(node, key, row, names, last) end
      if not (row and names) then return end
      for _, name in ipairs(names) do
         if last and last[name] ~= nil then
            row[name] = last[name]
         else
            doubts.say("joined placeholder at " .. node.line, UNKNOWN:format(node.line,
               node.converts and "the column is null" or "the placeholder stays"))
         end
      end
   end
end

--- Makes the function that gives the row of an event; nil for a delete.
---@param _ table the linker
---@param node table of the table
---@return table made
function M.make(_, node)
   local made = {}
   local watches_tables, last = not (node.is_one_table or node.has_source_key), nil

   local function see_table(name)
      last = name
      if doubts.differs("tables at " .. node.line, C.mill_hash(name, #name) % 2 ^ 31 + 1) then
         watches_tables = false
         doubts.say("joined tables at " .. node.line, TABLES:format(node.line, name))
      end
   end

   function made.row_of(event, is_direct)
      local row = event and event.after
      if not events.has_fields(row) then return nil end
      local name = watches_tables and events.table_of(event.source).name
      if name and name ~= last then see_table(name) end
      if not is_direct and placeholders.cleared(row) then
         doubts.say("placeholder in steps at " .. node.line, AFTER_STEPS:format(node.line))
      end
      return row
   end
   return made
end

return M
