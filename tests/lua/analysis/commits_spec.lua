-- Goal: a function that writes into a state without updating it is told from one that only looks
-- at it, or updates it on that way. Method: functions of each kind.
-- luacheck: ignore 241 311 312 331
require "half"
local summary = require "tidemill.analysis.summary"

local ENV = { math = math, string = string, table = table, ipairs = ipairs, tostring = tostring,
   setmetatable = setmetatable, pairs = pairs, unpack = unpack, pcall = pcall, error = error }

local PROTOCOL = { object = 3, callback = 4, properties = { time = true },
   methods = { get = "lends", update = "commits", remove = "commits" } }

local function good(f)
   return summary.of(f == print and f or setfenv(f, ENV)):commits(PROTOCOL)
end
local helper = function(t) t.n = 1 end
local function beats(a, b) return math.max(a.n, 0) > #tostring(b.n) end
setfenv(beats, ENV)
local function passes_on(t) return beats(t, t) and helper(t) end
local function again(t) return t.inner and again(t.inner) or helper(t) end

it("a function that looks, or updates on each way that writes, is good", function()
   for i, f in ipairs {
      function(_, v, state)
         local seen = state:get() or {}
         if seen[v.id] then return end
         seen[v.id] = true
         state:update(seen)
         return v
      end,
      function(_, v, state) return #state:get() + v end,
      function(_, v, state)
         local id = helper(v)
         local s = state:get()
         if s and s[id] then return s[id].n end
         state:update({ [id] = { n = v } })
         return helper(s)
      end,
      function(_, v, state)
         if v == 1 then state:remove() return end
         local s = state:get()
         for j = 1, #s do if s[j] == v then return j end end
      end,
      function(_, v, state) if beats(v, state:get()) then state:update(v or 1) end end,
      function(_, v, state, emit) emit { v = v, s = state:get(), list = { v } } end,
      function(_, _, state) for _, t in ipairs(state:get()) do if t.n then return t end end end,
      function(_, v, state)
         local s = state:get()
         if #s > 9 then return end
         table.sort(s, function(a, b) return a[v] < b[v] end)
         state:update(s)
      end,
   } do
      assert.is_true(good(f), i)
   end
end)

it("a function that may write into a state that it does not update is not", function()
   for i, f in ipairs {
      function(_, v, state) state:get().n = v end,
      function(_, v, state) local s = state:get() s[v] = 1 if v > 1 then state:update(s) end end,
      function(_, _, state) helper(state:get()) end,
      function(_, _, state) return helper(state:get()) end,
      function(_, _, state) local s = state:get() table.insert(s, 1) return 1 end,
      function(_, v, state) for _, t in ipairs(state:get()) do t.n = v end end,
      function(_, v, state) local s = state:get() state = v state:update(s) end,
      function(_, v, state) local s = state:get() s.n = v v:update(s) end,
      function(_, v, state)
         local s = state:get()
         while s.n < v do s.n = s.n + 1 end
      end,
      function(...) local _, _, state = ... state:get().n = 1 end,
      function(_, v, state)
         local s = state:get()
         local f = v and state.update or helper
         s.n = 1
         f(state, s)
      end,
      function(_, _, state) local get = state.get get(state).n = 1 end,
      function(_, _, state) local other = state other:get().n = 1 end,
      function(_, _, state) helper(state) return 1 end,
      function(_, _, state) local s = (function() return state:get() end)() s.n = 1 end,
      function(_, _, state) local s = { state } return #s end,
      function(_, _, state) passes_on(state:get()) end,
      function(_, _, state) again(state:get()) end,
      function(_, v, state) local s = state:get() or {} s.n = v end,
      function(_, v, state) local s = v and {} or state:get() s.n = v end,
      function(_, v, state) local t = { state:get() } t[1].n = v end,
      function(_, v, state) local t = {} while v do t.n = v t = state:get() end end,
      function(_, v, state) (v and helper or beats)(state:get()) end,
      function(_, v, state, emit) emit = v emit(state:get()) end,
      function(_, v, state) for _ in v, state:get() do v = nil end end,
      function(_, v, state) local s = state:get() string.gsub(v, ".", function() s.n = 1 end) end,
      function(_, v, state)
         local s, t = nil, {}
         local function set() t = v end
         set()
         s = state:get()
         t.n = s
      end,
      function(_, v, state) setmetatable({}, { __newindex = state:get() }).n = v end,
      function(_, v, state)
         local meta = {}
         local view = setmetatable({}, meta)
         meta.__index = state:get()
         view.list[1] = v
      end,
      function(_, _, state) local _, _, _, _, t = unpack(state:get()) t.n = 1 end,
      function(_, _, state) for t in pairs { [state:get()] = true } do t.n = 1 end end,
      function(_, _, state)
         local ok, t = pcall(error, state:get())
         t = ok and {} or t
         t.n = 1
      end,
      function(_, v) return v end,
      print,
   } do
      assert.is_false(good(f), i)
   end
end)
