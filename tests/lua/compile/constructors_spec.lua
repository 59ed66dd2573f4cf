-- Goal: a function that makes an object is understood as it is written, and what computes its
-- values gives those of its table; others are left alone.
-- Method: small functions, and tables in the place of records.
require "half"
local constructors = require "tidemill.compile.constructors"
local records = require "tidemill.values.records"

-- Not all of mill: only what is looked for.
local ENVIRONMENT = [[
   local mill, side, count = ...
   mill.twice = function(x) return 2 * x end
   return ]]

local function compile(text)
   local mill = { pick = records.pick, with = records.with }
   return assert(loadstring(ENVIRONMENT .. text, "@job.lua"))(mill, { 5, 6, 7 }, 0)
end

--- "a=e.b c=1 d=$1": a copied field, a constant, the first result.
local function describe_members(text, of_view)
   local found, parts = constructors.find(compile(text), of_view ~= false), {}
   for i, member in ipairs(found and found.members or {}) do
      parts[i] = member.name .. "=" .. (member.field and "e." .. member.field
         or member.value and "$" .. member.value or tostring(member.constant))
   end
   return found and table.concat(parts, " ")
end

describe("the members of an object", function()
   it("are constants, copied fields and results, by name", function()
      assert.equal("a=e.b b=1 c=$1 d=x", describe_members
         "function(e) return { d = 'x', c = e.c + 1, b = 1, a = e.b } end")
      assert.equal("a=$1 b=$2", describe_members
         "function(e) return { a = e.a or e.b, b = e.c and e.d } end")
      assert.equal("a=e.a b=$1", describe_members
         "function(e) return mill.with(mill.pick(e, 'a'), { b = side[e.b] }) end")
      assert.equal("a=e.a b=e.b", describe_members "function(e) return mill.pick(e, 'b', 'a') end")
   end)

   it("are results, where the record may be anything", function()
      assert.equal("a=$1 b=$2", describe_members(
         "function(e) return { a = e.a, b = e.b } end", false))
      assert.is_nil(describe_members("function(e) return mill.pick(e, 'a') end", false))
   end)

   it("are results where a field is set on one way only, or used again", function()
      assert.equal("a=e.a b=$1", describe_members
         "function(e) local t = { a = e.a } if e.c then t.b = e.b end return t end")
      assert.equal("a=$1 b=$2", describe_members
         "function(e) local t = {} local x = e.a t.a = x t.b = x return t end")
   end)
end)

it("a function that does something else with its object is left alone", function()
   for _, text in ipairs {
      "function(e) return e end",
      "function(e) return {} end",
      "function(e) return { e.a } end",
      "function(e) return { a = 1, e.a } end",
      "function(e) return { [e.a] = 1 } end",
      "function(e) if e.a then return { a = 1 } end return { b = 1 } end",
      "function(e) if e.a then return { a = 1 } end end",
      "function(e) local t = { a = e.a } side[1] = t return t end",
      "function(e) local t = { a = e.a } t.b = t.a return t end",
      "function(e) local t = { a = e.a } return t, 1 end",
      "function(e) local t = { a = e.a } t.a = e.b return t end",
      "function(e) local t = {} local x = e.a t.a = x t.b = x * 2 return t end",
      "function(e) local t = { a = 1 } return setmetatable(t, nil) end",
      "function(e) return { a = function() return e.a end } end",
      "function(e) e = e.a return { a = e.b } end",
      "function(e, ...) return { a = e.b, b = ... } end",
      "function(e) return mill.pick(e.a, 'a') end",
      "function(e) return mill.pick(e, e.a) end",
      "function(e) return mill.with(mill.pick(e, 'a'), { a = 1 }) end",
      "function(e) return mill.with(e, { a = 1 }) end",
      "function(e) return mill.twice(e.a) end",
      "function(e) local t for i = 1, 2 do t = { a = i } end return t end",
   } do
      assert.is_nil(describe_members(text), text)
   end
end)

describe("what computes the values", function()
   local function results(text, e, of_view)
      return { constructors.find(compile(text), of_view or false).compute(e) }
   end

   it("returns them in the order in which the function sets them", function()
      assert.same({ 3, 4, 7 }, results(
         "function(e) return { c = e.a, a = e.b, b = e.a + e.b } end", { a = 3, b = 4 }))
      assert.same({ 12, 7 }, results([[function(e)
         local x = mill.twice(e.a)
         return { a = mill.twice(x), b = e.b and side[e.a] or mill.twice(e.a .. e.b) }
      end]], { a = 3, b = 4 }))
   end)

   it("has the captured variables of the script's function", function()
      local f = compile "function(e) count = count + 1 return { a = e.a, n = count } end"
      local compute = constructors.find(f, true).compute
      assert.same({ 1, 2, 3 }, { compute {}, f({}).n, compute {} })
   end)

   it("fails with the message of the script's function", function()
      local f = compile "function(e)\nlocal x = 1\nreturn { a = x, b = e.b.c, c = x + e.a } end"
      for _, e in ipairs { { a = 1 }, { b = {} } } do
         local _, wanted = pcall(f, e)
         assert.same({ false, wanted }, { pcall(constructors.find(f, false).compute, e) })
      end
   end)
end)

describe("an object after a key", function()
   local function find(body)
      return constructors.find(compile("function(e) " .. body .. " end"), true, true)
   end

   it("has its values after the key", function()
      local e = { a = 3, b = 4 }
      assert.same({ 4, 6, 7 }, { find("return e.a + 1, { x = 2 * e.a, y = e.a + 4 }").compute(e) })
      assert.same({ 4 }, { find("return e.c or e.b, mill.pick(e, 'a')").compute(e) })
      assert.same({ { 4 }, 6, 5 }, { find(
         "return { e.b }, mill.with(mill.pick(e, 'a'), { x = 2 * e.a, y = side[1] })").compute(e) })
   end)

   it("names the field that is always the key", function()
      assert.equal("b", find("return e.b, mill.pick(e, 'a')").key_field)
      assert.is_nil(find("return e.c or e.b, { a = e.a }").key_field)
      assert.is_nil(find("return e.c.b, { a = e.a }").key_field)
   end)

   it("is the second of exactly two results", function()
      for _, body in ipairs {
         "return { a = e.a }", "return mill.pick(e, 'a')", "return { a = e.a }, e.b",
         "return e.b, { a = e.a }, 1", "return e.b, 1, mill.pick(e, 'a')",
         "return e.b, mill.twice(e)", "return e.b, e.c and { a = e.a }",
         "local t = { a = e.a } return t, t",
      } do
         assert.is_nil(find(body), body)
      end
   end)
end)

it("a function that always returns a new list of two is told from others", function()
   local function is_one(body)
      return constructors.returns_list_of_two(compile("function(e) " .. body .. " end"))
   end
   for _, body in ipairs {
      "return { e.a, e.b }", "return { e.a or 0, (mill.twice(e.b)) }, e.c",
      "local a = e.a * 2 return { a, e.b }",
   } do
      assert.is_true(is_one(body), body)
   end
   for _, body in ipairs {
      "return e.a", "return side", "return { e.a, e.b, e.c }", "return { e.a, e.b, x = e.c }",
      "return { e.a, mill.twice(e.b) }", "return e.c or { e.a, e.b }",
      "if e.c then return e.c end return { e.a, e.b }",
      "local t = { e.a, e.b } t[e.c] = 1 return t", "local t = { e.a, e.b } mill.twice(t) return t",
      "local t = { e.a, e.b } if e.c then t = side end return t",
   } do
      assert.is_false(is_one(body), body)
   end
   assert.is_false(constructors.returns_list_of_two(print))
end)
