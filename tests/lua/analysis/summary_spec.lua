-- Goal: a function is tame only if nothing that it can call keeps anything.
local half = require "half"
local summary = require "tidemill.analysis.summary"

local seen = {} -- luacheck: ignore 241

-- The functions see only some of the globals: those of the specs are many, and not tame.
local ENV = { table = table, print = print, io = io, os = os, coroutine = coroutine,
   getmetatable = getmetatable, setmetatable = setmetatable }

local function is_tame(f) return summary.of(f == print and f or setfenv(f, ENV)):tame() ~= nil end

local function compile(text) return setfenv(assert(loadstring(text, "@job.lua")), ENV)() end

describe("a function is tame", function()
   local limit = { n = 5 }
   local function keep(v) seen[1] = v end
   local function count(v) return #v + limit.n end
   setfenv(keep, ENV)
   setfenv(count, ENV)

   it("when neither it nor what it calls keeps anything", function()
      assert.is_true(is_tame(function(v) v.n = count(v) return v end))
      assert.is_true(is_tame(print))
   end)

   it("and is not when something that it can call does", function()
      assert.is_false(is_tame(keep))
      assert.is_false(is_tame(function(v) keep(v) end))
      assert.is_false(is_tame(function(v) kept = v end)) -- luacheck: ignore 111
      assert.is_false(is_tame(function(v) table.kept = v end)) -- luacheck: ignore 142
      local helpers = { deep = { keep = keep } }
      assert.is_false(is_tame(function(v) helpers.deep.keep(v) end))
   end)

   it("and is not when it keeps something in another way than by an assignment", function()
      assert.is_true(is_tame(compile "local t = {} return function(v) table.insert(v, #t) end"))
      for _, body in ipairs {
         "table.insert(t, v)", "t.list[1] = v", "local mine = t mine[1] = v", "put(t, v)",
      } do
         assert.is_false(is_tame(compile("local t = { list = {} } local function put(into, v) "
            .. "into[1] = v end return function(v) " .. body .. " end")), body)
      end
   end)

   it("with a large table of data, but not with a function anywhere in that table", function()
      local text = "local T, t = {}, {} for i = 1, 2000 do T[i] = %s end T[2000] = %s "
         .. "return function(v) local f = T[v.k]%s return f(t, v) end"
      local put = "function(into, v) into[1] = v end"
      assert.is_true(is_tame(compile(text:format("i", "'last'", ""))))
      assert.is_true(is_tame(compile(text:format("{ f = i }", "{}", ".f"))))
      assert.is_false(is_tame(compile(text:format("i", put, ""))))
      assert.is_false(is_tame(compile(text:format("i", "table.insert", ""))))
      assert.is_false(is_tame(compile(text:format("{}", "{ f = " .. put .. " }", ".f"))))
   end)

   it("and is not when the analysis cannot tell", function()
      for _, text in ipairs {
         "local t = setmetatable({}, { __add = function(a) a.n = 1 end }) "
            .. "return function(v) return t + v end",
         "return function(v) return -setmetatable(v, { __unm = v.f }) end",
         "local t = {} return function(v) coroutine.wrap(v)(t) end",
         "local C = {} return function(v) getmetatable(setmetatable({ v }, C)).n = 1 end",
         "return function() local t = {} t.unknown.n = 1 end",
      } do
         assert.is_false(is_tame(compile(text)), text)
      end
   end)
end)

it("a function is quiet unless it may print", function()
   local function is_quiet(text) return select(2, summary.of(compile(text)):tame()) end
   assert.is_true(is_quiet "return function(v) return v .. 'print' end")
   for _, text in ipairs {
      "return function(v) print(v) end", "local say = print return function(v) say(v) end",
      "local out = io return function(v) out.write(v) end", "return function() os.execute '' end",
   } do
      assert.is_false(is_quiet(text), text)
   end
end)

it("a pure function has only constants, and a closed one only its arguments", function()
   local function of(text) return summary.of(half.as_script(text)) end
   assert.is_true(of("local n = 5 return function(v) return v > n end"):is_pure())
   assert.is_false(of("local t = {} return function(v) return v > t.n end"):is_pure())
   assert.is_true(of("return function(v) return v.n end"):is_closed())
   assert.is_false(of("return function(v) return function() return n end end"):is_closed())
end)

it("with optimize = false, no loop depends on the code of a function", function()
   local codegen = require "tidemill.compile.codegen"
   local function loops(chain, optimize)
      local plan, texts = half.plan('job:file_stream("in", { format = "json" })' .. chain
         .. ":to_stdout()", { overrides = { optimize = optimize } }), {}
      for i, segment in ipairs(plan.segments) do
         texts[i] = table.concat(codegen.generate(plan, segment, false).lines, " ")
      end
      return table.concat(texts)
   end
   -- A function that makes a closure of its parameters gets no optimization.
   local OPAQUE = "local _ = function() return a, b end "
   for _, chain in ipairs {
      ":map(function(a, b) $ return { x = a.x } end)",
      ":map(function(a, b) $ local t = mill.copy(a) t.x = 1 return t end)",
      ":key_by(function(a, b) $ return a.k end):group_by_key()",
      ":key_by('k'):map_values(function(a, b) $ return { x = a.x } end):group_by_key()",
      ":key_by('k'):map_values(function(a, b) $ return mill.with(a, { x = 1 }) end):group_by_key()",
      ":key_by(function(a, b) $ return { a.k, a.x } end):running():count()",
      ":key_by('k'):map_with_state(function(a, b) $ return 1 end)",
      ":event_time('t'):key_by('k'):match({ { 'one', function(a, b) $ return a.x end } }, "
         .. "{ within = '1m' })",
   } do
      local plain, opaque = chain:gsub("%$", ""), chain:gsub("%$", OPAQUE)
      assert.are_not.equal(loops(opaque, "true"), loops(plain, "true"), chain)
      assert.equal(loops(opaque, "false"), loops(plain, "false"), chain)
   end
end)

--- The steps of the interpreter, in thousands, that the questions of a start take.
local function work_for(line, count)
   local f = assert(loadstring("return function(_, e, state) local s, x = state:get() or {} "
      .. line:rep(count, " ") .. " state:update(s) end"))()
   local known, steps, was_on = summary.of(f), 0, jit.status()
   jit.off()
   jit.flush()
   debug.sethook(function() steps = steps + 1 end, "", 1000)
   known:tame()
   known:argument(2)
   known:list_changes()
   known:identity_tests()
   known:may_lose_default(3)
   debug.sethook()
   if was_on then jit.on() end
   return steps
end

for _, line in ipairs {
   "if e.n > 1 then s.n = (s.n or 0) + 1 end", "if e.ok then s.n = 1 state:update(s) end",
   "if e.ok then table.insert(s.xs, 1) end", "if e.ok then x = table.remove(s.xs) end",
   "if s.n == e.n then s.m = 1 end",
} do
   it("the work grows with a function's length: " .. line, function()
      assert.is_true(work_for(line, 160) < 5 * work_for(line, 40))
   end)
end
