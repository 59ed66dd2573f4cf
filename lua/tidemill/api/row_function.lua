--- Lets the writer of an output call a function of the script, with the same arguments as in map().
local field_names = require "tidemill.api.field_names"
local window_zones = require "tidemill.api.window_zones"

---@param f any a function, or the name of a field of the value
---@param tools table see compile/row_writers.lua
---@return function? call(value, key, window's start, its end, whether it is filled); nil if f is
---   neither
return function(f, tools)
   if type(f) == "string" then return field_names.check("output", f) end
   if type(f) ~= "function" then return nil end
   if tools.windowed then
      local window_of = window_zones.maker(window_zones.of(tools.input or {}))
      return function(v, k, first, last, filled)
         return (f(k, v, window_of(k, first, last, filled)))
      end
   end
   if tools.keyed then return function(v, k) return (f(k, v)) end end
   return function(v) return (f(v)) end
end
