-- Goal: a captured table that a function only may change gets its warning once it has changed, and
-- no earlier. Method: a plan of one function, with a check after each call.
local half = require "half"
local doubts = require "tidemill.api.doubts"
local watch = require "tidemill.compile.watch"

local WRITES = "return function(own, k, v) local s = own or { t = T } s.t[k] = v end"

--- Returns the warnings after the calls, each of which is a list of arguments.
local function warnings(members, calls, code)
   local f = half.as_script(("local T = %s %s"):format(members, code or WRITES))
   local say, said = doubts.say, {}
   local check = watch.make({ operators = { { label = "map", node = { fn = f } } } })
   function doubts.say(_, text) said[#said + 1] = text end
   for _, call in ipairs(calls) do
      f(unpack(call, 1, 3))
      check(call.is_last)
   end
   doubts.say = say
   return said
end

it("a member that is added, changed or removed is told of once", function()
   for _, call in ipairs { { nil, "b", 1 }, { nil, "a", 2 }, { nil, "a", nil } } do
      local said = warnings("{ a = 1 }", { call, call })
      assert.equal(1, #said)
      assert.matches('map writes into the captured variable "T"', said[1], 1, true)
   end
end)

it("a write to another table, or of the same value, is not", function()
   assert.same({}, warnings("{ a = 1, b = 0 / 0 }", { { { t = {} }, "a", 2 }, { nil, "a", 1 } }))
end)

it("a large table is compared over many batches, and in full at the end", function()
   local large, calls = "{} for i = 1, 409600 do T[i] = i end", {}
   for i = 1, 50 do calls[i] = { nil, 409600, 0 } end
   assert.same({}, warnings(large, calls))
   assert.equal(1, #warnings(large, { { nil, 409600, 0, is_last = true } }))
   assert.equal(1, #warnings(large, { { nil, "new", 0, is_last = true } }))
   for i = 51, 250 do calls[i] = { nil, 409600, 0 } end
   assert.equal(1, #warnings(large, calls))
end)

it("a table that has lost its members, or holds itself, is told of", function()
   local large = "{} for i = 1, 20000 do T['k' .. i] = {} end"
   for _, write in ipairs { "for k in pairs(s.t) do s.t[k] = nil end",
      "for _, row in pairs(s.t) do row.a, row.b = row, row end" } do
      local said = warnings(large, { { is_last = true } },
         ("return function(own) local s = own or { t = T } %s end"):format(write))
      assert.matches('the captured variable "T"', said[1], 1, true)
   end
end)

local ROWS = "{} for i = 1, 20000 do T[i] = { a = i, tags = { i } } end"

it("a function that only reads is not watched, however many rows it has", function()
   for _, body in ipairs { "return T[e.k].a", "e.a = T[e.k].a return e" } do
      local f = half.as_script(("local T = %s return function(e) %s end"):format(ROWS, body))
      local node = { fn = setfenv(f, {}) }
      assert.is_nil(watch.make({ operators = { { label = "map", node = node } } }))
   end
end)

it("a limit is told of once, and rows do not count against it", function()
   local call = { { t = {} }, 1, 1 }
   local closures = "{} for i = 1, 20000 do T[i] = function() return i end end"
   assert.matches("^map captures [^\n]* too large to watch[^\n]*$",
      table.concat(warnings(closures, { call, call }), "\n"))
   assert.same({}, warnings(ROWS, { call, call }))
   assert.same({}, warnings(ROWS, { call },
      "local c = {} return function(_, k) c[k] = c[k] or T[k].a end"))
end)

it("a table that only later rows share is hashed once", function()
   local rows = "{} local S = {} for i = 1, 500 do S[i] = i end "
      .. "for i = 1, 20000 do T[i] = { a = i, shared = i > 200 and S } end"
   assert.same({}, warnings(rows, { { { t = {} }, 20000, 0, is_last = true } }))
   assert.equal(1, #warnings(rows, { { nil, 20000, 0, is_last = true } }))
end)

it("a table that would take too long to hash gets a warning instead", function()
   local said = warnings("{} for i = 1, 300000 do T[i] = { i, i } end", { { { t = {} }, 1, 0 } })
   assert.matches("^map [^\n]* too large to watch[^\n]*$", table.concat(said, "\n"))
end)

it("rows that share a class or a large table do not count against the limit either", function()
   for _, row in ipairs { "setmetatable({ a = i }, S)", "{ a = i, shared = S }" } do
      local rows = "{} local S = {} S.__index = S for i = 1, 20000 do T[i] = " .. row .. " end"
      assert.same({}, warnings(rows, { { { t = {} }, 20000, 0, is_last = true } }))
      assert.matches('^map [^\n]* the captured variable "T"[^\n]*$',
         table.concat(warnings(rows, { { nil, 20000, 0, is_last = true } }), "\n"))
   end
end)
