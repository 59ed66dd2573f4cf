--- Durations and sizes as users write them: "200ms", "5s", "10m", "1h", "7d"; "64KiB", "1GiB".
local M = {}

local MS = { ms = 1, s = 1000, m = 60 * 1000, h = 3600 * 1000, d = 24 * 3600 * 1000 }
local BYTES = { B = 1, KiB = 2 ^ 10, MiB = 2 ^ 20, GiB = 2 ^ 30, TiB = 2 ^ 40 }

-- Above this, a double cannot hold all whole numbers.
local EXACT_MAX = 2 ^ 53

--- The longest window, in ms: the ends of windows have 48 bits.
M.WINDOW_MAX = 36500 * MS.d

--- The ms of a calendar's periods, with the longest month.
M.PERIODS = { day = MS.d, week = 7 * MS.d, month = 31 * MS.d }

--- How to write a duration, for messages that have an example of their own.
M.DURATION_FORM = "write a whole number and ms, s, m, h or d, without a space"

local function parse(text, pattern, factors, example)
   local count, unit = tostring(text):match(pattern)
   local factor = factors[unit]
   local value = count and factor and tonumber(count) * factor
   if not value or value > EXACT_MAX then
      return nil, ("write for example %s"):format(example)
   end
   return value
end

--- Parse a duration.
---@param text string a whole number and a unit, e.g. "5s"
---@return integer? ms milliseconds, >= 0; nil when the text is not a duration
---@return string? err what would be right
function M.duration(text)
   return parse(text, "^(%d+)(%a+)$", MS, '"5s" (ms, s, m, h, d)')
end

--- Parse a size.
---@param text string a whole number and a unit, e.g. "64MiB"
---@return integer? bytes >= 0; nil when the text is not a size
---@return string? err what would be right
function M.size(text)
   return parse(text, "^(%d+)(%a+)$", BYTES, '"64MiB" (B, KiB, MiB, GiB, TiB)')
end

--- The shortest way to write a number of milliseconds.
function M.format_duration(ms)
   for _, unit in ipairs { "d", "h", "m", "s" } do
      if ms >= MS[unit] and ms % MS[unit] == 0 then return ("%d%s"):format(ms / MS[unit], unit) end
   end
   return ("%dms"):format(ms)
end

--- The shortest way to write a number of bytes.
function M.format_size(bytes)
   for _, unit in ipairs { "TiB", "GiB", "MiB", "KiB" } do
      if bytes >= BYTES[unit] and bytes % BYTES[unit] == 0 then
         return ("%d%s"):format(bytes / BYTES[unit], unit)
      end
   end
   return ("%dB"):format(bytes)
end

--- The longest duration that divides two others.
function M.common_divisor(a, b)
   while b ~= 0 do a, b = b, a % b end
   return a
end

--- A time in ms since 1970 as ISO 8601, in UTC, with a fraction only if it has one.
---@param ms number
---@return string
function M.format_time(ms)
   local fraction = ms % 1000 > 0 and (".%03d"):format(ms % 1000) or ""
   return os.date("!%Y-%m-%dT%H:%M:%S", math.floor(ms / 1000)) .. fraction .. "Z"
end

return M
