--- Cursor values that can be compared: numbers, and times in ISO 8601. They stay texts, because a
--- Lua number would round a long id or a fine time.
local digest = require "tidemill.connectors.lua.digest"
local json_text = require "tidemill.connectors.lua.json_text"
local mill = require("tidemill.connectors.lua.shipped").mill

local M = {}

local OFFSET = 1e15 -- makes negative numbers, and seconds before 1970, positive
local DAY_S = 86400
local ZONE_MS_MAX = 14 * 3600000
local TIME_NAME_PARTS = { "time", "date", "stamp", "epoch", "clock", "start", "_seen_", "_since_",
   "_when_", "_at_", "_on_", "_d?ts?_", "_[mun]s_", "ed_$", "expir", "_sent_", "^_last_" }
local CLOCK = "^(%d%d%d%d%-%d%d%-%d%d)([T ])(%d%d:%d%d:%d%d)%.?(%d*)(.*)$"

---@param whole string digits
---@param fraction string digits
---@return string
local function rank_of(whole, fraction)
   whole = whole:match("^0*(.*)$")
   return ("%03d%s.%s"):format(#whole, whole, (fraction:gsub("0+$", "")))
end

---@param value string
---@return number? ms if it is a time, and no number
local function written_time(value)
   return not tonumber(value) and value:find("%d%d%d%d") and mill.time(value) or nil
end

--- A text that sorts as the value does.
---@param value string
---@return string? rank nil if the value is opaque
function M.rank(value)
   local whole, fraction = value:match("^(%d+)%.?(%d*)$")
   if whole then return "n" .. rank_of(whole, fraction) end
   if value:find("^%-%d+%.?%d*$") then return ("m%022.3f"):format(OFFSET + tonumber(value)) end
   local ms = written_time(value)
   if not ms then return nil end
   return "t" .. rank_of(("%.0f"):format(OFFSET + math.floor(ms / 1000)),
      value:match(":%d%d[.,](%d+)") or "")
end

--- The time that a value stands for.
---@param value string
---@return number? ms
---@return number? error_ms by how much an unknown zone may make it later
function M.time(value)
   local n = value:find("^%d+%.?%d*$") and tonumber(value)
   if n then
      for _, per_ms in ipairs { 1e-3, 1, 1e3, 1e6 } do
         if n / per_ms >= 1e12 and n / per_ms < 5e12 then return n / per_ms, 0 end
      end
      return nil
   end
   local has_zone = value:find("Z$") or value:find(":%d%d[.%d]*%s*[+-]%d")
   return written_time(value), has_zone and 0 or ZONE_MS_MAX
end

--- Add 1 or -1 to the last digit.
---@param digits string may have a point
---@param by 1|-1
---@return string digits as many
---@return boolean has_carry
local function add(digits, by)
   local from, to = by > 0 and "9" or "0", by > 0 and "0" or "9"
   local head, digit, tail = digits:match(("^(.-)([^%s.]?)([%s.]*)$"):format(from, from))
   return head .. (digit ~= "" and tonumber(digit) + by or "") .. tail:gsub(from, to), digit == ""
end

---@param date string
---@param clock string
---@param by integer seconds
---@return string date
---@return string clock
local function add_seconds(date, clock, by)
   local seconds = assert(mill.time(date .. "T" .. clock .. "Z")) / 1000 + by
   return tostring(os.date("!%Y-%m-%d", seconds)), tostring(os.date("!%H:%M:%S", seconds))
end

---@param value string
---@param by 1|-1
---@return string?
local function step_number(value, by)
   local digits, has_carry = add(value, by)
   if has_carry then return by > 0 and "1" .. digits or nil end
   return value:find("^0") and digits or (digits:gsub("^0(%d)", "%1"))
end

--- The next or the previous value that can be written in the same way.
---@param value string
---@param by 1|-1
---@return string?
function M.step(value, by)
   if value:find("^%d+%.?%d*$") then
      return step_number(value, by)
   end
   if not written_time(value) then return nil end
   if value:find("^%d%d%d%d%-%d%d%-%d%d$") then
      return (add_seconds(value, "00:00:00", by * DAY_S))
   end
   local date, gap, clock, fraction, zone = value:match(CLOCK)
   if not date then return nil end
   local digits, has_carry = add(fraction, by)
   if has_carry then date, clock = add_seconds(date, clock, by) end
   return date .. gap .. clock .. (digits ~= "" and "." or "") .. digits .. zone
end

--- Whether a field's name says that it identifies a record.
---@param name string
---@return boolean
function M.is_id(name) return name:lower():find("^_?id$") ~= nil or name:find("%.id$") ~= nil end

--- Whether a field's name says that it tells when the record was last changed.
---@param name string
---@return boolean
function M.is_of_change(name)
   name = name:lower():gsub("exchang", "")
   return (name:find("updat") or name:find("modif") or name:find("chang")) ~= nil
end

--- Whether a field's name suggests a time, such as `ts`, `firedAt` or `published`.
---@param name string
---@return boolean
function M.is_of_time(name)
   local words = "_" .. name:gsub("(%l)(%u)", "%1_%2"):lower():gsub("%W", "_") .. "_"
   if words:find("_used_$") and not words:find("^_last_") then return false end
   for _, part in ipairs(TIME_NAME_PARTS) do
      if words:find(part) then return true end
   end
   return M.is_of_change(name) or digest.is_of_creation(name)
end

--- How often a list of ranks goes up, and down.
---@param ranks string[]
---@return integer rises
---@return integer falls
function M.count_steps(ranks)
   local rises, falls = 0, 0
   for i = 2, #ranks do
      if ranks[i] > ranks[i - 1] then rises = rises + 1 end
      if ranks[i] < ranks[i - 1] then falls = falls + 1 end
   end
   return rises, falls
end

--- The fields of a record. As in JSON:API, they may be in its member `attributes`.
---@param text string
---@return table<string, string> texts by the names
local function fields_of(text)
   local fields = json_text.members(text)
   for name, json in pairs(json_text.members(fields.attributes or "")) do
      fields[name] = fields[name] or json
   end
   return fields
end

---@param texts string[]
---@param key string|false|nil as for M.guess_order
---@return table<string, string[]> ranks of the ids and times in the records, by field
local function rank_columns(texts, key)
   local columns = {}
   for _, text in ipairs(texts) do
      for name, json in pairs(fields_of(text)) do
         local value = json_text.plain(json)
         local is_id = key ~= false and (name == key or M.is_id(name))
         if value and (is_id or M.time(value)) then
            columns[name] = columns[name] or {}
            table.insert(columns[name], M.rank(value))
         end
      end
   end
   return columns
end

--- The order of a page, by the ids and times in its records that go only one way.
---@param texts string[]
---@param key string|false|nil a field that counts as an id; false if none does
---@return "rising"|"falling"|nil order nil if they disagree, or if it may be chance
function M.guess_order(texts, key)
   local columns, orders = rank_columns(texts, key), {}
   for name, ranks in pairs(columns) do
      local rises, falls = M.count_steps(ranks)
      local needed = (M.is_id(name) or digest.is_of_creation(name)) and 1 or 3
      if #ranks == #texts and rises * falls == 0 and rises + falls >= needed then
         orders[rises > 0 and "rising" or "falling"] = true
      end
   end
   return orders.rising ~= orders.falling and next(orders) or nil
end

return M
