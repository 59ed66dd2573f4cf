-- Goal: a parameter that is taken for something else is refused, and the advice is accepted.
local v2 = require "refusals"

it("the key is not the value", function()
   v2.refuses("keyed:filter(function(e) return e.v == 5 end)", "write function(key, e)")
   for _, step in ipairs { "map_values(%s)", "alert { when = %s }", "tumbling('1m'):sum(%s)",
      "running():summarize { s = mill.sum(%s) }" } do
      v2.refuses("keyed:" .. step:format("function(k, e) return e.v end"), "function(e, key)")
      v2.passes("keyed:" .. step:format("function(e, key) return e.v end"))
   end
   v2.passes("keyed:map_values(function(_, name) return name:upper() end)")
   v2.passes("keyed:filter(function(e) e = mill.json.decode(e) return e.v end)")
   v2.passes("events:key_by(function(e) return { city = e.city } end)"
      .. ":map_values(function(_, place) return place.city end)")
end)

it("a key of several parts equals nothing", function()
   for _, key in ipairs { "{ 'a', 'b' }", "function(e) return { e.a, e.b } end" } do
      local job = "events:key_by(" .. key .. "):running():count():filter(function(k) return %s end)"
      v2.refuses(job:format("k == { 'a', 'b' }"), "compare the parts")
      v2.refuses(job:format("k ~= 'a'"), "compare the parts")
      v2.passes(job:format("k ~= nil and k[1] == 'a' and k[2] == 'b'"))
   end
   v2.passes("keyed:filter(function(k) return k == 'a' end)")
end)

it("the key is not an optional parameter", function()
   for _, body in ipairs { "return e.a .. (sep or ' ')", "sep = sep or ' ' return e.a .. sep",
      "if sep == nil then sep = ' ' end return e.a .. sep" } do
      local f = "function(e, sep) " .. body .. " end"
      v2.refuses("keyed:map_values(" .. f .. ")", "its default is never used")
      v2.refuses("keyed:flat_map_values(" .. f .. ")", "its default is never used")
      v2.passes("local f = " .. f .. " keyed:map_values(function(e) return f(e) end)")
   end
   v2.passes("keyed:map_values(function(e, is_big) if not is_big then return 0 end return e end)")
   v2.passes("keyed:map_values(function(e, user) return e.n > 1 and user or 'other' end)")
   v2.passes("keyed:map_values(function(_, key) return key or 'none' end)")
end)
