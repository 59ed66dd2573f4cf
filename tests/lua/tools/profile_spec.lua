-- Goal: the command asks until its time is over, a signal comes or the job ends, and then prints.
-- Method: an engine whose job answers a second later each time.
local half = require "half"
local engine = require "fake_engine"
local profile = require "tidemill.tools.profile"

local function run(given, signal_at, end_at, reloaded)
   local options, asked, ask = { job = "j", set = {}, option = {}, allow = {} }, {}, engine.ask
   for name, value in pairs(given) do options[name] = value end
   function engine.wait_for_signal() return #asked == signal_at end
   function engine.ask(_, _, request)
      if #asked == end_at then return nil, "no job runs", 1 end
      asked[#asked + 1] = request
      return { id = 7, job = "j", seconds = #asked - 1, has_lines = true,
         records = given.records or 500000,
         texts = { ["j.lua"] = #asked > 1 and reloaded or "return 1" },
         samples = { { work = "script", operator = "map",
            path = "j.lua", line = 1, is_compiled = true, seconds = 2 } } }
   end
   local result, out = half.capture(function() return { profile.main(options) } end)
   engine.ask, engine.wait_for_signal = ask, nil
   return result, out, asked
end

describe("profile", function()
   it("asks each second, and prints three tables", function()
      local result, out, asked = run { seconds = 2 }
      assert.same({ { 0 }, { {}, { id = 7 }, { id = 7, is_last = true } } }, { result, asked })
      assert.matches("^j: 2.0 s of CPU time in 2.0 s; 500000 records, 4 s a million\n", out)
      assert.matches("\n100.0 %%  script  the script's", out)
      assert.matches("\n100.0 %%  map       script 100 %%\n", out)
      assert.matches("\n100.0 %%     100 %%  j.lua:1  return 1\n$", out)
   end)

   it("writes a high cost without an exponent", function()
      assert.matches("; 7 records, 285714 s a million\n", (select(2, run { records = 7 })))
   end)

   it("leaves out the lines that a reload has moved", function()
      local _, out = run({ seconds = 2 }, nil, nil, "-- new\nreturn 1")
      assert.is_nil(out:find("j.lua:1", 1, true))
      assert.matches("map       script 100 %%\n.*Lines that changed or moved are left out", out)
      assert.matches("j.lua:1  return 1", (select(2, run({}, nil, nil, "return 1\n-- new"))))
   end)

   it("ends at a signal", function()
      assert.same({ {}, { id = 7, is_last = true } }, select(3, run({}, 1)))
   end)

   it("prints what it has if the job ends", function()
      assert.matches("in 1.0 s.*\nThe profile ended early: no job runs.\n$",
         (select(2, run({}, nil, 2))))
      assert.same({ 1, "no job runs" }, (run({}, nil, 0)))
   end)

   it("refuses options that do not go together", function()
      for text, options in pairs {
         ["above 0"] = { seconds = 0 }, ["profile --once j.lua"] = { job = "j.lua" },
         ["need --once"] = { set = { "a=1" } }, ["leave out --data"] = { once = true, data = "d" },
         ["needs a script"] = { once = true, job = false }, ["name the job"] = { job = false },
      } do
         local result = run(options)
         assert.equal(2, result[1])
         assert.matches(text, result[2], 1, true)
      end
   end)
end)
