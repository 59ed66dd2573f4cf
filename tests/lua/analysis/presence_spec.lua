-- Goal: the fields of a function, and whether it expects them to be missing. Method: small
-- functions.
local summary = require "tidemill.analysis.summary"

local function fields_of(body)
   local texts = {}
   local fields, has_computed = summary.of(assert(loadstring("return function(e, k) return "
      .. body .. " end"))()):fields_read(1)
   for i, field in ipairs(fields) do
      texts[i] = table.concat(field.path, ".") .. (field.is_tested and " tested" or "")
         .. (field.is_used and " used" or "")
   end
   return table.concat(texts, ", "), has_computed
end

it("tells tests from uses", function()
   for body, wanted in pairs {
      ["e.a == 1"] = "a used", ["e.a == true"] = "a used", ["e.a ~= nil"] = "a tested",
      ["e.b and e.a > 1"] = "a used, b tested used", ["(e.a or 0) > 1"] = "a tested used",
      ["e.a.b == 1"] = "a.b used", ["e.a:lower() == 'on'"] = "a used", ["e == 1"] = "",
   } do
      assert.equal(wanted, (fields_of(body)), body)
   end
end)

it("notices a computed name", function()
   assert.same({ "", true }, { fields_of "e[k]" })
end)
