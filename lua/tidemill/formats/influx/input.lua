--- The options of format = "influx", for api/formats.lua.
local options = require "tidemill.api.options"

local influx = {}

---@param what string
---@param given table
function influx.check(what, given)
   if given.precision and given.has_own_receiver then
      options.fail("%s: on HTTP each request names its precision, as in /write?precision=%s; "
         .. "remove the option", what, given.precision)
   end
end

---@param given table
---@return string?
function influx.prepare(given) return given.precision end

---@return table<string, boolean>
function influx.field_names()
   return { measurement = true, tags = true, fields = true, time = true }
end

return { influx = influx }
