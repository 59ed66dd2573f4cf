--- Checks of what the script's functions return. Loops call these when something is wrong; the
--- message becomes the reason of a dead letter.
local abi = require "tidemill.abi"
local characters = require "tidemill.values.characters"
local integers = require "tidemill.values.integers"
local numbers = require "tidemill.values.numbers"
local views = require "tidemill.values.views"

local C = abi.C
local type, error = type, error

local M = {}

--- Raise the error of a function that did not return exactly one value.
function M.bad_record(value, extra)
   error(extra ~= nil and value ~= nil and "returned two values; use map_to_pair"
      or "returned nothing; use filter to drop records", 0)
end

--- Raise the error of a function that did not return exactly a key and a value.
function M.bad_pair(key, _, extra)
   error(extra ~= nil and "returned more than a key and a value"
      or key == nil and "returned no key" or "returned a key without a value", 0)
end

--- Raise the error of a function that did not return exactly a key.
function M.bad_key(key)
   error(key == nil and "returned no key"
      or "returned more than a key; use map_to_pair to make the value, too", 0)
end

--- What kind of value it is, for messages: "a string", "nothing".
local function describe(v)
   local t = views.is_view(v) and "view" or type(v)
   return t == "nil" and "nothing" or (t:match("^[aeiou]") and "an " or "a ") .. t
end
M.describe = describe

local SHOWN_BYTES = 40

--- The value comes after a colon, so that all strings have one reason (flow/reasons.h).
local function no_number(v)
   if type(v) ~= "string" then error(("needs numbers, not %s"):format(describe(v)), 0) end
   local shown = characters.shorten(v, SHOWN_BYTES)
   error(('needs numbers, not a string: "%s"; use mill.number, or the option types of CSV')
      :format((shown:gsub("%c", " "))), 0)
end

--- Check a value that is not a Lua number: it must be a number of another kind.
function M.to_number(v)
   if not numbers.is_exact(v) then no_number(v) end
   if integers.is_one(v) then return (integers.plain(v)) end
   return v
end

--- The nearest Lua number, for an estimate. Refuses NaN, and with `is_finite` also infinity.
function M.to_measure(v, is_finite)
   if v ~= v then error("needs numbers, not NaN", 0) end
   if is_finite and type(v) == "number" then error("needs finite numbers, not infinity", 0) end
   return (numbers.near(M.to_number(v)))
end

local said = {}

--- Say once that an aggregate leaves out a record, because a function could not read a text.
---@param label string the operator's
---@param name string the aggregate's
---@param text string
function M.say_unread(label, name, text)
   local topic = label .. name
   if not said[topic] then
      said[topic] = true
      C.mill_number_unread(label, name, text, #text)
   end
end

return M
