-- Goal: as many things as possible get a partner.
-- Method: the count is compared with that of all ways to pair small lists.
local matching = require "tidemill.tools.matching"

--- The most pairs that there can be, by trying all.
local function count_pairs(n, m, fits)
   local function try(i, taken)
      if i > n then return 0 end
      local best = try(i + 1, taken)
      for j = 1, m do
         if not taken[j] and fits(i, j) then
            taken[j] = true
            best = math.max(best, 1 + try(i + 1, taken))
            taken[j] = nil
         end
      end
      return best
   end
   return try(1, {})
end

it("as many partners are found as there can be", function()
   math.randomseed(7)
   for _ = 1, 200 do
      local n, m, of = math.random(0, 5), math.random(0, 5), {}
      for i = 1, n * m do of[i] = math.random() < 0.35 end
      local function fits(i, j) return of[(i - 1) * m + j] end
      local partner_of, taken_by = matching.match(n, m, fits)
      local count = 0
      for i, j in pairs(partner_of) do
         assert.is_true(fits(i, j))
         assert.equal(i, taken_by[j])
         count = count + 1
      end
      assert.equal(count_pairs(n, m, fits), count)
   end
end)
