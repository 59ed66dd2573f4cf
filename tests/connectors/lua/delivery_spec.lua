-- Goal: each row is taken once and in the order of its key, or is refused only if it is at fault.
-- Method: played rounds against targets that are tables, by hand and from seeds.
local rounds = require "played_rounds"

local rows, numbers = rounds.rows, rounds.numbers

--- It takes a call whole, or rejects it without a hint.
local function picky(is_bad, is_once, key)
   local target = { taken = {}, calls = 0 }
   return rounds.open({ key = key, send = function(_, list, batch)
      target.calls = target.calls + 1
      for _, row in ipairs(list) do
         if target.is_broken or is_bad(row.n) then return batch:reject("no") end
      end
      for _, row in ipairs(list) do table.insert(target.taken, row.n) end
   end }, is_once), target
end

local function sorted(list)
   table.sort(list)
   return list
end

it("a row that waits holds back only its key, and a round ends once all keys are held", function()
   local taken, is_full, calls = {}, true, 0
   local r = rounds.open { send = function(_, list, batch)
      calls = calls + 1
      for i, row in ipairs(list) do
         if batch:waits(i) then assert.equal("1", row.key)
         elseif is_full and row.key == "1" then batch:retry(i, "full")
         else table.insert(taken, row.n) end
      end
   end }
   for first = 1, 17, 4 do r:add(rows(first, first + 3, function(n) return n % 2 end)) end
   assert.same({ 2, 4, 6, 8, 10, 12, 14, 16, 18, 20 }, taken)
   assert.matches("^full; these rows wait", r.warnings.retried_rows)
   calls, taken = 0, {}
   assert.same({ 10, 3, true }, { r:run(3):waiting(), calls, r.session.ends_round })
   is_full = false
   assert.equal(0, r:run():waiting())
   assert.same({ 1, 3, 5, 7, 9, 11, 13, 15, 17, 19 }, taken)
end)

it("a broken target gets no row refused, few calls, and all rows in order later", function()
   local r, target = picky(function() return false end)
   r:add(rows(1, 10))
   target.is_broken, target.calls = true, 0
   for first = 11, 5010, 1000 do r:add(rows(first, first + 999)) end
   assert.same({ 5000, {} }, { r:run(40):waiting(), r.refused })
   assert.is_true(target.calls < 41 * 70)
   assert.matches("refuses each row", r.warnings.retried_rows)
   target.is_broken = false
   assert.same({ 0, numbers(rows(1, 5010)) }, { r:add(rows(5011, 5010)):run():waiting(),
      target.taken })
end)

it("batches of bad rows wait until a later row shows that the target works", function()
   local r, target = picky(function(n) return n <= 300 end)
   for first = 1, 300, 10 do r:add(rows(first, first + 9)) end
   assert.same({}, r:run(30).refused)
   assert.equal(0, r:add(rows(301, 302)):run(3):waiting())
   assert.same({ numbers(rows(1, 300)), { 301, 302 } }, { numbers(r.refused), target.taken })
end)

it("a probe that passes an older row of its key is sent again after it", function()
   local r, target = picky(function(n) return n == 1 end, false, print)
   r:add(rows(1, 1, function() return "a" end)):add(rows(2, 3, function() return "a" end)):run(2)
   assert.same({ { 1 }, { 2, 2, 3 } }, { numbers(r.refused), target.taken })
end)

it("a probe is reported if it has passed a good row of its key", function()
   local function passed(is_bad)
      local r, target = picky(is_bad)
      r:add(rows(1, 3, function() return "a" end)):run(2)
      return { target.taken, r.warnings.overtaken_rows ~= nil }
   end
   assert.same({ { 2, 3 }, false }, passed(function(n) return n == 1 end))
   local calls = 0
   assert.same({ { 2, 1, 3 }, true }, passed(function()
      calls = calls + 1
      return calls <= 3
   end))
end)

it("from seeds: a target that rejects at random swaps no rows of a key without a word", function()
   local swaps = 0
   for seed = 1, 1500 do
      math.randomseed(seed)
      local r, target = picky(function() return math.random() < 0.6 end)
      local function key_of(n) return n % (2 + seed % 3) end
      for first = 1, 7, 3 do r:add(rows(first, first + 2, key_of)) end
      r:run(20)
      local last, has_swap = {}, false
      for _, n in ipairs(target.taken) do
         has_swap, last[key_of(n)] = has_swap or n < (last[key_of(n)] or 0), n
      end
      assert.same({ seed, has_swap }, { seed, r.warnings.overtaken_rows ~= nil })
      swaps = swaps + (has_swap and 1 or 0)
   end
   assert.is_true(swaps > 0)
end)

it("a probe that has passed a row of its key is reported after a restart too", function()
   for _, is_good in ipairs { true, false } do
      for _, later in ipairs { "same batch", "next batch" } do
         local is_restarted = false
         local r, target
         r, target = picky(function(n)
            assert(is_restarted or not target.taken[1], "cut off right after the probe")
            return n == 1 and not (is_restarted and is_good)
         end)
         local function a() return "a" end
         if later == "same batch" then r:add(rows(1, 2, a)) else r:add(rows(1, 1, a)) end
         if later == "next batch" then r:add(rows(2, 2, a)):run() end
         assert.same({ 2 }, target.taken)
         r.restart()
         is_restarted = true
         assert.equal(0, r:run():add(rows(3, 3, a)):run(3):waiting())
         assert.same({ is_good and { 2, 1, 3 } or { 2, 3 }, is_good },
            { target.taken, r.warnings.overtaken_rows ~= nil })
      end
   end
end)

it("a target that breaks at any call of a halving costs no good row", function()
   for _, key in ipairs { false, print } do
      for calls = 1, 30 do
         local last_call = calls
         local r, target
         r, target = picky(function(n) return n == 9 or n == 30 or target.calls > last_call end,
            false, key or nil)
         r:add(rows(1, 40, tostring)):add(rows(41, 50, tostring)):run(40)
         last_call = math.huge
         r:run(3)
         assert.same({ 0, { 9, 30 }, 48 }, { r:waiting(), numbers(r.refused), #target.taken })
      end
   end
end)

it("one row without a witness is refused only at the end, by a target that has worked", function()
   local r = picky(function(n) return n > 1 end, true)
   assert.equal(1, r:add(rows(1, 1)):add(rows(2, 2)):run(60):waiting())
   r = picky(function(n) return n > 1 end, true)
   r.is_last = true
   assert.equal(0, r:add(rows(1, 1)):add(rows(2, 2)):run(10):waiting())
   r = picky(function() return true end, true)
   r.is_last = true
   assert.same({ 1, {} }, { r:add(rows(1, 1)):run(16):waiting(), r.refused })
   assert.matches("refuses each row", r.failure)
end)

it("up to eight rows at the end are refused, however the rows fall into batches", function()
   for bad = 2, 9 do
      for _, size in ipairs { 1, 3, 100 } do
         local r, target = picky(function(n) return n > 4 end, true)
         r.is_last = true
         for first = 1, 4 + bad, size do r:add(rows(first, math.min(first + size - 1, 4 + bad))) end
         assert.same({ bad > 8 and bad or 0, bad > 8 and {} or numbers(rows(5, 4 + bad)) },
            { r:run(12):waiting(), numbers(r.refused) })
         assert.same({ 1, 2, 3, 4 }, target.taken)
      end
   end
end)

it("after rows were refused without a witness, the next rows wait for one", function()
   local r = picky(function(n) return n > 1 end)
   r.is_last = true
   r:add(rows(1, 3))
   for _ = 1, 40 do
      if r:waiting() > 0 then r:run() end
   end
   assert.same({ 2, { 2, 3 } }, { r:add(rows(4, 5)):run(60):waiting(), numbers(r.refused) })
end)

it("a recipient that has a newer row of a key never gets the older one as a witness", function()
   local stored, is_full = {}, true
   local r = rounds.open({ key = print, recipients = function() return { "a", "b" } end,
      send = function(_, list, batch)
         for _, name in ipairs(batch.recipients) do
            if name == "b" and is_full then
               batch:retry_recipient(name, "full")
            elseif name == "b" and list[1].n > 1 then
               return batch:reject("no")
            else
               stored[name] = list[1].n
            end
         end
      end }, true)
   for n = 1, 3 do r:add(rows(n, n, function() return "k" end)) end
   is_full, r.is_last = false, true
   assert.same({ 0, { a = 3, b = 1 } }, { r:run(14):waiting(), stored })
end)

it("at the end, a target that replaces rows gets its last row again as the witness", function()
   for _, is_broken in ipairs { false, true } do
      local r, target = picky(function(n) return n > 2 end, true, print)
      r:add(rows(1, 2, tostring))
      target.is_broken, r.is_last = is_broken, true
      for first = 3, 83, 40 do r:add(rows(first, first + 39, tostring)) end
      assert.same(is_broken and { 120, 0 } or { 0, 120 }, { r:run(14):waiting(), #r.refused })
      for at, n in ipairs(target.taken) do assert.equal(math.min(at, 2), n) end
   end
end)

local function check_rows(seed, count, bad, taken, refused)
   local last, good, seen = {}, {}, {}
   for n = 1, count do good[#good + 1] = not bad[n] and n or nil end
   for _, row in ipairs(taken) do
      assert((last[row.key] or 0) < row.n, ("seed %d: row %d is too late"):format(seed, row.n))
      last[row.key] = row.n
   end
   for _, row in ipairs(refused) do seen[row.n] = true end
   assert.same({ seed, good, bad }, { seed, sorted(numbers(taken)), seen })
end

it("from seeds: full keys, bad rows, outages and restarts", function()
   for seed = 1, 300 do
      math.randomseed(seed)
      local random, taken, bad, full, is_calm, is_broken = math.random, {}, {}, {}, false, false
      local r = rounds.open { effect = "acts", send = function(_, list, batch)
         for _, row in ipairs(list) do
            if is_broken or bad[row.n] then return batch:reject("no") end
         end
         for i, row in ipairs(list) do
            assert(is_calm or random(60) > 1, "cut off")
            if full[row.key] and not is_calm then batch:retry(i, "full") end
            if not batch:waits(i) then
               table.insert(taken, row)
               batch:confirm(i)
            end
         end
      end }
      local count, share = 0, ({ 0, 0.05, 0.3 })[seed % 3 + 1]
      local function add(size, bad_share)
         for n = count + 1, count + size do bad[n] = random() < bad_share or nil end
         r:add(rows(count + 1, count + size, function() return random(5) end))
         count = count + size
      end
      for _ = 1, 12 do
         full[tostring(random(5))], is_broken = random(2) == 1, share == 0 and random(4) == 1
         add(random(20), share)
         r:run(random(0, 2))
         if random(8) == 1 then r.failure = r.restart() or "restarted" end
      end
      is_calm, is_broken = true, false
      while r:run(30):waiting() > 0 do
         assert(count < 400, seed)
         add(1, 0)
      end
      check_rows(seed, count, bad, taken, r.refused)
   end
end)

it("from seeds: through restarts, the newest row of a key comes last, or the job warns", function()
   for seed = 4001, 5500 do
      math.randomseed(seed)
      local replaces, is_calm = seed % 2 == 0, false
      local r, target = picky(function()
         assert(is_calm or math.random(12) > 1, "cut off")
         return not is_calm and math.random() < 0.6
      end, seed % 4 < 2, replaces and print or nil)
      for first = 1, 13, 3 do
         r.is_last = math.random(2) == 1
         r:add(rows(first, first + 2, function() return math.random(2) end)):run(math.random(0, 6))
         if math.random(2) == 1 then r.failure = r.restart() or "restarted" end
      end
      is_calm, r.is_last = true, false
      assert.equal(0, r:run(3):waiting())
      local last, newest = {}, {}
      for _, n in ipairs(target.taken) do
         local key = r.batches[math.ceil(n / 3)].rows[(n - 1) % 3 + 1].key
         last[key], newest[key] = n, math.max(newest[key] or 0, n)
      end
      for _, row in ipairs(r.refused) do
         if row.n == newest[row.key] then last[row.key] = row.n end -- its refusal is reported
      end
      if not r.warnings.overtaken_rows then assert.same({ seed, newest }, { seed, last }) end
   end
end)
