-- Goal: a function is found if it counts on one table in two places of its state. Method: it runs
-- with a state that stays in memory, and with one that is copied between the calls.
require "half"
local compare = require("luassert.util").deepcompare
local summary = require "tidemill.analysis.summary"

local function copy(v)
   if type(v) ~= "table" then return v end
   local made = {}
   for key, member in pairs(v) do made[key] = copy(member) end
   return made
end

local function state_after(f, store)
   local s = { by = {}, rows = {} }
   for _, id in ipairs { "a", "a", "b", "a" } do
      f(s, id)
      if store then s = store(s) end
   end
   return s
end

for is_split, bodies in pairs {
   [true] = {
      "local r = s.by[id] if not r then r = { n = 0 } s.by[id] = r table.insert(s.rows, r) end \z
         r.n = r.n + 1",
      "local z = { n = 0 } s.a = s.a or z s.b = s.b or z s.a.n = s.a.n + 1",
   },
   [false] = {
      "local r = { id = id } s.first = s.first or r s.last = r",
      "local r = s.by[id] or { n = 0 } r.n = r.n + 1 s.by[id] = r s.last = r",
      "if id == 'b' or not s.now then s.old = s.now s.now = { n = 0 } end s.now.n = s.now.n + 1",
      "local r = s.now if not r then r = { n = 0 } s.now = r end r.n = r.n + 1 \z
         if id == 'b' then table.insert(s.rows, r) s.now = nil end",
      "local r = { n = 0 } if id == 'a' then s.a = r else s.b = r end s.a.n = s.a.n + 1",
   },
} do
   for _, body in ipairs(bodies) do
      it(body, function()
         local f = assert(loadstring("return function(s, id) " .. body .. " end"))()
         assert.equal(is_split, not compare(state_after(f, copy), state_after(f)))
         assert.equal(is_split, summary.of(f):aliases()[1] ~= nil)
      end)
   end
end
