--- Checks and converts the values that min, max and top compare: numbers of any kind, strings and
--- lists. engine/pipeline/data/order.h has their order.
local abi = require "tidemill.abi"
local characters = require "tidemill.values.characters"
local doubts = require "tidemill.api.doubts"
local editions = require "tidemill.api.editions"
local marshal = require "tidemill.values.marshal"
local misorder = require "tidemill.api.misorder"
local numbers = require "tidemill.values.numbers"
local results = require "tidemill.api.results"
local values = require "tidemill.values.values"
local views = require "tidemill.values.views"

local ffi, C = abi.ffi, abi.C
local type, error, check_text = type, error, misorder.check_text

local M = {}

local KEY_MAX = 64 * 1024 -- LIMIT_KEY_BYTES_MAX
local SHOWN_BYTES = 40
local DASH = ("-"):byte()

--- ORDER_BY_KEY: what M.split returns for a string or a list.
M.BY_KEY = -math.huge

--- The encoded key of the string or list that was checked last.
M.key = abi.new_buffer(KEY_MAX)

local key, packed = M.key, abi.new_buffer(16 * KEY_MAX)
local cell = ffi.new("struct mill_cell") ---@type any

---@param v any
local function refuse(v)
   local what = type(v) == "number" and "NaN" or rawequal(v, values.null) and "null"
      or (type(v) == "table" or type(v) == "cdata") and "a record" or results.describe(v)
   error("needs a number, a string or a list, not " .. what, 0)
end

--- As text, "9" is larger than "10". The value comes after a colon: flow/reasons.h.
---@param text string
local function refuse_numeral(text)
   local shown = characters.shorten(text, SHOWN_BYTES)
   error(('needs numbers, not a string: "%s"; use mill.number, or the option types of CSV; to '
      .. "compare digits as text, put them in a list"):format(shown), 0)
end

---@param v table
local function refuse_table(v)
   if rawequal(v, values.null) or not values.list_length(v) then refuse(v) end
   error("needs a list of numbers, strings, booleans or such lists, of at most 64 KiB", 0)
end

local has_doubted = false

--- A script of the first edition may count on a dead letter for "n/a". A date is surely meant.
---@param text string? nil for a list
local function doubt(text)
   local is_date = text and text:byte(5) == DASH and text:byte(8) == DASH
   if is_date or editions.silences("compared_text") then return end
   has_doubted = true
   local shown = text and ('the text "%s"'):format(characters.shorten(text, SHOWN_BYTES))
   doubts.say("compared text", ("min, max or top has got %s. That is no longer a dead letter: it "
      .. "comes after all numbers, and is a result where they are missing. If you mean numbers, "
      .. 'filter out such records; if you mean %s, require "tidemill.v2"')
      :format(shown or "a list", text and "text" or "lists"))
end

--- Write a string or a list into M.key. Raises an error for other values.
---@param v any
---@param site (integer|table)? of the aggregate (misorder.lua); without one, no times are doubted
local function encode(v, site)
   if type(v) == "table" then
      if marshal.key(key, v) ~= 0 then refuse_table(v) end
      if not has_doubted then doubt(nil) end
      if site and type(v[1]) == "string" then check_text(v[1], site) end
      return
   end
   if type(v) ~= "string" then refuse(v) end
   if C.mill_order_is_numeral(v, #v) then refuse_numeral(v) end
   if not has_doubted then doubt(v) end
   if site then check_text(v, site) end
   C.mill_buffer_clear(key)
   C.mill_key_string(key, v, #v)
   if C.mill_buffer_failed(key) then error("needs a string of less than 64 KiB", 0) end
end

--- Check a value of min or max that is not a Lua number.
---@param v any
---@param site (integer|table)?
---@return any v
function M.to_ordered(v, site)
   if numbers.is_exact(v) then return (results.to_number(v)) end
   encode(v, site)
   return v
end

--- A checked value as a cell, which is valid until the next call.
---@param v any
---@return ffi.cdata*
function M.to_cell(v)
   if type(v) ~= "string" and type(v) ~= "table" then return (numbers.to_kept_cell(v)) end
   C.mill_buffer_clear(packed)
   values.pack(packed, v)
   if C.mill_buffer_failed(packed) then refuse_table(v) end
   cell.kind, cell.len = abi.PACKED, C.mill_buffer_size(packed)
   cell.ptr = C.mill_buffer_data(packed)
   return cell
end

--- Check a score of top, and convert it for C: two numbers that sort as it does (numbers.split). A
--- string or a list gives M.BY_KEY twice, and is in M.key.
---@param v any
---@param site integer?
---@return number near, number rest
function M.split(v, site)
   if type(v) == "number" and v == v then return v, 0 end
   if numbers.is_exact(v) then
      local near, rest = numbers.split(results.to_number(v))
      return near, rest
   end
   encode(v, site)
   return M.BY_KEY, M.BY_KEY
end

--- Check a score of top, and convert it for M.is_above. A string or a list gives its encoded key.
---@param v any
---@param site integer?
---@return number|ffi.cdata*|string
function M.to_score(v, site)
   if type(v) == "number" and v == v then return v end
   if numbers.is_exact(v) then return (results.to_number(v)) end
   encode(v, site)
   return (ffi.string(C.mill_buffer_data(key), C.mill_buffer_size(key)))
end

--- Refuse a row as its own score in top_keys(n).
---@param v any
---@param n integer
function M.refuse_row(v, n)
   if type(v) == "table" and not v[1] or views.is_view(v) then
      error(('needs a number to sort by, not a row; name its field: top_keys(%d, "n")')
         :format(n), 0)
   end
end

--- Whether a score comes before another one in top. A number comes before any other score.
---@param a number|ffi.cdata*|string
---@param b number|ffi.cdata*|string
---@return boolean
function M.is_above(a, b)
   if (type(a) == "string") ~= (type(b) == "string") then return type(b) == "string" end
   return a > b
end

--- Whether a score comes before another one among the smallest. Here too, a number comes first.
---@param a number|ffi.cdata*|string
---@param b number|ffi.cdata*|string
---@return boolean
function M.is_below(a, b)
   if (type(a) == "string") ~= (type(b) == "string") then return type(b) == "string" end
   return a < b
end

return M
