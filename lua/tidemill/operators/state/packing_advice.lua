--- What a profile advises if packing takes a large share, by method (tools/profile/advice.lua).
local M = {}

local LARGE = 'see "Large states" in operators/state.md'

---@param script table of tools/profile/script_text.lua
---@param label string of the operator
---@return string
function M.map_with_state(script, label)
   local path, line = label:match(" at (.*):(%d+)$")
   local f = path and script:function_from(path, tonumber(line))
   local makes_first = f and script:find(path, f, ":exists%s*%(")
   local at = f and not makes_first and script:find(path, f, ":update%s*%(?%s*{")
   if at then
      return ("%s:%d gives update a new table, so each record packs the whole state. If that "
         .. "has 1 KiB or more, change the table that state:get() gives, and pass that one; %s")
         :format(path, at, LARGE)
   end
   return "keep less in the state and in the records that reach it. If states are large, " .. LARGE
end

return M
