--- Finds the line of the script that has called the API.
local M = {}

--- It is that of the first function whose chunk name begins with "@"; the library's own begin with
--- "=tidemill.".
---@return string line such as "job.lua:7"; "" if no script has called
function M.line()
   for level = 2, 40 do
      local info = debug.getinfo(level, "Sl")
      if not info then return "" end
      if info.what ~= "C" and info.source:sub(1, 1) == "@" and info.currentline > 0 then
         return ("%s:%d"):format(info.short_src, info.currentline)
      end
   end
   return ""
end

return M
