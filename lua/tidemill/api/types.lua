--- `type` for scripts. A whole is a number. A view stays "cdata", by which scripts tell it from a
--- list; a test for "table" alone gets a warning.
local arithmetic = require "tidemill.values.arithmetic"
local doubts = require "tidemill.api.doubts"
local has_constant = require("tidemill.analysis.bytecode").has_constant
local integers = require "tidemill.values.integers"
local is_view = require("tidemill.values.views").is_view
local longs = require "tidemill.values.longs"

local type, is_integer, is_whole = type, integers.is_one, longs.is_whole

local M = {}

local WARNINGS = {
   number = '%s: type(%s) is "cdata", not "number", because the integer is beyond 2^53; test for '
      .. 'both, or require "tidemill.v2", where it is a "number"',
   table = '%s: the type of %s is "cdata"; only lists and copies are a "table". Test for '
      .. '"cdata" too in this function, or test a mill.copy',
}

local LOOKS = 1009 -- a prime, so that a loop's calls take turns
local calls = { number = 0, table = 0 }

--- Looking for a caller is slow, so after the first calls only a sample does it.
---@param kind "number"|"table"
---@return boolean
local function is_due(kind)
   local count = calls[kind] + 1
   calls[kind] = count
   return count < LOOKS or count % LOOKS == 0
end

--- Warn if the caller of `type` seems to test for a kind, and not for "cdata".
---@param kind "number"|"table"
---@param shown any
local function check_test(kind, shown)
   local caller = debug.getinfo(3, "Slf")
   if not caller or caller.source:sub(1, 1) ~= "@" then return end
   if not has_constant(caller.func, kind) or has_constant(caller.func, "cdata") then return end
   local place = ("%s:%d"):format(caller.short_src, caller.currentline)
   doubts.say(kind .. " " .. place, WARNINGS[kind]:format(place, tostring(shown)))
end

--- For the values of Lua a trace knows the answer, so it costs nothing there.
---@param v any
---@return string
function M.of(v)
   local kind = type(v)
   if kind ~= "cdata" then return kind end
   if is_view(v) then
      if is_due("table") then check_test("table", "a record or a nested object") end
   elseif is_integer(v) or longs.is_one(v) then
      if integers.are_all_whole or is_whole(v) then return "number" end
      if (v > 2 ^ 53 or v < -2 ^ 53) and is_due("number") then check_test("number", v) end
   end
   return kind
end
arithmetic.BUILT_IN[M.of] = type

return M
