-- Goal: every value is shown for what it is, in a bounded space.
require "half"
local inspect = require "tidemill.tools.inspect"
local values = require "tidemill.values.values"

local function shows(wanted, value) assert.equal(wanted, inspect.show(value)) end

it("simple values are as they would be written", function()
   shows("nil", nil)
   shows("null", values.null)
   shows("true", true)
   shows("12", 12)
   shows("0.1", 0.1)
   shows("-0.30000000000000004", -0.1 - 0.2)
   shows("1e+300", 1e300)
   shows("nan", 0 / 0)
   shows("-inf", -math.huge)
   shows("9007199254740993", 9007199254740993LL)
   shows("18446744073709551615", 18446744073709551615ULL)
   shows("function", print)
end)

it("a regular expression and a network do not show their fields", function()
   local text = require "tidemill.api.text"
   shows([=[{mill.regex [[a+\x1B]]}]=], { text.regex "a+\27" })
   shows("mill.network of 1", text.network "10.0.0.0/8")
end)

it("a text cannot act on the terminal", function()
   shows([["a\n\"\\\x1B[0m\x7F"]], 'a\n"\\\27[0m\127')
   shows([["Zürich \xFF\xC3 \xC2\x9B"]], "Zürich \255\195 \194\155")
   shows([["\xED\xA0\x80"]], "\237\160\128")
end)

it("tables are cut in depth, width and length", function()
   shows("{}", {})
   shows('{1, 2, a = {b = "x"}, ["c d"] = true}', { 1, 2, a = { b = "x" }, ["c d"] = true })
   shows("{{{{{...}}}}}", { { { { { 1 } } } } })
   local many = {}
   for i = 1, 1e6 do many[i] = i end
   assert.truthy(inspect.show(many):find("20, ... 999980 more}", 1, true))
   local names = {}
   for i = 1, 1e5 do names["n" .. i] = i end
   assert.truthy(inspect.show(names):find("... 99980 more}", 1, true))
   assert.truthy(#inspect.show({ ("x"):rep(1e7), ("y"):rep(1e7) }) < 500)
   assert.truthy(inspect.show(("x"):rep(1e7)):find('"... (10000000 bytes)', 1, true))
end)

it("a table may contain itself, twice, and answer nothing", function()
   local t = setmetatable({}, { __index = error, __tostring = error, __pairs = error })
   t.me, t.other = t, { t }
   shows("{me = <the table itself>, other = {<the table itself>}}", t)
   local twice = {}
   shows("{{}, {}}", { twice, twice })
end)
