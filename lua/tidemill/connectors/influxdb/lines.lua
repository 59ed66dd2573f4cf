--- Rows as lines of InfluxDB's line protocol. This runs in the workers: a row that has no line
--- raises an error, and becomes a dead letter.
local mill = require("tidemill.connectors.lua.shipped").mill

local M = {}

local NONE = {}
local MS_MAX = 9223372036853 -- nanoseconds have 64 bits

---@param format string
local function fail(format, ...) error(format:format(...), 0) end

---@param v any
---@return boolean
local function is_null(v) return type(v) == "nil" or rawequal(v, mill.null) end

--- Views of objects, 64-bit integers and decimals are all cdata.
---@param v any
---@return boolean
local function has_fields(v)
   return type(v) == "table" or type(v) == "cdata" and tostring(v):find("^{") ~= nil
end

--- VictoriaMetrics reads two backslashes as one. InfluxDB does not, so it cannot escape one.
---@param o table
---@param name string a measurement, a tag, its value, or a field
---@param special string? the characters to escape
---@return string
local function escape(o, name, special)
   if name:find('^[^%c ,=\\]+$') then return name end
   if name == "" or name:find("%c") then fail("%q is empty or has a control character", name) end
   if o.is_victoria then
      name = name:gsub("\\", "\\\\")
   elseif (name .. " "):find('\\[ ,="]') then
      fail('InfluxDB cannot read the backslash in %q: it is last, or before a blank or , = "', name)
   end
   return (name:gsub(special or "[ ,=]", "\\%0"))
end

---@param o table
---@param list string[]
---@param name string
---@param v any
local function add_tag(o, list, name, v)
   if is_null(v) or v == "" then return end -- to both servers, an empty tag is a missing one
   if has_fields(v) then fail("the tag %q must not be a list or an object", name) end
   local text = type(v) == "string" and v or mill.json.encode(v)
   list[#list + 1] = escape(o, name) .. "=" .. escape(o, text)
end

---@param o table
---@param value any
---@param key any
---@return string series the measurement with its tags
function M.series(o, value, key)
   local list, row = {}, has_fields(value) and value or NONE
   local name = o.measurement or row.measurement
   if type(name) ~= "string" or name:find("^#") then
      fail('the row has no measurement, or one that begins with #; set measurement = "NAME"')
   end
   if not o.measurement then
      for _, tag in ipairs(mill.fields(row.tags or NONE)) do
         add_tag(o, list, tag, row.tags[tag])
      end
   elseif key ~= nil then
      local parts = type(key) == "table" and not is_null(key) and key or { key }
      if #parts ~= #o.key then
         fail('the key has %d parts; name a tag for each, as in key = { "shop", "item" }', #parts)
      end
      for i, tag in ipairs(o.key) do add_tag(o, list, tag, parts[i]) end
   end
   for _, tag in ipairs(o.tags) do add_tag(o, list, tag, row[tag]) end
   table.sort(list)
   return escape(o, name, "[ ,]") .. (list[1] and "," or "") .. table.concat(list, ",")
end

--- The reverse of M.series, for InfluxDB.
---@param series string
---@return string measurement
---@return table<string, string> tags
function M.split_series(series)
   local coded = series:gsub("%%", "%%25"):gsub("\\([ ,=])", mill.url.encode)
   local tags = {}
   for tag, v in coded:gmatch(",([^=]+)=([^,]+)") do
      tags[mill.url.decode(tag)] = mill.url.decode(v)
   end
   return mill.url.decode(coded:match("^[^,]+")), tags
end

---@param ms number
---@param more integer? nanoseconds
---@return string
local function nanoseconds(ms, more)
   if math.abs(ms) > MS_MAX then fail("the time is not between the years 1678 and 2261") end
   return tostring(math.floor(ms) * 1000000LL + (more or 0))
end

---@param o table
---@param value any
---@param window table?
---@return string? nanoseconds nil if the row has no time of its own
function M.time(o, value, window)
   if window and not o.time then return nanoseconds(window.start_ms) end
   local given = (has_fields(value) and value or NONE)[o.time or "time"]
   if is_null(given) and not o.time then return nil end
   local text = type(given) == "string" and given or mill.json.encode(given)
   if not o.measurement and text:find("^%-?%d+$") then return text end
   local ms = mill.time(text) or fail("the field %q is not a time: %s", o.time or "time", text)
   -- mill.time drops what is below a millisecond. It may be all that tells two points apart.
   local digits = text:gsub("%.", "")
   if ms > 0 and mill.starts_with(digits, ("%d999"):format(ms - 1)) then ms = ms - 1 end -- rounded
   local finer = text:match(":%d%d[.,]%d%d%d(%d+)")
      or ms > 0 and digits:match(("^%d(%%d+)$"):format(ms)) or ""
   return nanoseconds(ms, tonumber((finer .. "000000"):sub(1, 6)))
end

--- A whole number is a float too, unless `types` or the point's own spelling says otherwise:
--- a field cannot change its type when an average happens to be whole.
---@param o table
---@param name string
---@param text string the number as JSON
---@return string
local function number_field(o, name, text)
   local kind, is_whole = o.types[name], text:find("^%-?%d+$")
   if o.is_victoria or kind == "float" or not (kind or is_whole) then return text end
   if not kind and o.measurement then
      if #text < 16 or type(mill.number(text)) == "number" then return text end
      fail('a float would round the field %q; name it in types, as "integer" or "float"', name)
   end
   local digits = text:gsub("%.0*$", ""):match("^%-?%d+$")
      or fail("the field %q is not a whole number: %s", name, text)
   local is_unsigned = kind == "unsigned" or not kind and mill.number(digits) > 0x7fffffffffffffffLL
   return digits .. (is_unsigned and "u" or "i")
end

---@param o table
---@param list string[]
---@param row any an object or a list; those in it give fields such as "latency_p99"
---@param prefix string
---@param skipped table<string, true>
local function add_fields(o, list, row, prefix, skipped)
   local is_list = type(row) == "table" and #row > 0
   for i, field in ipairs(is_list and row or mill.fields(row)) do
      local name, v, text = prefix .. (is_list and i or field), row[is_list and i or field], nil
      if skipped[name] or is_null(v) then
         text = false
      elseif has_fields(v) then
         add_fields(o, list, v, name .. "_", NONE)
      elseif type(v) == "string" then
         if o.is_victoria then list.has_texts = true end -- it would store a 0
         text = not o.is_victoria and '"' .. v:gsub('["\\]', "\\%0") .. '"'
      elseif type(v) == "boolean" then
         text = tostring(v)
      elseif o.measurement or is_list then
         text = number_field(o, name, mill.json.encode(v))
      else
         text = number_field(o, name, mill.json.encode(mill.pick(row, field)):match(":([^:]*)}$"))
      end
      if text and (o.is_victoria and name:find('"') or not o.is_victoria and name == "time") then
         fail("the server cannot store a field with the name %q; rename it", name)
      end
      if text then list[#list + 1] = escape(o, name) .. "=" .. text end
   end
end

---@param o table
---@param value any
---@param key any
---@param window table?
---@return string line
---@return boolean? has_texts which VictoriaMetrics does not get
function M.line(o, value, key, window)
   local series, fields = M.series(o, value, key), {}
   if o.measurement then
      add_fields(o, fields, has_fields(value) and value or { value = value }, "",
         key == nil and o.not_fields or o.not_fields_of_pairs)
   else
      add_fields(o, fields, value.fields or NONE, "", NONE)
   end
   if not fields[1] then fail("the row has no field that the server can store") end
   local time = M.time(o, value, window) or nanoseconds(mill.now())
   return series .. " " .. table.concat(fields, ",") .. " " .. time, fields.has_texts
end

--- Check the options of the group `points`, and prepare them for the functions above.
---@param o table
function M.check(o)
   if not o.measurement and (o.key or o.tags or o.time) then
      fail("key, tags and time need a measurement; without one, each record is a whole point")
   end
   o.types, o.key = o.types or {}, o.key or "key"
   local time = o.time or "time"
   o.not_fields, o.not_fields_of_pairs = { [time] = true }, { [time] = true }
   for _, option in ipairs { "key", "tags" } do
      o[option] = type(o[option]) == "table" and o[option] or { o[option] }
      for i, name in pairs(o[option]) do
         if type(i) ~= "number" or type(name) ~= "string" or o.not_fields_of_pairs[name] then
            fail("%s must be a name or a list of names, not those of the key or the time", option)
         end
         o.not_fields[name], o.not_fields_of_pairs[name] = option == "tags" or nil, true
      end
   end
   for name, kind in pairs(o.types) do
      if kind ~= "float" and kind ~= "integer" and kind ~= "unsigned" then
         fail('the type of %q must be "float", "integer" or "unsigned"', name)
      end
   end
   if o.measurement then M.series(o) end
end

return M
