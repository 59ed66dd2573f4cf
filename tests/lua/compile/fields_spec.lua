-- Goal: the names of fields are found that a script's functions read, of a source and of anything.
-- Method: small jobs.
local half = require "half"
local fields = require "tidemill.compile.fields"

local function read(text)
   local plan = half.plan('local s = job:file_stream("in", { format = "csv" }) ' .. text)
   return table.concat(fields.read_of(plan.job, plan.sources[#plan.sources].node), " "),
      table.concat(fields.spelled(plan.job), " ")
end

it("operators that get the records of a source read its fields", function()
   assert.equal("a b", (read [[
      s:filter(function(e) return e.b end):map(function(e) return e.a end):print()]]))
   assert.equal("t", (read 's:event_time("t"):map(function(e) return 1 end):print()'))
   assert.equal("a", (read [[
      s:map(function(e) return { x = e.a } end):map(function(e) return e.x end):print()]]))
   assert.equal("", (read "s:print()"))
   assert.equal("", (read "s:for_each_batch(function(rows) return rows:count() end)"))
   assert.equal("", (read "s:transform(function(rows) return rows:take(1) end):print()"))
end)

it("functions spell the fields that they read, also of tables and of kept records", function()
   local _, spelled = read [[
      local ads, prefix = mill.table("ads.csv", { key = "id" }), { of = "x" }
      s:map_to_pair(function(e) return e.Key:lower(), e end)
         :reduce_by_key(function(a, b) return a end)
         :map_values(function(e) local ad = ads[e.ad] return string.format(prefix.of, ad.name) end)
         :print()]]
   assert.equal("Key ad name", spelled)
end)

local function fields_of(text)
   local list = {}
   for i, field in ipairs(fields.read_by(half.as_script("return " .. text))) do
      list[i] = field.name .. ":" .. field.line
   end
   return table.concat(list, " ")
end

describe("read_by", function()
   it("finds the fields of the first parameter, with their lines", function()
      assert.equal("a:1 b:2", fields_of "function(e, x) return e.a + x.y,\n e.b.c end")
      assert.equal("a:1 b:1", fields_of "function(e) if e.a == 'x' then return e.b end end")
      assert.equal("a:1", fields_of "function(e) do local e = {} e.x = e.y end return e.a end")
   end)

   it("finds none where the parameter becomes something else", function()
      assert.equal("", fields_of "function(e) e = e.a return e.b end")
      assert.equal("", fields_of "function(e) if e.a then e = {} end return e.b end")
      assert.equal("", fields_of "function(e) e = f() return e.b end")
   end)
end)
