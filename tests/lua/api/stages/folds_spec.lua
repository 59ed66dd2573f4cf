-- Goal: each way to combine has its code, and a full table is emptied before the next record.
-- Method: the text of loops.
local half = require "half"

it("each aggregate of C folds numbers", function()
   for name, fold in pairs {
      sum = "s.num = s.num + n4", min = "if n4 < s.num then s.num = n4 end",
      max = "if n4 > s.num then s.num = n4 end",
      avg = "s.num = s.num + n4 s.count = s.count + 1", count = "s.num = s.num + 1",
   } do
      local text = half.loop(("values:map_to_pair(print):reduce_by_key(mill.%s):print()")
         :format(name))
      local also = (name == "min" or name == "max") and " and type(n4) == 'number'"
         or name == "count" and ""
         or " and type(n4) == 'number' and n4 % 1 == 0 and s.num + n4 < 2^53 and s.num + n4 > -2^53"
      assert.truthy(text:find("if s.kind == 1" .. also .. " then " .. fold, 1, true), text)
      assert.truthy(text:find("if t1.full ~= 0 then  return 1 end", 1, true), text)
   end
end)
