--- What `tidemill stats` prints of readings. It passes `printing`, which is tools/printing.lua.
local M = {}

local COUNTS = {
   { "gap longer than max_gap", "gaps longer than max_gap", name = "gaps", is_always_shown = true },
   { "reset", "resets", name = "resets", is_always_shown = true },
   { "roll-over", "roll-overs", name = "roll_overs", is_always_shown = true },
   { "glitch", "glitches", name = "glitches" },
   { "decrease left undecided", "decreases left undecided", name = "undecided" },
   { "forgotten", "forgotten", name = "forgotten" },
   { "doubtful jump", "doubtful jumps", name = "jumps" },
}

---@param printing table
---@param operators table[] of the method `stats`
function M.print_stats(printing, operators)
   for _, o in ipairs(operators) do
      local phrases, total = {}, 0
      for _, count in ipairs(o.readings and COUNTS or {}) do
         local n = o.readings[count.name] or 0
         total = total + n
         if n > 0 or count.is_always_shown then
            phrases[#phrases + 1] = printing.count(n) .. " " .. count[n == 1 and 1 or 2]
         end
      end
      if total > 0 then printing.line(o.operator .. ": " .. table.concat(phrases, ", ")) end
   end
end

return M
