--- Shows a long result one screen at a time. The lines stay in the terminal's scrollback.
local columns = require "tidemill.tools.columns"
local engine = require "tidemill.engine"

local M = {}

local PROMPT_ROWS = 2 -- after a result: its time, and the next prompt
local STOPS = { q = true, Q = true, ["\3"] = true, ["\4"] = true, ["\27"] = true }
local ONE_LINE = { ["\r"] = true, ["\n"] = true, ["\27[B"] = true }

--- The last of the lines after `shown` that fit into some rows of the screen; at least one line.
---@param lines string[]
---@param shown integer
---@param rows integer
---@return integer
local function last_that_fits(lines, shown, rows)
   local width = engine.terminal_width()
   for i = shown + 1, #lines do
      rows = rows - math.max(1, math.ceil(columns.width_of(lines[i]) / width))
      if rows < 0 then return math.max(i - 1, shown + 1) end
   end
   return #lines
end

--- Ask how far to go on.
---@param lines string[]
---@param shown integer
---@return integer? last the line up to which to show; nil to stop
local function ask(lines, shown)
   local text = ("-- line %d of %d (Space: next page, Enter: next line, a: all, q: quit) --")
      :format(shown, #lines)
   while true do
      local key = engine.read_key(text:sub(1, engine.terminal_width() - 1))
      if not key or STOPS[key] then return nil end
      if key == "a" then return #lines end
      if ONE_LINE[key] then return shown + 1 end
      if key == " " or key == "\27[6~" then
         return last_that_fits(lines, shown, engine.terminal_height() - 1)
      end
   end
end

--- Write the lines of a result.
---@param lines string[]
---@param count integer of those that are paged. The rest are remarks, such as that records have
--- failed, and are written even if the reader stops before them
function M.show(lines, count)
   local shown, last = 0, last_that_fits(lines, 0, engine.terminal_height() - PROMPT_ROWS)
   while last do
      for i = shown + 1, last do io.stdout:write(lines[i], "\n") end
      shown = last
      last = shown < count and ask(lines, shown)
   end
   if shown < count then io.stdout:write(("(lines not shown: %d)\n"):format(count - shown)) end
   for i = math.max(shown, count) + 1, #lines do io.stdout:write(lines[i], "\n") end
end

return M
