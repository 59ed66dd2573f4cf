-- Goal: times keep their digits, and fields their types. Method: rows and their lines.
local lines = require "tidemill.connectors.influxdb.lines"
local mill = require("tidemill.connectors.lua.shipped").mill

local function line(value, key, o)
   o = o or {}
   o.measurement = "m"
   lines.check(o)
   return (lines.line(o, value, key, { start_ms = 1 }))
end

it("a time keeps what is below a millisecond", function()
   for time, wanted in pairs {
      [1700000000] = "000000000", [1700000000.1235] = "123500000", [1700000000123] = "123000000",
      [1700000000123956] = "123956000", [1700000000123999999LL] = "123999999",
      ["2023-11-14T23:13:20.1239+01:00"] = "123900000",
   } do
      assert.equal("m v=1 1700000000" .. wanted, line({ v = 1, t = time }, nil, { time = "t" }))
   end
end)

it("objects and lists give several fields, and a bare value one", function()
   assert.equal("m,key=false a_b=false,a_c_2=0.1 1000000",
      line({ a = { b = false, c = { mill.null, 0.1 } } }, false))
   assert.equal("m value=1.50 1000000", line(mill.decimal("1.50")))
   assert.equal("m value=9007199254740993i 1000000",
      line(9007199254740993LL, nil, { types = { value = "integer" } }))
end)

it("a row without a line says why", function()
   for wanted, case in pairs {
      ["would round"] = { 9007199254740993LL }, nan = { 0 / 0 }, ["no field"] = { {} },
      ["2 parts"] = { 1, { 1, 2 } }, ["not a time"] = { 1, nil, { time = "t" } },
      ["not a whole"] = { 0.5, nil, { types = { value = "integer" } } },
   } do
      assert.matches(wanted, select(2, pcall(line, case[1], case[2], case[3])))
   end
end)
