--- A small number is a time in milliseconds since 1970, but it is often a date such as 202405, or
--- counts something else. So event_time warns once of such a time, unless an option says how to
--- read it.
local doubts = require "tidemill.api.doubts"
local step_names = require "tidemill.api.step_names"
local times = require "tidemill.api.times"

local M = {}

-- From here up to 1980, the reader of times gives a warning (data/time/time_context.h).
local NUMBER_MIN = 1e11

--- Times below this are checked; 0 if the script says how they are written.
---@param node table of event_time
---@return number
function M.limit(node)
   return node.form.unit == 0 and not node.options.time_format and NUMBER_MIN or 0
end

---@param digits string
---@return string
local function advice_for(digits)
   if times.is_serial(tonumber(digits)) then return 'unit = "serial"' end
   if not digits:find("^%d%d%d%d%d%d$") then return "time_format" end
   local year, month = tonumber(digits:sub(1, 4)), tonumber(digits:sub(5))
   local is_month = year >= 1970 and year < 2100 and month >= 1 and month <= 12
   return ('time_format = "%s"'):format(is_month and "%Y%m" or "%y%m%d")
end

--- Look at the first early time of an operator.
---@param ms number
---@param value any what the function has returned; with `field`, the record
---@param place string the operator
---@param field string?
local function check(ms, value, place, field)
   if field then value = value[field] end
   -- A date, in words or as 19700102, is clear. The reader of times warns of 081109.
   if type(value) == "number" and value ~= ms
      or type(value) == "string" and (tonumber(value) ~= ms or value:find("^0%d%d%d%d%d")) then
      return
   end
   local digits = ("%.15g"):format(ms)
   doubts.say("early time " .. place, ("%s: the time %s is read as milliseconds, which gives the "
      .. 'year %s; choose with %s for a date, or with unit = "s" or "ms"')
      :format(place, digits, os.date("!%Y", math.floor(ms / 1000)), advice_for(digits)))
end

--- Makes `watch`: while its is_open, the loop calls its `look` with an early time.
---@param linker table
---@param node table
---@return table made
local function make_watch(linker, node)
   local watch = { is_open = true }
   function watch.look(ms, value)
      watch.is_open = false
      if ms == linker.control.time_ms and not node.field then return end -- of a virtual clock
      check(ms, value, ("%s at %s"):format(step_names.of(node), node.line), node.field)
   end
   return { watch = watch }
end

--- The code for a time below M.limit.
---@param w table the writer of a loop
---@param node table
---@param ms string the variable with the time
---@param value string that with the record, or with what the node's function has returned
---@return string
function M.code(w, node, ms, value)
   local watch = w:made("early" .. node.id, node, make_watch, "watch")
   return ("if %s.is_open then %s.look(%s, %s) end"):format(watch, watch, ms, value)
end

return M
