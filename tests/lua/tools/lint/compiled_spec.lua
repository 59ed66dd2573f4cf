-- Goal: one learns how each operator's code runs, and what keeps LuaJIT from compiling it.
-- Method: loops over numbers, run often.
local half = require "half"
local compiled = require "tidemill.tools.lint.compiled"
local world = require "segment_world"

local UNKNOWN, COMPILED, IN_PIECES, INTERPRETED = 0, 2, 3, 4

--- How map(f) runs after some records, and why so.
local function look(f, record_count)
   local w = world.link("local s = values:map(" .. f .. ")" .. world.TWO_READERS)
   local numbers = {}
   for i = 1, record_count do numbers[i] = i end
   world.set_numbers(w, numbers)
   half.compile_afresh(function()
      for _ = 1, 30 do
         w.tees[1].count = 0
         world.run(w, 1, record_count)
      end
   end)
   local kinds, why = compiled.look(w.linked)
   for i, operator in ipairs(w.plan.operators) do
      if operator.kind == "map" then return kinds[i], why[i] end
   end
end

it("a loop that ran often is compiled", function()
   local kind, why = look("function(v) return v + 1 end", 2000)
   assert.equal(COMPILED, kind)
   assert.is_nil(why)
end)

it("one that did not is not yet", function()
   assert.equal(UNKNOWN, (look("function(v) return v + 1 end", 1)))
end)

it("one whose function has a compiled loop is so in pieces", function()
   local f = "function(v) for i = 1, 1000 do v = v + i end return v end"
   assert.equal(IN_PIECES, (look(f, 1)))
end)

it("--jit off is a reason", function()
   jit.off()
   local kind, why = look("function(v) return v + 1 end", 1)
   jit.on()
   assert.same({ INTERPRETED, "the job runs with --jit off" }, { kind, why })
end)

it("inner functions, patterns and changes in the middle of a list are compiled", function()
   for _, body in ipairs {
      "return (function() return v end)()",
      "local n = 0 local function add(x) n = n + x end add(v) add(1) return n",
      "return #string.gsub('a' .. v, '%d+', ':') + #string.match(v, '%d') + string.find(v, '.$')",
      "return #string.gmatch(v, '%d')()",
      "local t = { v, 2, 1 } table.insert(t, 1, 7) table.sort(t) return table.remove(t, 1)",
   } do
      assert.equal(COMPILED, look("function(v) " .. body .. " end", 2000), body)
   end
end)

it("a function that LuaJIT gives up on is interpreted", function()
   assert.equal(INTERPRETED, (look("function(v) return (unpack({ v }, 1, 300)) end", 2000)))
end)

it("gsub with a table is a reason", function()
   -- Once in a hundred times f shares its count with other code, and is compiled without its loop.
   local kind, why
   for _ = 1, 5 do
      kind, why = look("function(v) return #string.gsub('a', 'a', {}) + v end", 2000)
      if kind == IN_PIECES then break end
   end
   assert.equal(IN_PIECES, kind)
   assert.truthy(why:find("string.gsub with a table keeps LuaJIT from", 1, true), why)
end)
