--- Draws bars and lines with characters. plot.lua decides what is drawn.
local columns = require "tidemill.tools.columns"

local M = {}

local EIGHTHS = { [0] = "", "▏", "▎", "▍", "▌", "▋", "▊", "▉" }

-- A character of Braille has 2 by 4 dots. These are their bits, by column and by row from the top.
local DOTS = { [0] = { [0] = 0x01, 0x02, 0x04, 0x40 }, { [0] = 0x08, 0x10, 0x20, 0x80 } }

--- A number for a label: whole numbers in full, others with six digits or two decimals.
---@param n number
---@return string
function M.number(n)
   if math.abs(n) >= 1e15 then return ("%.6g"):format(n) end
   return (n % 1 == 0 and "%d" or math.abs(n) >= 1e4 and "%.2f" or "%.6g"):format(n)
end

--- The labels of the ends of an axis. Numbers that are close get more digits.
---@param low number
---@param high number
---@return string low
---@return string high
function M.ends(low, high)
   if low == high or M.number(low) ~= M.number(high) then return M.number(low), M.number(high) end
   return ("%.15g"):format(low), ("%.15g"):format(high)
end

--- Where a number is in a range, from 0 to 1. Halves, so that no difference overflows.
---@param n number
---@param low number
---@param high number
---@return number
local function share(n, low, high)
   return high / 2 > low / 2 and (n / 2 - low / 2) / (high / 2 - low / 2) or 0
end

--- A bar begins at zero. One that is not zero is always visible.
---@param length number in characters; negative to the left
---@param zero integer characters to the left of zero
---@return string
local function bar(length, zero)
   if length < 0 then
      local count = math.max(1, math.floor(0.5 - length))
      return (" "):rep(zero - count) .. ("█"):rep(count)
   end
   local eighths = length > 0 and math.max(1, math.floor(length * 8 + 0.5)) or 0
   return (" "):rep(zero) .. ("█"):rep(math.floor(eighths / 8)) .. EIGHTHS[eighths % 8]
end

--- Add a line for each bar: its label, its number and the bar.
---@param lines string[]
---@param bars { label: string, y: number }[]
---@param width integer
function M.add_bars(lines, bars, width)
   local low, high, label_width, number_width = 0, 0, 1, 1
   for _, one in ipairs(bars) do
      low, high = math.min(low, one.y), math.max(high, one.y)
      label_width = math.max(label_width, columns.width_of(one.label))
      number_width = math.max(number_width, #M.number(one.y))
   end
   label_width = math.min(label_width, math.floor(width * 0.4))
   local room = math.max(1, width - label_width - number_width - 5)
   local zero = share(0, low, high) * room
   for _, one in ipairs(bars) do
      local label, number = columns.fit(one.label, label_width), M.number(one.y)
      lines[#lines + 1] = (" %s %s %s"):format(columns.pad(label, label_width),
         columns.pad(number, number_width, true),
         bar(share(one.y, low, high) * room - zero, math.ceil(zero))):gsub(" +$", "")
   end
end

--- Set the dots of a straight line. Row 0 is at the top.
---@param cells table<integer, integer> the bits of each character, by row * width + column
---@param width integer
---@param from integer[] x and y, in dots
---@param to integer[]
local function draw_line(cells, width, from, to)
   local steps = math.max(1, math.abs(to[1] - from[1]), math.abs(to[2] - from[2]))
   for i = 0, steps do
      local x = math.floor(from[1] + (to[1] - from[1]) * i / steps + 0.5)
      local y = math.floor(from[2] + (to[2] - from[2]) * i / steps + 0.5)
      local at = math.floor(y / 4) * width + math.floor(x / 2)
      cells[at] = bit.bor(cells[at] or 0, DOTS[x % 2][y % 4])
   end
end

---@param bits integer?
---@return string
local function braille(bits)
   return bits and string.char(0xE2, 0xA0 + math.floor(bits / 64), 0x80 + bits % 64) or " "
end

---@class tidemill.Frame
---@field left number the least x
---@field right number
---@field low number the least y
---@field high number
---@field margin integer characters for the labels of y
---@field columns integer
---@field rows integer

--- Add a line through all points, so that no peak is lost. It has a gap after a point whose
--- `reach` ends before the next point.
---@param lines string[]
---@param points { x: number, y: number, reach: number? }[] sorted by x
---@param frame tidemill.Frame
function M.add_line(lines, points, frame)
   local cells, before, reach = {}, nil, -math.huge
   for _, p in ipairs(points) do
      local dot = {
         math.floor(share(p.x, frame.left, frame.right) * (frame.columns * 2 - 1) + 0.5),
         math.floor((1 - share(p.y, frame.low, frame.high)) * (frame.rows * 4 - 1) + 0.5),
      }
      draw_line(cells, frame.columns, p.x <= reach and before or dot, dot)
      before, reach = dot, p.reach or math.huge
   end
   local low, high = M.ends(frame.low, frame.high)
   local labels = { [0] = frame.high > frame.low and high or nil, [frame.rows - 1] = low }
   for row = 0, frame.rows - 1 do
      local label = labels[row] or ""
      local parts = { columns.pad(label, frame.margin, true), labels[row] and " ┤" or " │" }
      for column = 0, frame.columns - 1 do
         parts[#parts + 1] = braille(cells[row * frame.columns + column])
      end
      lines[#lines + 1] = table.concat(parts):gsub(" +$", "")
   end
end

--- Add the axis of x, with a label at each end.
---@param lines string[]
---@param frame tidemill.Frame
---@param first string
---@param last string
function M.add_axis(lines, frame, first, last)
   local indent, gap = (" "):rep(frame.margin + 1), frame.columns + 1 - #first - #last
   lines[#lines + 1] = indent .. "└" .. ("─"):rep(frame.columns)
   lines[#lines + 1] = gap > 0 and indent .. first .. (" "):rep(gap) .. last
      or first .. " to " .. last
end

return M
