-- Goal: a function is found if it counts on one table in two places of its state. Method: it runs
-- with a state that stays in memory, and with one that is copied between the calls.
local half = require "half"
local aliases = require "tidemill.compile.aliases"
local compare = require("luassert.util").deepcompare
local doubts = require "tidemill.api.doubts"
local summary = require "tidemill.analysis.summary"
local values = require "tidemill.values.values"

local function copy(v)
   if type(v) ~= "table" then return v end
   local made = {}
   for key, member in pairs(v) do made[key] = copy(member) end
   return made
end

local function state_after(f, store)
   local s = { by = {}, rows = {} }
   for _, id in ipairs { "a", "a", "b", "a" } do
      s = f(s, id) or s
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
      "s.a = s.a or {} s.b = s.b or s.a s.same = s.a == s.b",
      "s.a = s.a or {} s.b = s.b or s.a s.same = rawequal(s.a, s.b)",
      "s.a = s.a or {} s.b = s.b or s.a local seen = { [s.a] = true } s.same = seen[s.b]",
      "if not s.t then s.t = { next = s.rows } elseif s.t.now then table.insert(s.t.now, id) \z
         else s = { by = s.by, rows = s.rows, t = { now = s.t.next } } end return s",
      "if not s.t then s.by.ids = {} s.t = { next = s.by } elseif s.t.now then s.t.now.ids.n = 1 \z
         else s = { by = s.by, t = { now = s.t.next } } end return s",
   },
   [false] = {
      "s.a = s.a or { id = id } s.b = s.b or s.a s.same = s.a.id == s.b.id and s.a ~= nil",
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
         local trees, is_found = summary.of(f):inner_uses(function() return false end), false
         local stored = state_after(f, function(s)
            is_found = is_found or aliases.find(s, trees) ~= nil
            return copy(s)
         end)
         assert.equal(is_split, not compare(stored, copy(state_after(f))))
         assert.equal(is_split, is_found)
      end)
   end
end

it("a key with other than plain characters is not shown", function()
   local r = {}
   assert.same({ "state.a", "state[...]" }, aliases.places_of({ a = r, ["\27[2J"] = r }, r))
end)

it("after many harmless aliases, the searches are sampled until the next batch", function()
   local say, find, control = stub(doubts, "say"), spy.on(aliases, "find"), { op = 1, time_ms = 1 }
   finally(function() say:revert() find:revert() values.watch_aliases() end)
   aliases.watch({ operators = { { node = { fn = function(s) s.a.n = 1 end } } } },
      { control = control, summary_of = summary.of })
   local r, buffer = {}, half.buffer()
   for _ = 1, 2000 do values.pack_kept(buffer.pointer, { r, r }, error) end
   assert.spy(find).called_less_than(1100)
   assert.stub(say).called(0)
   control.time_ms = 2
   values.pack_kept(buffer.pointer, { r, a = r }, error)
   assert.stub(say).called(1)
end)
