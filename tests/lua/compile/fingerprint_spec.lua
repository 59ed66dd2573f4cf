-- Goal: two runs of a script have one fingerprint if and only if they built the same job. Method:
-- pairs of small scripts, and scripts that look at addresses, run twice.
local half = require "half"
local fingerprint = require "tidemill.compile.fingerprint"

local function of(text) return fingerprint.of(half.plan(text)) end

it("the same script has the same fingerprint", function()
   local text = [[
      local factor, names = 2, { a = 1, b = { 2, 3 } }
      names.self = names
      lines:map(function(l) return #l * factor + names.a end)
         :map_to_pair(function(n) return n, 1 end)
         :reduce_by_key(function(a, b) return a + b end):named("total"):to_stdout()
   ]]
   assert.equal(of(text), of(text))
end)

it("what an operator is made of counts", function()
   local function job(captured, option)
      return of(("local x = %s lines:map(function(l) return x end):print(%s)"):format(captured,
         option or 3))
   end
   local seen = {}
   for _, captured in ipairs { "1", "2", "'1'", "true", "nil", "{ 1 }", "{ 2 }", "{ a = 1 }",
      "{ a = { b = 1 } }", "{ a = { b = 2 } }", "string.len", "string.upper",
      "function() return 1 end", "(function(y) return function() return y end end)(5)",
      "(function(y) return function() return y end end)(6)" } do
      local number = job(captured)
      assert.is_nil(seen[number], captured .. " and " .. tostring(seen[number]))
      seen[number] = captured
   end
   assert.not_equal(job("1", 3), job("1", 4))
end)

it("a job that differs between runs is refused, with the operator", function()
   local text = "local id = tostring({}) lines:map(function(l) return id .. l end):to_stdout()"
   local err = half.plan_refusal(text, { fingerprint = of(text) })
   assert.truthy(err:find("job.lua: the script builds a different job each time it runs: "
      .. "map at job.lua:1 differs", 1, true), err)
end)

it("objects of the library count as such", function()
   local text = "local m, j, s = mill, job, values lines:map(function(l) return m.json.encode("
      .. "{ j, s, l }) end):print()"
   assert.equal(of(text), of(text))
end)

it("time and chance are the same in each run", function()
   local text = "local x = os.time() + math.random() lines:map(function(l) return x end):print()"
   assert.equal(of(text), of(text))
end)

it("a table with very many members counts by their number", function()
   local function job(count)
      return half.plan("local t = {} for i = 1, " .. count .. " do t['k' .. i] = i end "
         .. "lines:map(function(l) return t[l] end):print()")
   end
   local plan, sorts = job(20000), 0
   local traversal = require "tidemill.values.traversal"
   local pairs_in_order = traversal.pairs
   traversal.pairs = function(t)
      if t.k20000 then sorts = sorts + 1 end
      return pairs_in_order(t)
   end
   local number = fingerprint.of(plan)
   traversal.pairs = pairs_in_order
   assert.equal(0, sorts) -- in order it would take longer than the script
   assert.equal(number, fingerprint.of(job(20000)))
   assert.not_equal(number, fingerprint.of(job(20001)))
end)
