--- What `tidemill stats` prints of readings. It passes `printing`, which is tools/printing.lua.
local M = {}

---@param printing table
---@param operators table[] of the method `stats`
function M.print_stats(printing, operators)
   local function some(n, name)
      return printing.count(n) .. " " .. name .. (n == 1 and "" or "s")
   end
   for _, o in ipairs(operators) do
      local r = o.readings
      if r and r.gaps + r.resets + r.roll_overs > 0 then
         printing.line(("%s: %s longer than max_gap, %s, %s"):format(o.operator,
            some(r.gaps, "gap"), some(r.resets, "reset"), some(r.roll_overs, "roll-over")))
      end
   end
end

return M
