-- Goal: the texts of a list's numbers move with them.
-- Method: random changes, also made to a list of the texts.
local lists = require "tidemill.values.lists"
local records = require "tidemill.values.records"

local TEXTS = { "1.0", "1.00", "1", "2.50", "89860012345678901231", "89860012345678901232" }

it("texts follow insert and remove", function()
   math.randomseed(1)
   for _ = 1, 200 do
      local texts = {}
      for i = 1, 8 do texts[i] = TEXTS[math.random(#TEXTS)] end
      local list = records.json.decode("[" .. table.concat(texts, ",") .. "]")
      for _ = 1, 6 do
         local place = math.random(#texts)
         if math.random(2) == 1 then
            lists.insert(list, place, 7)
            table.insert(texts, place, "7")
         else
            assert.equal(tonumber(table.remove(texts, place)), lists.remove(list, place))
         end
      end
      assert.equal("[" .. table.concat(texts, ",") .. "]", records.json.encode(list))
   end
end)

it("texts follow a sort, and copies keep theirs", function()
   local list = records.json.decode("[1.0,3e0,1,2.50,1.00]")
   local copy = records.copy(list)
   lists.sort(list, function(a, b) return a > b end)
   assert.equal("[3e0,2.50,1.0,1,1.00]", records.json.encode(list))
   assert.equal("[1.0,3e0,1,2.50,1.00]", records.json.encode(copy))
end)
