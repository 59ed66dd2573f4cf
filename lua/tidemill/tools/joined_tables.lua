--- join_latest reads the input of a table, so an edit of the table's state does not reach it
--- (operators/state/table_versions.lua). This finds what to tell the person who has made one.
local M = {}

local TABLES = { latest = true, debezium = true, postgres_table = true }
local TEXT = "if join_latest reads the table %q, it does not see this edit, since it reads the "
   .. "table's input. To change a row for the join too, send the row or its delete to that input"

--- Add a line to the remarks of an edit's answer, if it has changed a table that may be joined. An
--- import that brings the join's states too needs none.
---@param answer { summary: string, remarks: string, states: string? } no `states` before 0.5.0
function M.remark(answer)
   local edited, has_join
   for kind, name in (answer.states or ""):gmatch("(%S+) ([^\n]+)") do
      local is_edited = answer.summary:find(('state "%s":'):format(name), 1, true)
      if kind == "map_with_state" and name:find("%.versions[#%d]*$") then
         if is_edited then return end
         has_join = true
      elseif is_edited and TABLES[kind] then
         edited = name
      end
   end
   if edited and has_join then answer.remarks = answer.remarks .. TEXT:format(edited) .. "\n" end
end

return M
