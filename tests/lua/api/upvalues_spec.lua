-- Goal: a function is tame only if nothing that it can call keeps anything.
local upvalues = require "tidemill.api.upvalues"

local seen = {} -- luacheck: ignore 241

describe("a function is tame", function()
   local limit = { n = 5 }
   local function keep(v) seen[1] = v end
   local function count(v) return #v + limit.n end

   it("when neither it nor what it calls keeps anything", function()
      assert.is_true(upvalues.is_tame(function(v) v.n = count(v) return v end))
      assert.is_true(upvalues.is_tame(print))
   end)

   it("and is not when something that it can call does", function()
      assert.is_false(upvalues.is_tame(keep))
      assert.is_false(upvalues.is_tame(function(v) keep(v) end))
      assert.is_false(upvalues.is_tame(function(v) kept = v end)) -- luacheck: ignore 111
      assert.is_false(upvalues.is_tame(function(v) table.kept = v end)) -- luacheck: ignore 142
      local helpers = { deep = { keep = keep } }
      assert.is_false(upvalues.is_tame(function(v) helpers.deep.keep(v) end))
   end)
end)
