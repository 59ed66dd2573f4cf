--- Aligns texts in columns, by the width that they have on a terminal.
local C = require("tidemill.abi").C

local M = {}

--- How many columns of the terminal a text takes. Letters of East Asia and emojis take two.
---@param text string
---@return integer
function M.width_of(text) return C.mill_utf8_width(text, #text) end

--- The text, cut to a width.
---@param text string
---@param width number
---@return string
function M.fit(text, width)
   if M.width_of(text) <= width then return text end
   local kept, used = {}, 0
   for character in text:gmatch("[%z\1-\127\192-\255][\128-\191]*") do
      used = used + M.width_of(character)
      if used > width - 2 then break end
      kept[#kept + 1] = character
   end
   return table.concat(kept) .. (".."):sub(1, width)
end

--- The text with blanks, up to a width.
---@param text string
---@param width number
---@param is_right boolean? the blanks come first
---@return string
function M.pad(text, width, is_right)
   local blanks = (" "):rep(width - M.width_of(text))
   return is_right and blanks .. text or text .. blanks
end

--- The width of each column: that of its widest text, but at most width_max.
---@param rows string[][]
---@param width_max number?
---@return integer[]
function M.widths(rows, width_max)
   local widths = {}
   for _, row in ipairs(rows) do
      for i, text in ipairs(row) do
         widths[i] = math.max(widths[i] or 0, math.min(M.width_of(text), width_max or math.huge))
      end
   end
   return widths
end

return M
