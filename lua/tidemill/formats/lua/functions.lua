--- Adds mill.format to the table that scripts require.
local M = {}

---@param mill table
function M.add(mill)
   function mill.format(given)
      return (require("tidemill.formats.lua.format").new(given)) -- few scripts need it
   end
end

return M
