--- Keys that PostgreSQL holds equal, although their values differ in the job. This is the
--- tidemill.ColumnTypes (compile/key_types.lua) of a followed table.
---
--- A type is written as follow/column_types.h says: "citext[] AaBb". As in SQL, the rule depends on
--- all types that meet in a key: citext ignores case, but not when it is compared with text.
--- Keys of no known type, such as those of events, follow the others as a literal does.
---
--- A float and another number are compared as double precision. char(n) and varchar ignore blanks
--- at the end. A local time is in the server's TimeZone. inet and cidr are compared as addresses. A
--- uuid equals a text in any case, with or without dashes and braces. Domains, arrays and keys of
--- several columns follow these rules in each part.
local abi = require "tidemill.abi"
local marks = require "tidemill.values.marks"
local numbers = require "tidemill.values.numbers"
local records = require "tidemill.values.records"
local times = require "tidemill.api.times"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local type = type

local M = { difference = "postgres_keys" }

local CHARACTER = "[^\128-\191][\128-\191]*"

-- Texts

--- The server has said which letters it changes.
---@param letters string each capital, and then its small letter
---@return fun(text: string): string
local function lowering(letters)
   local small, has_own_ascii = {}, false
   for capital, letter in letters:gmatch(("(%s)(%s)"):format(CHARACTER, CHARACTER)) do
      small[capital] = letter
      has_own_ascii = has_own_ascii or #capital == 1 and letter ~= capital:lower()
   end
   return function(text)
      if not (has_own_ascii or text:find("[\128-\255]")) then return text:lower() end
      return (text:gsub(CHARACTER, small))
   end
end

---@param text string
---@return string
local function without_padding(text)
   local size = #text
   while text:byte(size) == 32 do size = size - 1 end
   return text:sub(1, size)
end

---@param has table<string, string> the details of the types that meet, by their names
---@return function?
local function of_texts(has)
   if has.caseless then return lowering(has.caseless) end
   if has.citext and not (has.text or has.varchar or has.bpchar or has.name) then
      return lowering(has.citext)
   end
   if has.bpchar and not (has.text or has.name or has.citext) then
      return without_padding
   end
end

local DASH = ("-"):byte()
local UUID_GROUPS = ("^(%s)(%s)(%s)(%s)(%s)$")
   :format(("%x"):rep(8), ("%x"):rep(4), ("%x"):rep(4), ("%x"):rep(4), ("%x"):rep(12))

--- A UUID as the server writes it. The server also reads capitals, braces, and fewer dashes.
---@param text string
---@return string
local function as_uuid(text)
   if #text == 36 and text:byte(9) == DASH and text:byte(24) == DASH then return text:lower() end
   if #text < 32 or #text > 41 then return text end
   local digits = (text:match("^{(.*)}$") or text):gsub("%-", "")
   local uuid, count = digits:gsub(UUID_GROUPS, "%1-%2-%3-%4-%5")
   return count == 1 and uuid:lower() or text
end

--- A key that meets a uuid is read as one, unless it can only be one.
---@param convert function? what the other types ask for
---@param own tidemill.KeyType
---@return function?
local function with_uuids(convert, own)
   if own.names.uuid and not own.is_open and not next(own.names, (next(own.names))) then
      return convert
   end
   return function(v)
      if convert then v = convert(v) end
      return type(v) == "string" and as_uuid(v) or v
   end
end

--- The first edition leaves the key of an event as it is. Most spell a uuid as the server does.
--- In the first batch, the types are not known yet; then only a key with dashes counts.
---@param has table<string, string>
---@param warn fun(text: string)
---@return function?
local function watching_uuids(has, warn)
   if next(has) and not has.uuid then return nil end
   local has_warned, sign = false, has.uuid and "" or "-"
   return function(v)
      if has_warned or type(v) ~= "string" or as_uuid(v) == v then return v end
      has_warned = v:find(sign, 1, true) ~= nil
      if has_warned then
         warn("a key spells a uuid otherwise than PostgreSQL does, so the first edition does not "
            .. 'find it in a uuid column. Write require "tidemill.v2", or convert the key, such as '
            .. "with mill.lower")
      end
      return v
   end
end

-- Times

---@param text string
---@return string
local function as_timestamp(text) return #text == 10 and text .. "T00:00:00" or text end

---@param zone string the server's
---@return (fun(text: string): string)? nil: the job does not know the zone
local function as_timestamptz(zone)
   local form = times.zone_form(zone)
   return form and function(text)
      local second, fraction = as_timestamp(text):match("^(%d%d%d%d%-[%d-]+T[%d:]+)([.%d]*)$")
      if not second then return text end
      local ms = C.mill_text_time(second, #second, form)
      return times.format(ms, "%Y-%m-%dT%H:%M:%S") .. fraction .. "+00:00"
   end
end

local DAYS = { yea = 360, mon = 30, day = 1 } -- by the first letters of the units
local DAY_US = 86400e6

--- For a comparison, the server gives each month 30 days.
---@param text string an interval in the style `postgres`
---@return integer days
---@return integer microseconds less than a day, with either sign
local function read_interval(text)
   local days = 0
   for count, unit in text:gmatch("([-+]?%d+) (%l%l%l)") do days = days + count * DAYS[unit] end
   local sign, hours, minutes, seconds = text:match("(%-?)(%d+):(%d+):([%d.]+)$")
   if not sign then return days, 0 end
   local factor = sign == "-" and -1 or 1
   local us = math.floor((hours % 24 * 3600 + minutes * 60 + seconds) * 1e6 + 0.5)
   return days + factor * math.floor(hours / 24), factor * us
end

---@param us integer
---@return string
local function write_time(us)
   local seconds = math.floor(math.abs(us) / 1e6)
   local fraction = (".%06d"):format(math.abs(us) % 1e6):gsub("%.?0*$", "")
   return ("%s%02d:%02d:%02d%s")
      :format(us < 0 and "-" or "", seconds / 3600, seconds / 60 % 60, seconds % 60, fraction)
end

--- An interval as days, and a time with the same sign.
---@param text string
---@return string
local function in_days(text)
   if text:find("infinity", 1, true) then return text end
   local days, us = read_interval(text)
   if days * us < 0 then
      local step = us > 0 and 1 or -1
      days, us = days + step, us - step * DAY_US
   end
   if days == 0 then return write_time(us) end
   return ("%d day%s%s"):format(days, days == 1 and "" or "s",
      us == 0 and "" or " " .. write_time(us))
end

---@param has table<string, string>
---@return function?
local function of_times(has)
   if has.timestamptz and (has.date or has.timestamp) then
      return as_timestamptz(has.timestamptz)
   end
   return has.date and has.timestamp and as_timestamp or has.interval and in_days
end

-- Addresses

---@param text string
---@return string
local function without_full_mask(text)
   return (text:gsub(text:find(":", 1, true) and "/128$" or "/32$", ""))
end

-- Numbers

local single = ffi.new("float[1]")

---@param v any
---@return any
local function as_double(v) return numbers.is_exact(v) and numbers.near(v) or v end

--- The text of a `real` is the shortest that gives it, not its value.
---@param v any
---@return any
local function widened(v)
   v = as_double(v)
   if type(v) ~= "number" then return v end
   single[0] = v
   return single[0]
end

---@param has table<string, string>
---@param own table<string, string> the types of this input
---@return function?
local function of_numbers(has, own)
   local has_exact = has.int2 or has.int4 or has.int8 or has.numeric
   if not (has.float4 or has.float8) or not (has_exact or has.float4 and has.float8) then return end
   return own.float4 and not next(own, next(own)) and widened or as_double
end

-- Whole keys

--- A row has an array as a view, which cannot be a key.
---@param convert function?
---@return function
local function for_elements(convert)
   local function of_array(v)
      if views.is_view(v) then v = records.copy(v) end
      if type(v) ~= "table" then return convert and convert(v) or v end
      if rawequal(v, marks.null) then return v end
      local list = {}
      for i, element in ipairs(v) do list[i] = of_array(element) end
      return list
   end
   return of_array
end

---@param convert (fun(text: string): string)?
---@return function?
local function for_strings(convert)
   return convert and function(v)
      if type(v) ~= "string" then return v end
      return convert(v)
   end
end

---@param names table<string, true>
---@return table<string, string> details by the names of the types, or of their elements
---@return boolean has_array
local function read_types(names)
   local has, has_array = {}, false
   for text in pairs(names) do
      local name, brackets, detail = text:match("^([^%[ ]*)(%S*) ?(.*)$")
      has[name], has_array = detail, has_array or brackets ~= ""
   end
   return has, has_array
end

---@param has table<string, string>
---@return string[] names in order
local function names_of(has)
   local names = {}
   for name in pairs(has) do names[#names + 1] = name end
   table.sort(names)
   return names
end

---@param has table<string, string>
---@param own table<string, string>
---@return function?
local function choose(has, own)
   return of_numbers(has, own) or for_strings(of_times(has) or of_texts(has)
      or has.inet and has.cidr and without_full_mask or nil)
end

--- What no conversion makes right.
---@param has table<string, string>
---@return string?
local function find_doubt(has)
   local names = names_of(has)
   if has.collated or has.caseless then
      return ("its key is a column with a nondeterministic collation. The job %s, so other texts "
         .. "that PostgreSQL holds equal are different keys. Add a column with one spelling of "
         .. "each, and use that"):format(has.caseless and "ignores only case" or "compares bytes")
   end
   if has.timestamptz and (has.date or has.timestamp) and not times.zone_form(has.timestamptz) then
      return ("a timestamptz key meets a local time, but the job does not know the server's zone "
         .. "%q. Convert both keys with mill.time"):format(has.timestamptz)
   end
   if names[2] and (has.timetz or has.macaddr8) then
      return ("its keys have the type %s, whose equal values may be different keys in the job. "
         .. "Convert them in the script"):format(table.concat(names, " and "))
   end
end

---@param has table<string, string>
---@param converts boolean
---@return string?
local function doubt_first_edition(has, converts)
   local names = names_of(has)
   local is_mixed = names[2] and (has.numeric or has.uuid)
   if not (converts or is_mixed) then return nil end
   return ("its keys have the type%s %s, and some that PostgreSQL holds equal are different keys "
      .. 'in the first edition. Write require "tidemill.v2", or convert the keys in the script, '
      .. "such as with mill.lower or mill.decimal")
      :format(names[2] and "s" or "", table.concat(names, " and "))
end

---@param all tidemill.KeyType of all inputs of a stage
---@param own tidemill.KeyType of one input
---@param is_v2 boolean
---@param warn fun(text: string) for a doubt that only a value raises
---@return function? convert
---@return string? doubt
function M.converter(all, own, is_v2, warn)
   local has, has_array = read_types(all.names)
   local convert = choose(has, (read_types(own.names)))
   if not is_v2 then
      return own.is_open and watching_uuids(has, warn) or nil,
         doubt_first_edition(has, convert ~= nil) or find_doubt(has)
   end
   if has.uuid then convert = with_uuids(convert, own) end
   return has_array and for_elements(convert) or convert, find_doubt(has)
end

---@param name string
---@return boolean
function M.is_decimal(name) return name == "numeric" or name == "money" end

---@param name string
---@return boolean
---@return boolean is_array
function M.ignores_case(name)
   local has, is_array = read_types { [name] = true }
   return (has.citext or has.caseless) ~= nil, is_array
end

---@param name string
---@return boolean
function M.has_spellings(name)
   local has = read_types { [name] = true }
   return (has.interval or has.collated or has.macaddr8) ~= nil
end

---@param name string
---@return number?
function M.rounded_beyond(name) return name:find("^float4") and 2 ^ 24 or nil end

return M
