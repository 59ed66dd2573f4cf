-- Goal: each way of changing captured state gets a warning, at the start or while the job runs, and
-- reading gets none. Method: maps get the same record again and again. They have state exactly if
-- their results differ.
local half = require "half"
require "fake_engine"
local doubts = require "tidemill.api.doubts"
local launch = require "tidemill.tools.launch"
local watch = require "tidemill.compile.watch"

local HEAD = [[
local mill = require "tidemill"
local job, T, n = mill.job("j"), { n = 0, deep = { { n = 0 } } }, 0
local function bump(t) t.n = t.n + 1 return t.n end
local function with(name, f) return setmetatable({}, { [name] = f }) end
local function aside(f, ...) return coroutine.wrap(f)(...) end
]]
local MODULE = "local n = 0 return { n = 0, count = function() n = n + 1 return n end }"
local PLUGIN = "require('m').n = 7 return { twice = function(x) return 2 * x end }"
local ROWS = "local R = {} for i = 1, 20000 do R[i] = { n = 0 } end "
local ARRAY = "local ffi = require 'ffi' local A = ffi.new('struct { int n; }[?]', 9000) \z
   local cast, fill = ffi.cast, ffi.fill " -- busted puts functions with a state into `ffi`
local BUFFER = "local B = require('string.buffer').new() "

--- @return boolean has_state, string warnings
local function try(setup, body, second)
   local spec = { path = "job.lua", args = {}, overrides = {},
      allow = { ffi = setup:find("ffi") and true, require = setup:find("buffer") and true },
      modules = { m = { path = "m.lua", text = MODULE }, p = { path = "p.lua", text = PLUGIN } },
      text = ("%s %s job:queue_stream({}):map(function(e) %s end):map(function(e) %s end)\z
         :print() return job"):format(HEAD, setup, body, second or "return e") }
   local plan = half.with_own_strings(launch.plan, spec)
   local said, say, nodes = launch.warnings(plan, spec), doubts.say, plan.job.nodes
   local check = watch.make(plan) or type
   local function run() return nodes[3].fn(nodes[2].fn { n = 1 }) end
   function doubts.say(_, text) said[#said + 1] = text end
   local first, last = run(), run()
   collectgarbage()
   check(true)
   doubts.say = say
   return first ~= last, table.concat(said, "\n")
end

local function through(name, use)
   return { "T", ("local o = with(%q, function() return bump(T) end)"):format(name), use }
end

for _, way in ipairs {
   { "n", "", "n = n + 1 return n" },
   { "T", "", "table.insert(T, 1) return #T" },
   { "T", "", "return bump(T.deep[1])" },
   { "T", "", "rawset(T, 'n', rawget(T, 'n') + 1) return T.n" },
   { "T", "", "return select(2, pcall(bump, T))" },
   { "G", "G = 0", "G = G + 1 return G" },
   { "G", "", "G = (G or 0) + 1 return G" },
   { "G", "function keep(v) G = v end", "local old = G keep(e.n) return old" },
   { "_G", "", "_G.x = (_G.x or 0) + 1 return x" },
   { "G", "G = { n = 0 }", "return aside(bump, G)" },
   { "_G", "", "return load('G = (G or 0) + 1 return G')()" },
   { "G", "G = { n = 0 }", "return load('G.n = G.n + 1 return G.n')()" },
   { "T", "", "return aside(bump, T)" },
   { "T", "", "return aside(bump, T.deep[1])" },
   { "T", "", "return select(2, coroutine.resume(coroutine.create(bump), T))" },
   { "T", "", "return bump(aside(function() coroutine.yield(T) end))" },
   { "T", "", "local old = getmetatable(T) aside(setmetatable, T, {}) return old" },
   { "co", "local co = coroutine.wrap(function() for i = 1, 9 do coroutine.yield(i) end end)",
      "return co()" },
   { "co", "local co = coroutine.wrap(function() for i = 1, 9 do coroutine.yield(i) end end) \z
      local o = with('__unm', function() return co() end)", "return -o" },
   { "word", "local word = ('a b c'):gmatch('%a')", "return word()" },
   { "T", "T.word = ('a b c'):gmatch('%a')", "for w in T.word do return w end" },
   { "word", "local word = ('a b c'):gmatch('%a') \z
      local o = with('__unm', function() return word() end)", "return -o" },
   through("__add", "return o + 1"), through("__concat", "return o .. 'x'"),
   through("__call", "return o()"), through("__index", "return o.x"),
   through("__tostring", "return tostring(o)"), through("__lt", "return o < o and T.n"),
   { "n", "local o = with('__mul', function() n = n + 1 return n end)", "return o * 2" },
   { "G", "local o = with('__mul', function() G = (G or 0) + 1 return G end)", "return o * 2" },
   { "T", "setmetatable(T, { __unm = bump })", "return -T" },
   { "T", "local meta = { __newindex = function() bump(T) end }",
      "setmetatable({}, meta).x = 1 return T.n" },
   { "o", "local o = setmetatable({}, { n = 0 })", "return bump(getmetatable(o))" },
   { "K", "local K = { [{ n = 0 }] = true }", "return aside(bump, (next(K)))" },
   { "m", "require 'm'", "return bump(require 'm')" },
   { "n", "require 'm'", "return require('m').count()" },
   { "T", "", "return T", "return bump(e)" },
   { "T", "", "return { of = T.deep }", "table.insert(e.of, 1) return #e.of" },
   { "W", "local W = setmetatable({ n = 0 }, { __mode = 'k' })", "return aside(bump, W)" },
   { "W", "local W = setmetatable({ { n = 0 } }, { __mode = 'k' })", "return W[1]",
      "return bump(e)" },
   { "T", "T.sum = mill.decimal('0.5')",
      "return aside(function(t) t.sum = t.sum + 1 return t.sum end, T)" },
   { "m", "", "return bump(require 'm')" },
   { "n", "", "return require('m').count()" },
   { "R", ROWS, "return aside(bump, R[19999])" },
   { "R", ROWS, "local k = 19999 + e.n return R[k]", "return bump(e)" },
   { "R", ROWS .. "R[20000].of = { n = 0 }", "return R[19999 + e.n].of", "return bump(e)" },
   { "R", ROWS .. "R[20000].n = { n = 0 }", "return bump(e.own or R[19999 + e.n].n)" },
   { "T", ROWS .. "R[20000].f = function() return bump(T) end", "return R[19999 + e.n].f()" },
   { "R", "local R = {} for i = 1, 200000 do R[i] = 0 end",
      "return aside(function(t) t[199999] = t[199999] + 1 return t[199999] end, R)" },
   { "A", ARRAY, "A[0].n = A[0].n + 1 return A[0].n" },
   { "A", ARRAY, "return bump(A[8999])" },
   { "A", ARRAY, "return aside(bump, A[8999])" },
   { "A", ARRAY, "return A[1]", "return bump(e)" },
   { "A", ARRAY, "fill(A, 1, A[0].n + 1) return A[0].n" },
   { "A", ARRAY, "return bump(cast('struct { int n; } *', A))" },
   { "T", ARRAY .. "T.one = ffi.new('struct { int n; }')", "return aside(bump, T.one)" },
   { "P", ARRAY .. "local P = A + 1 _G.keep = A", "return bump(P)" },
   { "P", ARRAY .. "local P = ffi.new('char *[2]')",
      "fill(P, 1, cast('char *', P)[0] + 1) return cast('char *', P)[0]" },
   { "T", ARRAY .. "T.one = ffi.metatype('struct { int n; }', \z
      { __eq = function(a, b) return a.n == b.n end })()", "return aside(bump, T.one)" },
   { "B", BUFFER, "return #B:put('x')" },
   { "B", "do local B = 0 end -- lint: ignore T103\n" .. BUFFER, "return #B:put('x')" },
   { "G", "do local G = 0 end -- lint: ignore T103\n G = { n = 0 }", "return aside(bump, G)" },
   { "R", ARRAY .. ROWS .. "R[20000].far = { A }",
      "local a = R[19999 + e.n].far[1] fill(a, 1, a[0].n + 1) return a[0].n" },
} do
   it(("noticed: %s %s"):format(way[2]:gsub("\n", " "), way[3]), function()
      local has_state, said = try(unpack(way, 2))
      assert.is_true(has_state)
      assert.matches(('^[^\n]*the captured variable "%s"[^\n]*$'):format(way[1]), said)
   end)
end

it("a reported variable does not hide another of the same name", function()
   local _, said = try("local f do local T = { n = 0 } function f() bump(T) end end",
      "f() local s = e.own or { t = T } s.t.n = 1")
   assert.equal(2, select(2, said:gsub('"T"', "")))
end)

for _, way in ipairs {
   { "", "return aside(bump, e) + T.n" },
   { "", "return aside(bump, mill.copy(T))" },
   { "", "tmp, unused = e.n, 1 return aside(function() return tmp end)" },
   { "", "words = words or { 'a' } return words[1]" },
   { "", "for w in ('a b'):gmatch('%a') do return w end" },
   { "T.nan = 0 / 0 local o = with('__add', function() return T.n end)", "return o + 1" },
   { "local re = mill.regex('(a+)')", "return aside(function() return re:match('baa') end)" },
   { "", "return aside(function() return #mill.json.encode(T) + math.floor(os.time()) end)" },
   { "local weak = setmetatable({ {} }, { __mode = 'v' })", "return aside(type, weak)" },
   { "local W = setmetatable({ [{}] = 1, { 2 } }, { __mode = 'kv' })", "return aside(type, W)" },
   { ROWS .. "R[20000] = setmetatable({ {} }, { __mode = 'v' })", "return aside(type, R)" },
   { ROWS, "return aside(function() return R[20000].n end)" },
   { ROWS, "return { n = R[e.n].n }", "return bump(e)" },
   { ARRAY, "return A[e.n].n + aside(cast, 'int *', A)[0]" },
   { ARRAY .. "T = { ffi.typeof('int[9]'), ffi.new('int', 7), ffi.cast('int *', 8), ffi.C, \z
      ffi.cast('struct { int n; } *', 8)[0], ffi.cast('int (*)[2]', 8), \z
      ffi.new('int *const', cast('int *', 8)) }", "return aside(type, T)" },
   { ARRAY .. "for i = 1, 20000 do T[i] = { data = A } end", "return aside(type, T)" },
   { ARRAY .. "for i = 1, 600000 do T[i] = i end", "return ('%d'):format(T[e.n])" },
   { BUFFER .. "--[[ -- lint: ignore T103 ]]", "return B:reset():put(e.n):tostring()" },
   { "-- lint: ignore T103\n" .. BUFFER, "return B:reset():put(e.n):tostring()" },
   { ARRAY .. "local re = mill.regex('(a+)')", "return (re:match(mill.json.encode(e) .. 'a'))" },
   { BUFFER .. "B:put('x')", "return B:tostring()" },
   { "", "return require('m').n" },
   { "", "return require('p').twice(e.n)" },
   { "", "return load('return 1')()" },
   { "", "return { n = T.n }", "return bump(e)" },
} do
   it(("no alarm: %s %s"):format(way[1]:gsub("\n", " "), way[2]), function()
      assert.same({ false, "" }, { try(unpack(way)) })
   end)
end
