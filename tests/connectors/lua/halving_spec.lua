-- Goal: bad rows are found in few calls, and each needs a success after it.
-- Method: sets of bad rows.
local halving = require "tidemill.connectors.lua.halving"

local function search(count, is_bad)
   local all, is_settled, blamed, calls = {}, {}, {}, 0
   local takes, rejected_at = 0, {}
   for row = 1, count do all[row] = row end
   local function left(list, after)
      local rows = {}
      for _, row in ipairs(list) do
         if row > after and not is_settled[row] then rows[#rows + 1] = row end
      end
      return rows
   end
   local function try(list)
      list, calls = left(list, 0), calls + 1
      for _, row in ipairs(list) do
         if is_bad(row) then
            if not list[2] then rejected_at[row] = rejected_at[row] or takes end
            return "rejected", list
         end
      end
      for _, row in ipairs(list) do is_settled[row] = true end
      takes = takes + (list[1] and 1 or 0)
      return list[1] and "taken" or "neither", {}
   end
   local is_done = halving.send({
      try = try, left_after = function(row) return left(all, row) end,
      probe = function(row) return try { row } == "taken" end,
      is_promising = function(row) return takes > 0 and not rejected_at[row] end,
      is_at_fault = function(row) return rejected_at[row] < takes end,
      blame = function(row) blamed[#blamed + 1], is_settled[row] = row, true end,
   }, all, 0)
   return is_done, blamed, calls
end

it("one bad row among 1,000 costs about 20 calls, wherever it is", function()
   for _, bad in ipairs { 1, 2, 500, 999 } do
      local is_done, blamed, calls = search(1000, function(row) return row == bad end)
      assert.same({ true, { bad }, true }, { is_done, blamed, calls <= 24 })
   end
end)

it("a long run of bad rows needs a good row after it", function()
   local is_done, blamed = search(1000, function(row) return row > 10 and row < 1000 end)
   assert.same({ true, 989 }, { is_done, #blamed })
   is_done, blamed = search(1000, function(row) return row > 10 end)
   assert.same({ false, 0 }, { is_done, #blamed })
   local _, none, calls = search(1000, function() return true end)
   assert.same({ {}, true }, { none, calls < 40 })
end)

it("the rounds together probe every row", function()
   local is_probed, count = {}, 0
   for round = 1, 25 do
      for _, place in ipairs(halving.spread(100, 4, round)) do
         count, is_probed[place] = count + (is_probed[place] and 0 or 1), true
      end
   end
   assert.same({ 100, {}, { 1 } }, { count, halving.spread(0, 4, 1), halving.spread(1, 4, 1) })
end)
