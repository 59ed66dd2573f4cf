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
            assert.equal(records.json.decode(table.remove(texts, place)), lists.remove(list, place))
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

describe("lists are changed as Lua's loops change them", function()
   local ELEMENTS = {
      { 0, -1 / math.huge, 1, 2.5, -3, math.huge }, { "", "a", "a\0", "b", "\200" },
   }

   --- Two equal lists. Their elements are in the array part, or else in the hash part.
   local function twins()
      local from, a, b, n = ELEMENTS[math.random(2)], {}, {}, math.random(0, 40)
      local first, last, step = unpack(math.random(3) == 1 and { n, 1, -1 } or { 1, n, 1 })
      for i = first, last, step do
         a[i] = from[math.random(#from)]
         b[i] = a[i]
      end
      return a, b, n
   end

   it("by sort, which gives 0 and -0 the same places", function()
      math.randomseed(2)
      for _ = 1, 500 do
         local a, b = twins()
         lists.sort(a)
         lists.sort(b, function(x, y) return x < y end)
         assert.equal(table.concat(b, ","), table.concat(a, ","))
      end
      assert.error_matches(function() lists.sort { 1, "a", 2 } end, "attempt to compare")
   end)

   it("by insert and remove, at places outside of them too", function()
      math.randomseed(3)
      for _ = 1, 500 do
         local a, b, n = twins()
         local place = math.random(-1, n + 2)
         if math.random(2) == 1 then
            lists.insert(a, place, true)
            for i = n, place, -1 do b[i + 1] = b[i] end
            b[place] = true
         else
            assert.same({ table.remove(b, place) }, { lists.remove(a, place) })
         end
         assert.same(b, a)
      end
   end)
end)
