-- Goal: a loop that searches a list becomes a looping trace, whichever turn is recorded first.
-- Method: the same search, made hot after each of several numbers of turns.
local bytecode = require "tidemill.analysis.bytecode"
local inner_loops = require "tidemill.compile.inner_loops"
local jutil = require "jit.util"

local SEARCH = [[return function(list, wanted)
   for i = 1, #list do
      if list[i] == wanted then return i end
   end
end]]

---@param f function
---@return string? how the trace of its loop ends
local function link_of(f)
   for _, ins in ipairs(bytecode.as_patched(f)) do
      if ins.op == "JFORL" then return jutil.traceinfo(ins.d).linktype end
   end
end

it("a search is compiled as a loop", function()
   inner_loops.watch()
   for round = 1, 12 do
      local search = assert(loadstring(SEARCH))()
      local function run()
         local list, seed = { 1, 2, 3, 4, 5, 6 }, round
         for _ = 1, 5000 do
            seed = seed * 75 % 65537
            search(list, 3 + seed % 4)
         end
      end
      jit.off(run)
      run()
      assert.is_not.equal("return", link_of(search))
   end
end)

it("a loop that always returns is given up, also if each call has a new closure", function()
   local make, starts = assert(loadstring(SEARCH)), 0
   local function run()
      for _ = 1, 20000 do make()({ 1, 2 }, 2) end
   end
   jit.off(run)
   inner_loops.listen(function(event) starts = starts + (event == "start" and 1 or 0) end)
   run()
   inner_loops.listen(nil)
   assert.is_true(starts < 60, starts)
end)

it("a loop with more values than LuaJIT can spill is compiled", function()
   local steps = {}
   for i = 1, 200 do steps[i] = ("x = x * t[%d] + 1"):format(i) end
   local long = assert(loadstring(
      "local t, x = ..., 0.5 for _ = 1, 5000 do " .. table.concat(steps, " ") .. " end return x"))
   for i = 1, 200 do steps[i] = 0.5 end
   inner_loops.watch()
   assert.equal(2, long(steps))
   assert.is_not.equal(nil, link_of(long))
end)

it("a side trace unrolls a loop over records only once", function()
   local function step(x) if x then return 1 else return 2 end end
   local function warm() for _ = 1, 1000 do step(true) end end
   local loop = assert(loadstring([[local step, at = ...
      for i = 1, 50 do at.turn = i step(false) end]], "=segment1"))
   local at, first, long = { turn = 0 }, 0, 0
   jit.off(warm)
   jit.flush()
   jit.opt.start("hotloop=200", "hotexit=1")
   finally(function() jit.opt.start("hotloop=56", "hotexit=10") end)
   warm()
   inner_loops.listen(function(event)
      if event == "abort" and at.turn - first > 10 then long = long + 1 end
      first = at.turn
   end)
   loop(step, at)
   inner_loops.listen(nil)
   assert.equal(1, long)
end)
