-- Goal: a function that expects another field or type than its source gives is refused, and the
-- advice is accepted.
local v2 = require "refusals"

local function filter(stream, test)
   return ("%s:filter(function(e) return %s end)"):format(stream, test)
end

local function source(options) return ("job:file_stream('c', { %s })"):format(options) end

it("a column without a type is no number", function()
   local job = "local most = 5 %s:filter(function(e) return %s end)"
   for _, test in ipairs { "e.s == 500", "e.s >= 0.5", "most < e.s" } do
      v2.refuses(job:format("rows", test), 'types = { s = "number" }')
      v2.passes(job:format("events", test))
   end
   for _, test in ipairs { "e.n == 500", "e.s == '500'", "tonumber(e.s) > 5", "#e.s > 5" } do
      v2.passes(job:format("rows", test))
   end
   v2.refuses("rows:key_by('k'):alert { when = function(e) return e.s > 5 end }", "is a text")
end)

it("a column keeps its type through latest and drop_duplicates", function()
   for _, stream in ipairs { "rows:key_by('k'):latest():updates():values()",
      "rows:drop_duplicates('k')" } do
      v2.refuses(filter(stream, "e.s == 1"), "is a text")
      v2.passes(filter(stream, "e.n == 1"))
   end
   v2.refuses("rows:key_by('k'):latest():filter(function(_, e) return e.s == 1 end)", "is a text")
   v2.passes(filter("rows:map(function(e) return { s = #e.s } end)", "e.s == 1"))
end)

it("a column with a type is no text", function()
   v2.refuses(filter("rows", "e.n == '1'"), "compare it with 1, without quotes")
   v2.refuses(filter(source "format = 'pattern', pattern = '<t:time> <s>'", "e.t ~= '2024-05-13'"),
      'mill.time("2024-05-13")')
   v2.passes(filter("rows", "tostring(e.n) == '1'"))
   v2.passes(filter("rows", "(e.n or 'none') == 'none'"))
end)

it("an empty field is not the empty text", function()
   for _, test in ipairs { "e.s ~= ''", "e.s == ''", "e.n ~= ''" } do
      v2.refuses(filter("rows", test), 'put the field in (... or "")')
      v2.passes(filter("events", test))
   end
   for _, test in ipairs { "e.s ~= nil", "e.s and e.s ~= ''", "e.s == nil or e.s == ''",
      "(e.s or '') == ''", "not e.s or e.s == ''" } do
      v2.passes(filter("rows", test))
   end
   v2.passes(filter(source "format = 'csv', null = false", "e.s ~= ''"))
end)

it("arithmetic does not round a text", function()
   for _, test in ipairs { "e.s % 10 == 1", "e.n - e.s > 5" } do
      v2.refuses(filter("rows", test), 'types = { s = "number" }')
      v2.passes(filter("events", test))
   end
   v2.passes(filter("rows", "e.n % 10 == tonumber(e.s) % 10"))
end)

it("a field must be among those that the script lists", function()
   for _, options in ipairs { "format = 'csv', columns = { 'Shop', 'n' }",
      "format = 'pattern', pattern = '<<<Shop>> <_> <n:number>'" } do
      local stream = source(options)
      v2.refuses(filter(stream, "e.shopp == 'a'"), 'no field "shopp"; its records have Shop, n')
      v2.refuses(stream .. ":key_by('n'):running():sum('shopp')", "ignore T102")
      v2.passes(filter(stream, "e.Shop == 'a' and e.n"))
      v2.passes(("local function f(e) return e.Shop or e.store end %s:filter(f)"
         .. ":union(events:filter(f))"):format(stream))
   end
   v2.passes(filter("rows", "e.shopp == 'a'"))
end)
