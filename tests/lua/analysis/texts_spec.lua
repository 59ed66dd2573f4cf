-- Goal: the parts of arguments whose case matters in a function. Method: small functions.
local summary = require "tidemill.analysis.summary"

local function of(body)
   return summary.of(assert(loadstring("local function same(a, b) return a == b end "
      .. "return function(r, emit) " .. body .. " end", "@job.lua"))())
end

--- The first field of each part, once.
local function names(parts)
   local found = {}
   for _, part in ipairs(parts) do found[part.argument == 1 and part.path[1] or ""] = true end
   found[""] = nil
   return table.concat(require("tidemill.values.collections").sorted_keys(found), " ")
end

it("finds comparisons, also of elements, of derived texts and in helpers", function()
   for body, wanted in pairs {
      ["for _, v in ipairs(r.a) do if v == 'x' then return r.b end end"] = "a",
      ["return same(r.a, r.b)"] = "a b", ["return r.a:sub(2) .. 'x' ~= 'y'"] = "a",
      ["local t = {} t[r.a] = r.b return t[r.c]"] = "a c",
      ["for w in r.a:gmatch('.') do if w == 'x' then return end end"] = "a",
      ["return r.a:lower() == 'x', tostring(r.b) == 'x', type(r.c) == 'string'"] = "",
      ["local t = {} for i, v in ipairs(r.a) do t[i] = v end"] = "",
      ["local t = {} for k, v in pairs(r.a) do if k ~= 'id' then t[k] = v end end"] = "",
      ["return r.a == nil, r.b == '', r.c == '12', r.d == 1"] = "",
   } do
      assert.equal(wanted, names(of(body):compared()), body)
   end
end)

it("finds what shows in a result, or in one of its fields", function()
   local made = of "return { x = r.a, y = r.b:upper() }, r.c .. r.d"
   assert.same({ "a", "a", "", "c d" }, { names(made:returned(1, {})),
      names(made:returned(1, { "x" })), names(made:returned(1, { "y" })),
      names(made:returned(2, {})) })
   local changed = of "r.a = r.a:lower() return r"
   assert.same({ "", "b" },
      { names(changed:returned(1, { "a" })), names(changed:returned(1, { "b" })) })
   local copied = of "local copy = {} for k, v in pairs(r) do copy[k] = v end return copy"
   assert.equal("a", names(copied:returned(1, { "a" })))
   assert.equal("a", names(of("emit(r.a, r.b)"):returned(1, {})))
end)
