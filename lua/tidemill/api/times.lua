--- How times are written: the options `unit`, `time_format` and `zone` of sources, event_time() and
--- mill.time(). What they mean is in engine/data/time/timestamp.h.
local abi = require "tidemill.abi"
local options = require "tidemill.api.options"
local ffi, C = abi.ffi, abi.C

local M = {}

--- The options, for schemas.
M.OPTIONS = {
   unit = { type = "choice", "s", "ms", "us", "ns", "serial" },
   time_format = { type = "string" },
   zone = { type = "string" },
}

-- C borrows the texts of formats, so they stay.
local formats = {} -- luacheck: ignore 241

--- @param what string whose options they are, for messages
--- @param given table checked options; others in it do not count
--- @return cdata a struct mill_time_form
function M.form(what, given)
   local form = ffi.new("struct mill_time_form")
   local wrong = C.mill_time_form_set(form, given.unit, given.time_format, given.zone)
   if wrong ~= nil then options.fail("%s: %s", what, ffi.string(wrong)) end
   if given.time_format then formats[given.time_format] = true end
   return form
end

-- Numbers between these are milliseconds in the years 1970 to 2099, whatever their unit could be.
local DATE_MIN, MS_MIN, MS_MAX = 19000101, 4102444800, 4102444800000

--- A number as milliseconds since 1970. Most records need no call into C.
function M.of_number(x, form)
   if form.unit == 0 and (x < DATE_MIN or x >= MS_MIN and x < MS_MAX) then return x end
   local ms = C.mill_number_time(x, form)
   return ms
end

return M
