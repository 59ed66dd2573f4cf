--- What the functions of `hold`, `since` and `silent_after` return, as ms for C. A value that they
--- may not return raises an error, so its record becomes a dead letter.
local doubts = require "tidemill.api.doubts"
local marks = require "tidemill.values.marks"
local numbers = require "tidemill.values.numbers"
local options = require "tidemill.api.options"
local strings = require "tidemill.api.strings"
local units = require "tidemill.api.units"

local M = {}

local FOREVER, null = options.FOREVER, marks.null
local NO_SINCE = -1 -- as in engine/operators/alerts/alert_judge.c
local YEAR_9999_MS = 253370764800000
local TEXTS_MAX = 10000

-- LuaJIT cannot compile a pattern, so each text is parsed once.
local parsed, parsed_count = {}, 0

---@param text string
---@return number? ms
local function parse(text)
   if parsed_count == TEXTS_MAX then parsed, parsed_count = {}, 0 end
   parsed[text] = text == "forever" and FOREVER or units.duration(text)
   parsed_count = parsed_count + 1
   return parsed[text]
end

--- Makes a function that warns at its first call.
---@param place string
---@param format string
---@return fun(...: any)
local function warner(place, format)
   local has_said = false
   return function(...)
      if has_said then return end
      has_said = true
      doubts.say(place .. format, place .. ": " .. format:format(...))
   end
end

--- Makes the function that converts the result of an option.
---@param place string the alert and the option, for messages
---@param name string of the option
---@param if_nil string the duration that nil stands for
---@param effect string of that duration
---@return fun(result: any): number
local function duration_reader(place, name, if_nil, effect)
   local warn_of_nil = warner(place, ('the function has returned nil, so %s; add or %q to end this '
      .. "warning"):format(effect, if_nil))
   local warn_of_unit = warner(place, "the function has returned the number %s, which counts as "
      .. 'milliseconds; add the unit, as in n .. "m" or n .. "ms"')
   return function(result)
      if type(result) == "nil" or rawequal(result, null) then
         warn_of_nil()
         result = if_nil
      end
      local ms
      if type(result) == "string" then
         ms = parsed[result] or parse(result)
      elseif type(result) == "number" or numbers.is_exact(result) then
         ms = numbers.near(result)
         if ms > 0 and ms < 1000 then warn_of_unit(ms) end
      end
      if ms and ms >= 0 then return math.min(math.ceil(ms), FOREVER) end
      error(('%s must return a duration such as "5m", "forever" or milliseconds, not %s')
         :format(name, options.show(result)), 0)
   end
end

---@param place string
---@return fun(result: any): number
function M.hold(place) return duration_reader(place, "hold", "0s", "the key fires at once") end

--- The function gives 0 for a key that never falls silent.
---@param place string
---@param forget_ms number? the option forget_after
---@param slide_ms number? between the results of the windows before the alert
---@return fun(result: any): number
function M.silent_after(place, forget_ms, slide_ms)
   local read = duration_reader(place, "silent_after", "forever", "the key never falls silent")
   local warn_of_slide = warner(place, "the function has returned %s, but the windows give a "
      .. "result every %s, so the key is silent between two results; return a longer duration")
   local shown = units.format_duration
   return function(result)
      local ms = read(result)
      if ms == FOREVER then return 0 end
      if ms == 0 then error("silent_after must return at least 1ms", 0) end
      if forget_ms and ms >= forget_ms then
         error(("silent_after has returned %s, so the key would be forgotten before it is silent; "
            .. "raise forget_after, which is %s"):format(shown(ms), shown(forget_ms)), 0)
      end
      if slide_ms and ms < slide_ms then warn_of_slide(shown(ms), shown(slide_ms)) end
      return ms
   end
end

---@param place string
---@param is_field boolean the script names a field, and a wrong name has its own warning
---@return fun(result: any): number
function M.since(place, is_field)
   local warn_of_nil = warner(place, "the function has returned nil, so hold counts from the "
      .. "key's first bad record; add or mill.null to end this warning")
   return function(result)
      local kind = type(result)
      if kind == "nil" and not is_field then warn_of_nil() end
      if kind == "nil" or rawequal(result, null) or rawequal(result, "") then return NO_SINCE end
      if numbers.is_exact(result) then result, kind = tostring(result), "string" end
      local ms = (kind == "string" or kind == "number") and strings.time(result)
      if ms and ms >= 0 and ms < YEAR_9999_MS then return math.floor(ms) end
      error(("since must be a time from 1970 on, not %s; for another format, give a function that "
         .. "calls mill.time"):format(options.show(result)), 0)
   end
end

return M
