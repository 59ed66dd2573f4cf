-- Goal: a function is found if it counts on one table in two places of its state. Method: it runs
-- with a state that stays in memory, and with one that is copied between the calls.
require "half"
local aliases = require "tidemill.compile.aliases"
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
      "local z = { n = 0 } s.t = s.t or { z, z } s.t[1].n = s.t[1].n + 1 s.t[2].id = id",
      "s.a = s.a or { n = 0 } s.b = s.b or s.a s.a.n = s.a.n + 1",
      "local z = {} for i = 1, 2 do s.rows[i] = s.rows[i] or z end table.insert(s.rows[2], id)",
      "local function put(t, r) t.x = t.x or r end local r = { ids = {} } put(s, r) put(s.by, r) \z
         for _, one in pairs(s.by) do table.insert(one.ids, id) end",
      "local z = {} s.a = s.a or { b = { c = { d = { z, z } } } } table.insert(s.a.b.c.d[1], id)",
   },
   [false] = {
      "local r = { id = id } s.first = s.first or r s.last = r",
      "local r = s.by[id] or { n = 0 } r.n = r.n + 1 s.by[id] = r s.last = { n = r.n }",
      "local r = { id = id } table.insert(s.rows, r) s.last = r \z
         s.by[id] = s.by[id] or { n = 0 } s.by[id].n = s.by[id].n + 1",
      "if id == 'b' or not s.now then s.old = s.now s.now = { n = 0 } end s.now.n = s.now.n + 1",
      "local r = s.now if not r then r = { n = 0 } s.now = r end r.n = r.n + 1 \z
         if id == 'b' then table.insert(s.rows, r) s.now = nil end",
      "local r = { n = 0 } if id == 'a' then s.a = r else s.b = r end s.a.n = s.a.n + 1",
   },
} do
   for _, body in ipairs(bodies) do
      it(body, function()
         local f = assert(loadstring("return function(s, id) " .. body .. " end"))()
         local changes, is_found = summary.of(f):inner_changes(), false
         local stored = state_after(f, function(s)
            is_found = is_found or aliases.find(s, changes) ~= nil
            return copy(s)
         end)
         assert.equal(is_split, not compare(stored, copy(state_after(f))))
         assert.equal(is_split, is_found)
      end)
   end
end
