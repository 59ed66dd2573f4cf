-- Goal: each way of changing a captured table is found, and no way of only reading one is taken for
-- a change. Method: functions in a script, with one table `t` and some helpers.
local half = require "half"
local effects = require "tidemill.analysis.effects"

local HEAD = [[
local mill = require "tidemill"
local t = { n = 0, name = "x", list = {}, rows = { { n = 1 } } }
local LIMITS, zones = { low = 1, high = 2 }, mill.table("zones.csv", { key = "id" })
local push, lib, now = table.insert, table, mill.now
local function put(into, v) into[#into + 1] = v end
local function put_all(...) for i = 1, select("#", ...) do put(select(i, ...), 1) end end
local function same(...) return ... end
local function rows() return t.rows end
local function each(list, f) for _, v in ipairs(list) do f(v) end end
local function deep(v)
   if type(v) ~= "table" then return v end
   local copy = {}
   for key, member in pairs(v) do copy[key] = deep(member) end
   return copy
end
local function find(keys)
   for _, key in ipairs(type(keys) == "table" and keys or { keys }) do return t[key] end
end
local function merge(into, from)
   for k, v in pairs(from) do into[k] = type(v) == "table" and merge(into[k] or {}, v) or v end
   return into
end
local next_id, members = coroutine.wrap(print), { [{ n = 0 }] = true }
local Counter = {}
Counter.__index = Counter
function Counter.new(of) return setmetatable({ n = 0, of = of }, Counter) end
function Counter:add() self.n = self.n + 1 end
function Counter:get() return self.n end
function Counter:pass_on() put(self.of, 1) end
function Counter:__call() self:add() end
local counter, ways = Counter.new(), { put = put, same = same }
local memo = setmetatable({}, { __index = function(self, k) self[k] = k return k end })
]]

local function effects_of(body)
   local _, spec = half.load(HEAD .. "function f(e, other) " .. body .. " end return mill.job 'j'")
   return effects.of(spec.env.f)
end

local function changed_by(body)
   local names = {}
   for i, change in ipairs(effects_of(body).outer) do names[i] = change.name end
   return table.concat(names, " ")
end

it("each way of changing a captured table is found", function()
   for _, body in ipairs {
      "table.insert(t, e)", "table.remove(t)", "table.sort(t.list)", "table.move(t, 2, 3, 1)",
      "table.move(e, 1, 2, 1, t)", "rawset(t, e, 1)", "setmetatable(t, {})", "push(t, e)",
      "lib.insert(t, e)", "local add = table.insert add(t, e)", "return table.remove(t)",
      "local a = t local b = a b.n = 1", "t.rows[1].n = 2", "(e.a and t or {}).n = 1",
      "local a = {} if e then a = t end a.n = 1", "local a = { t } a[1].n = 1",
      "local a = { of = t } put(a.of, 1)", "put(t, e)", "put(t.list, e)",
      "ways.put(t, e)", "ways[e.way](t, e)", "same(t).n = 1", "rows()[1].n = 1",
      "local _, b = same(e, t) b.n = 1", "put_all(t.list, t)", "put(same(t, 1))",
      "for _, row in ipairs(t.rows) do row.n = 0 end", "for _, v in pairs(t) do put(v, 1) end",
      "for _, v in next, t.rows do v.n = 0 end", "local _, v = next(t.rows) v.n = 0",
      "rawget(t, 'list')[1] = 1", "unpack(t.rows).n = 1", "assert(t).n = 1",
      "pcall(table.insert, t, e)", "pcall(put, t, e)", "xpcall(put, print, t, e)",
      "local _, a = pcall(rows) a[1] = 1", "pcall(function() t.n = 1 end)",
      "each(t.rows, function(row) row.n = 0 end)", "e:gsub('.', function(c) t[c] = 1 end)",
      "local a = t e:gsub('.', function(c) a[c] = 1 end)", "return function() t.n = 1 end",
      "local a local function set() a = t end set() a.n = 1", "Counter.new(t):pass_on()",
      "local a = t while a.next do a = a.next end a.next = e",
      "local a = {} table.insert(a, t) a[1].n = 1", "local a = { same(t) } a[1].n = 1",
      "local a = {} for k, v in pairs(t) do a[k] = v end put(a.list, 1)",
      "local a = setmetatable({}, { __index = t }) put(a.list, 1)",
      "local function down(a, n) if n > 0 then down(a, n - 1) else a.n = 1 end end down(t, 3)",
      "local _, _, _, _, a = unpack(t.rows) a.n = 1",
      "local _, _, _, _, a = same(unpack(t.rows)) a.n = 1",
      "for a in pairs { [t] = true } do a.n = 1 end", "setmetatable({}, { __newindex = t }).n = 1",
      "find(e).n = 1", "local a = t[e.k] or {} a.n = 1", "table.insert(e.list or t.list, 1)",
      "local function row() local a = t[e] or {} t[e] = a return a end row().n = 1",
   } do
      assert.equal("t", changed_by(body), body)
   end
   for _, body in ipairs { "counter:add()", "counter()", "Counter.add(counter)" } do
      assert.equal("counter", changed_by(body), body)
   end
   assert.equal("memo", changed_by "return memo[e]")
   assert.equal("next_id", changed_by "return next_id()")
   assert.equal("members", changed_by "for member in pairs(members) do member.n = 1 end")
end)

it("table.clear is found once it is loaded", function()
   local f = half.as_script("local t, wipe = {}, ... return function() wipe(t) end",
      (require "table.clear"))
   assert.equal("t", effects.of(f).outer[1].name)
end)

it("reading a captured table, or changing a copy, is no change", function()
   for _, body in ipairs {
      "return t[e.k], #t.list, table.concat(t.list), unpack(t.list)", "return counter:get()",
      "local a = {} put(a, t) table.insert(a, t.n) table.sort(a) return a",
      "local a = table.move(t.list, 1, 2, 1, {}) a[1] = 0", "local a = { unpack(t.list) } a[1] = 0",
      "local a = mill.copy(t) a.n = 1 put(a.list, 1)", "local a = deep(t) a.n = 1 put(a.list, 1)",
      "local a = same({}) a.n = same(t).n", "local a = { of = t, own = {} } a.own.n = 1",
      "for _, row in ipairs(t.rows) do e[row] = row.n end", "Counter.new(t):add()",
      "local a = {} for k, v in pairs(LIMITS) do a[k] = v end put(a.list, 1)",
      "local a = {} for k, v in pairs(t) do a[k] = v end a.list = {} put(a.list, 1)",
      "local a = setmetatable({}, { __index = t }) a.n = 1 a.own = {} a.own.n = 1",
      "local a = Counter.new() a[#a + 1] = {} a[#a].n = 1",
      "local a = t a = {} a.n = 1", "local a = {} each(t.rows, function(row) put(a, row) end)",
      "e.rows[#e.rows + 1] = t.rows[1] e.counts[e.k] = 1", "e[1] = mill.null e[e.k].n = 1",
      "local s = other:get() s.rows[e.k] = t.rows[1] s.sums[e.k].n = 1 other:update(s)",
      "local n = 0 e:gsub('.', function() n = n + t.n end)", "for _ in pairs(memo) do end",
      "if e then local a e:gsub('.', function() a = a or {} put(a, 1) end) end math.floor(1)",
   } do
      assert.equal("", changed_by(body), body)
   end
end)

it("a write that may as well hit another table is not reported, but counts as possible", function()
   for _, body in ipairs {
      "local a = { of = t } a[e.k] = {} a[e.k].n = 1", "local a = { t, {} } a[e.i].n = 1",
      "local a = {} for k, v in pairs(t) do a[k] = v end a[e.k] = {} a[e.k].n = 1",
      "merge(merge({}, t), e)", "table.sort(e.list or t.list)", "deep(t).n = 1",
      "e.of = e.of or t table.sort(e.of)", "other(t).n = 1",
      "local _, a = pcall(error, t) a.n = 1", "setmetatable({}, { __call = rows })().n = 1",
      "local a = {} local function set() a = t end if e then return end set() put(a, 1)",
      "local a = {} for _ = 1, 2 do put(a, 1) e:gsub('.', function() a = t end) end",
   } do
      assert.equal("", changed_by(body), body)
      assert.is_true(effects_of(body).may_be_outer, body)
   end
end)

it("a change is placed where the variable is named", function()
   local line = select(2, HEAD:gsub("\n", "")) + 2
   local found = effects_of("local a = 1\nput(t, a)").outer
   assert.same({ { how = "writes into", id = found[1].id, name = "t", path = "job.lua",
      line = line, place = ("job.lua:%d:t"):format(line) } }, found)
end)

it("the arguments are found that it changes or keeps", function()
   local found = effects_of "put(other.list, 1) t.id = other.id put(t, e)"
   assert.same({ { [2] = true }, 1 }, { found.changes, #found.keeps[1], found.keeps[2] })
   found = effects_of "local a = { e, other } put(a, 1) return a"
   assert.same({ {}, {} }, { found.changes, found.keeps })
   assert.is_falsy(effects_of("local a = { e } a.n = 1 table.insert(a, 1)").changes_tables)
   assert.is_true(effects_of("for a in pairs { [e] = true } do a.n = 1 end").changes_tables)
end)

it("the clock and side tables are found, also in helpers", function()
   for _, body in ipairs { "return mill.now()", "return same(now)()", "return os.time()" } do
      assert.is_true(effects_of(body).reads_clock, body)
   end
   assert.is_truthy(next(effects_of("return same(zones)[e.id]").side_tables))
   local found = effects_of "return mill.copy(e), t[e.id]"
   assert.is_falsy(found.reads_clock or next(found.side_tables))
end)
