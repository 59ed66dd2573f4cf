-- Goal: only a name of a part of a list key is reported. Method: the notes of planned scripts.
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

it("other keys, other names and the value pass", function()
   assert.is_nil(reported 'key_by("a"):map(k -> k.a)')
   assert.is_nil(reported 'key_by { "a", "b" }:map(k -> k.n or #k)')
   assert.is_nil(reported 'key_by { "a", "b" }:map(|k, v| -> { k[1], v.a })')
   assert.is_nil(reported 'key_by { "a", "b" }:map_keys(|_, v| -> v.c):map(k -> k.a)')
end)
