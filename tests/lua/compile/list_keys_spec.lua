-- Goal: only a name that is read from a list key is reported. Method: the notes of planned scripts.
-- tests/cases/pairs/list_keys.case has the operators through which a key goes.
local half = require "half"

local function reported(chain)
   local notes = table.concat(half.plan("values:" .. chain .. ":print()").notes)
   return notes:match("its field (%w+) is nil")
end

it("a part's name is reported, however the list was made", function()
   assert.equal("b", reported 'key_by { "a", "b" }:map(k -> k.b)')
   assert.equal("a", reported "map_to_pair(function(e) return { e.a, 1 }, e end):map(k -> k.a)")
   assert.equal("a", reported 'key_by("a"):map_keys(|_, v| -> { v.a, v.b }):map_keys(k -> k.a)')
end)

it("so is any other name, and a read in a loop", function()
   assert.equal("b", reported 'key_by(e -> { e.a, mill.lower(e.b) }):map(k -> k.b or "none")')
   assert.equal("a", reported [[key_by { "a", "b" }:flat_map(function(k, v)
      local list = {}
      for i in ipairs(v.list) do list[i] = k.a end
      return list
   end)]])
end)

it("other keys, the value, and a helper for several forms pass", function()
   assert.is_nil(reported 'key_by("a"):map(k -> k.a)')
   assert.is_nil(reported 'key_by { "a", "b" }:map(k -> k.a or k[1])')
   assert.is_nil(reported 'key_by { "a", "b" }:map(|k, v| -> { k[1], v.a })')
   assert.is_nil(reported 'key_by { "a", "b" }:map_keys(|_, v| -> v.c):map(k -> k.a)')
end)
