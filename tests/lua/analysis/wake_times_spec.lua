-- Goal: a timer's time is said to come from the clock only if it moves with the clock. Method: each
-- function runs with two values of mill.now(), and then with two times of the call.
require "half"
local summary = require "tidemill.analysis.summary"
local library = require "tidemill.analysis.library"
local wake_times = require "tidemill.analysis.wake_times"

local HEAD = [[
local floor = math.floor
local function later(ms) return mill.now() + ms end
local function soon() return later(5) end
local function arm(state, at) state:wake_at(at) end
return function(_, e, state) local s = state:get() or {} ]]

local now_ms = 0
local env = { math = math, mill = { now = function() return now_ms end },
   os = { time = function(t) return t and 7 or now_ms / 1000 end } }
library.learn(env, "")
library.learn(env.mill, "mill.")

local function time_set(f, clock_ms, call_ms)
   local set
   now_ms = clock_ms
   f("k", { due = 5e8, ok = true }, { time = call_ms, woke_at = call_ms, get = function() end,
      update = function() end, wake_at = function(_, at) set = at or set end })
   return set
end

local function basis_of(body)
   local f = setfenv(assert(loadstring(HEAD .. body .. " end")), env)()
   local calls = summary.of(f):wake_times(3)
   assert.equal(1, #calls)
   return calls[1].basis, f
end

local DAY = 86400000

for basis, bodies in pairs {
   CLOCK = {
      "state:wake_at(mill.now() + 2000)", "return state:wake_at(2000 + mill.now(), 'a')",
      "state:wake_at(mill.now())", "state:wake_at((os.time() + 5) * 1000)",
      "local at = mill.now() + e.due state:wake_at(e.ok and at or nil)",
      "state:wake_at(later(5))", "arm(state, soon())",
      "s.due = mill.now() + 5 state:update(s) state:wake_at(s.due)",
      "s.due = s.due or later(5) state:wake_at(s.due)",
      "state:wake_at(floor(mill.now() + e.due / 3))", "state:wake_at(mill.now() + e.due % 1000)",
      "state:wake_at(math.min(later(5), later(7)))",
      "state:wake_at(nil) state:wake_at(mill.now() + 1)",
   },
   TIMER = {
      "s.seen = mill.now() state:wake_at(state.time + 5)", "arm(state, state.woke_at + 5)",
      "s.seen = mill.now() state:wake_at(state.time + (mill.now() - s.seen))",
   },
   OTHER = {
      "s.due = mill.now() state:wake_at(e.due)", "state:wake_at(os.time { year = 2030 } * 1000)",
      "state:wake_at(mill.now() + (e.due - mill.now()))",
      "state:wake_at(e.due + mill.now() % 1000)",
      "state:wake_at(math.max(mill.now(), e.due))",
      "state:wake_at(e.ok and e.due or mill.now())",
      "local row = { due = mill.now() } s.due = e.due state:wake_at(s.due) return row",
   },
} do
   for _, body in ipairs(bodies) do
      it(basis .. ": " .. body, function()
         local found, f = basis_of(body)
         local first = time_set(f, DAY, DAY)
         assert.equal(basis == "CLOCK" and DAY or 0, time_set(f, 2 * DAY, DAY) - first)
         assert.equal(basis == "TIMER" and DAY or 0, time_set(f, DAY, 2 * DAY) - first)
         assert.equal(wake_times[basis], found)
      end)
   end
end

for _, time in ipairs {
   "(floor(t / 86400000) + 1) * 86400000", "math.ceil((t + 1) / 60000) * 60000",
   "(floor(os.time() / 60) + 1) * 60000", "floor(t * (1 / 60000) + 1) * 60000",
   "t - t % 60000 + 60000", "t - math.fmod(t, 60000) + 60000",
} do
   it("takes a rounded time for a moment on the clock: " .. time, function()
      local found = basis_of("local t = mill.now() state:wake_at(" .. time .. ")")
      assert.equal(wake_times.OTHER, found)
   end)
end

it("follows a time through the state, and through a choice of the two bases", function()
   assert.equal(wake_times.CLOCK,
      (basis_of "if e then state:update { due = later(5) } else state:wake_at(s.due) end"))
   assert.equal(wake_times.CLOCK,
      (basis_of "if e then state:update(later(5)) else state:wake_at(state:get()) end"))
   assert.equal(wake_times.EITHER, (basis_of "state:wake_at((state.woke_at or mill.now()) + 5)"))
   assert.equal(wake_times.OTHER, (basis_of "state:wake_at(e.ok and state.time or mill.now())"))
   assert.equal(wake_times.OTHER,
      (basis_of "local row = { due = mill.now() } state:update(e) state:wake_at(s.due) return row"))
end)
