--- Compares a job's messages with the lines of a case. In a line, " ... " stands for any text.
local matching = require "tidemill.tools.matching"
local step_names = require "tidemill.api.step_names"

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

--- A line may also call an operator what 0.4.0 called it.
---@param text string
---@param line string
---@param plan table?
---@return boolean
local function fits(text, line, plan)
   for _, operator in ipairs(plan and plan.operators or {}) do
      local node = operator.node
      local old = step_names.released_label(node)
      local first, last = text:find(operator.label, 1, true)
      for _, label in ipairs(old and first and { old, node.kind .. " at " .. node.line } or {}) do
         local released = text:sub(1, first - 1) .. label .. text:sub(last + 1)
         if contains(released, line) then return true end
      end
   end
   return contains(text, line)
end

--- Check that each line is in one of the messages.
---@param lines string[]
---@param texts string[]
---@param plan table?
---@return string? err
function M.check_some(lines, texts, plan)
   for _, line in ipairs(lines) do
      local is_found = false
      for _, text in ipairs(texts) do is_found = is_found or fits(text, line, plan) end
      if not is_found then
         return ("no message contains\n  %s\nThe job said:\n  %s"):format(line,
            texts[1] and table.concat(texts, "\n  ") or "nothing")
      end
   end
end

--- Check that each warning has a line of its own, and that no line is left.
---@param lines string[]
---@param warnings string[]
---@param plan table?
---@return string? err
function M.check_all(lines, warnings, plan)
   local warning_of, line_of = matching.match(#lines, #warnings, function(i, j)
      return lines[i] ~= "" and fits(warnings[j], lines[i], plan)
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
