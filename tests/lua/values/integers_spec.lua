-- Goal: with tools/luajit/integers.patch, whole numbers are exact, interpreted and compiled.
-- Method: a list of values whose texts and order are written down here. Each check is a loop over
-- pairs of them, in an order that makes its traces meet all kinds.
local half = require "half"
local ffi = require "ffi"
local integers = require "tidemill.values.integers"

-- Ascending. Each has its text, then the ways to have it. A number beyond 2^53 has no exact text.
local ASCENDING = {
   { false, -math.huge },
   { false, -2 ^ 64 },
   { "-9223372036854775808", -9223372036854775807LL - 1 },
   { "-9007199254740993", -9007199254740993LL },
   { "-9007199254740992", -9007199254740992LL, -2 ^ 53 },
   { "-100000000000000", -100000000000000LL, -1e14 },
   { "-1", -1LL, -1 },
   { "-0.5", -0.5 },
   { "0", 0LL, 0ULL, 0 },
   { "2", 2LL, 2ULL, 2 },
   { "2.5", 2.5 },
   { "1e+14", 100000000000000.5 },
   { "5200300400500601", 5200300400500601LL, 5200300400500601ULL, 5200300400500601 },
   { "9007199254740992", 9007199254740992LL, 9007199254740992ULL, 2 ^ 53 },
   { "9007199254740993", 9007199254740993LL, 9007199254740993ULL },
   { "1152921504606846975", 1152921504606846975LL },
   { "1152921504606846976", 1152921504606846976LL, 1152921504606846976ULL },
   { "9223372036854775807", 9223372036854775807LL, 9223372036854775807ULL },
   { false, 2 ^ 63 },
   { "9223372036854775809", 9223372036854775809ULL },
   { "18446744073709551615", 18446744073709551615ULL },
   { "1.844674407371e+19", 2 ^ 64 },
   { false, math.huge },
}

local ALL = {}
for rank, ways in ipairs(ASCENDING) do
   for i = 2, #ways do ALL[#ALL + 1] = { value = ways[i], text = ways[1], rank = rank } end
end

--- Run the text of a check of x and y, whose values are a and b. `a + 0` makes a new object.
local function holds(condition)
   for _, mode in ipairs { jit.off, jit.on } do
      for start = 1, mode == jit.on and 6 or 1 do
         local run = assert(loadstring(([[
            local all, start = ...
            for n = 0, #all * #all - 1 do
               local x = all[(math.floor(n / #all) + start * 7) %% #all + 1]
               local y = all[(n + start * 5) %% #all + 1]
               for _ = 1, n %% 97 == 0 and 70 or 3 do
                  local a, b = x.value + 0, y.value + 0
                  if not (%s) then return tostring(a) .. " and " .. tostring(b) end
               end
            end]]):format(condition)))
         mode(run, true)
         assert.is_nil(run(ALL, start), condition)
         jit.flush()
      end
   end
end

describe("whole numbers", function()
   it("become text with all their digits", function()
      for _, text in ipairs {
         'tostring(a) .. "/" .. tostring(b)', 'a .. "/" .. b', '("%s/%s"):format(a, b)',
         'table.concat({ a, b }, "/")', '(a .. "") .. ("/" .. b)',
      } do
         holds(('not (x.text and y.text) or %s == x.text .. "/" .. y.text'):format(text))
      end
      holds("not (x.text and y.text) or a .. b == x.text .. y.text")
      holds('type(a) ~= "cdata" or ("%d"):format(a) == x.text')
      assert.equal("5.2003004005006e+15", ("%.14g"):format(5200300400500601))
      assert.equal("+7", ("%+d"):format(7ULL))
      assert.equal("-7 5200300400500601", require("string.buffer").new()
         :put(-7LL, " ", 5200300400500601):get())
      assert.is_false(pcall(function() return 1LL .. {} end))
   end)

   it("are compared by their values, whatever their types", function()
      holds("(a < b) == (x.rank < y.rank)")
      holds("(a <= b) == (x.rank <= y.rank)")
      holds("(a == b) == (x.rank == y.rank)")
      holds("a < math.huge == (x.rank < 23) and a > -1 == (x.rank > 7) and (a == 2.5) == "
         .. "(x.rank == 11) and not (a < 0 / 0 or a >= 0 / 0)")
      holds("math.max(a, b) == (x.rank > y.rank and a or b)")
      holds("math.min(1 / 0, a, b) == (x.rank < y.rank and a or b)")
   end)

   it("are numbers in * and / with a fraction", function()
      holds("a * 0.5 == tonumber(a) / 2 and 0.25 * a == tonumber(a) / 4")
      holds("a / 0.5 == tonumber(a) * 2 and 0.5 / a == 0.5 / tonumber(a)")
      holds('type(a) ~= "cdata" or type(b) ~= "number" or type(a * b) == '
         .. '(b == math.floor(b) and "cdata" or "number")')
      assert.equal("1715594400123 738529527931260002",
         1715594400123456789LL / 1e6 .. " " .. 369264763965630001LL * 2)
   end)

   it("are sorted", function()
      local list = {}
      for i = 1, #ALL do list[i] = ALL[i * 101 % #ALL + 1].value end
      table.sort(list)
      for i = 1, #ALL do assert.is_true(list[i] == ALL[i].value) end
   end)

   it("are one key if they are equal", function()
      holds("(({ [a] = true })[b] or false) == (x.rank == y.rank)")
      holds("(rawget(rawset({ 0, 0 }, a, 1), b) == 1) == (x.rank == y.rank)")
      holds("next({ [a] = 1 }) == a and next({ [a] = 1 }, a + 0) == nil")
      assert.equal("number", type((next { [5ULL] = true })))
      assert.is_true(ffi.istype("int64_t", (next { [2ULL ^ 60] = true })))
   end)

   it("reach metamethods as they were given", function()
      local t = setmetatable({}, { __index = function(_, key) return key end })
      for i = 1, 300 do
         assert(ffi.istype("uint64_t", t[i + 0ULL]) and t[2LL ^ 60 + i] == 2LL ^ 60 + i)
      end
   end)

   it("stay keys while others are collected", function()
      local ids, texts, weak = {}, {}, setmetatable({}, { __mode = "k" })
      weak[2LL ^ 61] = true
      local x = 1
      for i = 1, 200000 do
         x = x * 16807 % 2147483647
         local id = 2LL ^ 60 + x % (i % 50000 < 25000 and 5000 or 50)
         local text = tostring(id)
         if ids[id] ~= texts[text] then error(text) end
         local value = x % 3 ~= 0 and i or nil
         ids[id], texts[text] = value, value
         if i % 30000 == 0 then ids, texts = {}, {} end
      end
      collectgarbage()
      for id, value in pairs(ids) do assert.equal(texts[tostring(id)], value) end
      assert.is_true(weak[2LL ^ 61])
   end)

   it("leave nothing behind", function()
      collectgarbage()
      local before = collectgarbage("count")
      for i = 1, 200000 do
         assert(next { [2LL ^ 60 + i] = true })
         -- Else the heap of other specs decides how many there are at a time.
         if i % 20000 == 0 then collectgarbage() end
      end
      collectgarbage()
      assert.is_true(collectgarbage("count") < before + 2048)
   end)

   it("do not end a trace", function()
      local events, math, tostring = {}, math, tostring -- busted's globals do not compile
      local function note(what) events[#events + 1] = what end
      local function run()
         local seen, best, size = {}, 0, 0
         for i = 1, 300 do
            local id = 2LL ^ 60 + i
            seen[id] = (seen[id] or 0) + 1
            best = math.max(best, id)
            size = size + #("a" .. id .. ("%s"):format(id) .. tostring(id))
         end
         return best, size + seen[best]
      end
      local best, size
      half.compile_afresh(function()
         jit.attach(note, "trace")
         best, size = run()
         jit.attach(note)
      end)
      assert.same({ "1152921504606847276", 300 * 58 + 1 }, { tostring(best), size })
      assert.same({ "start", "stop" }, events)
      assert.equal("loop", require("jit.util").traceinfo(1).linktype)
   end)
end)

it("an integer has the form of those in records, and a literal that keeps its type", function()
   assert.equal("number", type(integers.plain(2ULL ^ 53)))
   assert.equal("9007199254740993LL", integers.literal(integers.plain(9007199254740993ULL)))
   assert.equal("9223372036854775808ULL", integers.literal(integers.plain(2ULL ^ 63)))
end)
