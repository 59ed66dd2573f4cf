--- Compares a job's messages with the lines of a case. In a line, " ... " stands for any text.
local matching = require "tidemill.tools.matching"

local M = {}

---@param text string
---@param line string
---@return boolean
local function contains(text, line)
   local at = 1
   for part in (line .. " ... "):gmatch("(.-) %.%.%. ") do
      local _, last = text:find(part, at, true)
      if not last then return false end
      at = last + 1
   end
   return true
end

--- Check that each line is in one of the messages.
---@param lines string[]
---@param texts string[]
---@return string? err
function M.check_some(lines, texts)
   for _, line in ipairs(lines) do
      local is_found = false
      for _, text in ipairs(texts) do is_found = is_found or contains(text, line) end
      if not is_found then
         return ("no message contains\n  %s\nThe job said:\n  %s"):format(line,
            texts[1] and table.concat(texts, "\n  ") or "nothing")
      end
   end
end

--- Check that each warning has a line of its own, and that no line is left.
---@param lines string[]
---@param warnings string[]
---@return string? err
function M.check_all(lines, warnings)
   local warning_of, line_of = matching.match(#lines, #warnings, function(i, j)
      return lines[i] ~= "" and contains(warnings[j], lines[i])
   end)
   local out = {}
   for i, line in ipairs(lines) do
      if line ~= "" and not warning_of[i] then out[#out + 1] = "  - " .. line end
   end
   for i, warning in ipairs(warnings) do
      if not line_of[i] then out[#out + 1] = "  + " .. warning end
   end
   return out[1] and "warnings differ (- expected, + actual):\n" .. table.concat(out, "\n")
end

return M
