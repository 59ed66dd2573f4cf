-- Goal: a column keeps its guessed type if code can read it, and only then.
require "half"
local read_columns = require "tidemill.tools.read_columns"

local function typed(...)
   local types = { id = "number", ["Net Price"] = "number", q1 = "number", ["金额"] = "number" }
   local files = read_columns.narrow({ a = { options = { types = types } } }, { ... })
   local names = {}
   for name in pairs(files.a.options.types or {}) do names[#names + 1] = name end
   table.sort(names)
   return table.concat(names, ",")
end

it("fields and strings name columns, in any letter case", function()
   assert.equal("id", typed("return e.ID"))
   assert.equal("Net Price,金额", typed("x = e.金额", "mill.sum('net price')"))
end)

it("variables and comments do not", function()
   assert.equal("", typed("local id = { q1 = 1 } -- e.id"))
end)

it("names that are computed count", function()
   assert.equal("q1", typed('e["q" .. i]'))
   assert.equal("Net Price,id,q1,金额", typed("for _, k in ipairs(mill.fields(e)) do end"))
   assert.equal("Net Price,id,q1,金额", typed("for k, v in pairs(mill.copy(e)) do end"))
end)
