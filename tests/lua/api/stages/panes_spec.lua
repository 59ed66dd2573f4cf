-- Goal: a record goes to the slot of its pane and key, unless it is late; slots are found again
-- without C. Method: the text of loops; slots that a fake engine gives.
local half = require "half"
local abi = require "tidemill.abi"
local codegen = require "tidemill.compile.codegen"

local KEYED = "local keyed = values:event_time(print):map_to_pair(print) "

local function has(text, ...)
   for _, wanted in ipairs { ... } do
      assert.truthy(text:find(wanted, 1, true), wanted .. "\nis not in\n" .. text)
   end
end

it("a record goes into its pane", function()
   has(half.loop(KEYED .. "keyed:sliding('10ms', '4ms'):count():print()"),
      "local p = time2 - time2 % 2", "if p < t1.needed_ms then is_late(time2) end",
      "local cache = t1_caches[p] or t1_open(p)",
      "local q = cache[k3] or t1_pane_slot(cache, p, k3)")
end)

it("a key stays bytes unless a function gets it", function()
   local function is_bytes(rest)
      local plan = half.plan("values:event_time(print):key_by('k')" .. rest .. ":print()")
      return plan.stages[1].takes_bytes == "keys"
   end
   assert.is_true(is_bytes(":tumbling('1s'):sum('n')"))
   assert.is_true(is_bytes(":session('1s'):reduce(function(a, b) return a + b end)"))
   assert.is_false(is_bytes(":tumbling('1s'):sum(function(v, k) return k end)"))
   assert.is_false(is_bytes(":session('1s'):top(2, function(...) return select(2, ...) end)"))
   assert.is_false(is_bytes(":running():aggregate { init = function(k) return k end, "
      .. "add = function() end, merge = function() end }"))
   assert.is_false(is_bytes(":tumbling('1d', { zone = function(k) return k end }):count()"))
end)

it("a day of a place is looked up once", function()
   has(half.loop(KEYED .. "keyed:tumbling('1d', {zone = 'UTC'}):count():print()"),
      "local p = period1.place_ms",
      "if time2 < period1.from_ms or time2 >= period1.to_ms then p = period1_find(time2) end")
end)

it("late records can be dropped", function()
   local plan = half.plan(KEYED .. "keyed:tumbling('10ms'):count():print()",
      { overrides = { late = "drop" } })
   has(table.concat(codegen.generate(plan, plan.segments[1], false).lines, " "),
      "if cnt[5].late == 0 then is_late(time2) end cnt[5].late = cnt[5].late + 1 goto next0")
end)

it("a table of panes remembers slots until there are many", function()
   local calls = 0
   local kept = abi.C
   abi.C = setmetatable({
      mill_pane_string = function(_, p, k)
         calls = calls + 1
         return k == "long" and 0 or p * 10 + #k
      end,
      mill_pane_key = function() return 1 end,
   }, { __index = kept })
   local fresh = half.load_again("tidemill.api.stages.panes")
   abi.C = kept
   local part = fresh.make_slots({
      key = half.buffer().pointer, plan = { stage_of = {} },
      table = function() return { pointer = 1 } end,
   }, {})
   local cache = part.caches[5] or part.open(5)
   assert.equal(51, part.pane_slot(cache, 5, "a"))
   assert.equal(51, cache.a)
   assert.equal(cache, part.caches[5])
   assert.equal("the key is longer than 64 KiB", half.failure(part.pane_slot, cache, 5, "long"))
   for i = 1, 70000 do part.pane_slot(cache, 5, "k" .. i) end
   assert.is_true(cache.k8000 ~= nil and cache.k9000 == nil) -- only the first strings
   for i = 1, 70000 do part.pane_slot(cache, 5, i) end
   assert.is_nil(part.caches[5]) -- it was full, and began anew
   cache = part.open(5)
   part.pane_slot(cache, 5, "b")
   assert.is_nil(cache.b) -- but not at once
   for p = 1, 200 do part.open(p) end
   local panes = 0
   for _ in pairs(part.caches) do panes = panes + 1 end
   assert.is_true(panes <= 64)
   part.forget()
   assert.is_nil(next(part.caches))
   assert.is_true(calls > 70000)
end)
