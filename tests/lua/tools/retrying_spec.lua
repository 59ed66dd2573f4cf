-- Goal: `tidemill retry` asks a running job, and its exit code says whether it came to the end.
-- Method: an engine that gives answers.
local engine = require "fake_engine"
local printing = require "tidemill.tools.printing"
local retrying = require "tidemill.tools.retrying"

local function run(fields)
   local answer = { fed = 0, failed = 0, late = 0, gone = 0, ambiguous = 0, changed = 0, cut = 0,
      incomplete = 0, passed = 0, foreign = 0, other_files = 0, reasons = {}, is_whole = true }
   for name, value in pairs(fields) do answer[name] = value end
   function engine.now_ms() return 0 end
   function engine.ask() return answer end
   local said, line = {}, printing.line
   function printing.line(text) said[#said + 1] = text end
   local code = retrying.main { job = "j", data = "d" }
   printing.line = line
   return code, table.concat(said, "\n")
end

it("says that nothing waits", function()
   assert.same({ 0, "no dead letters wait" }, { run {} })
end)

it("says that late letters are dropped, and how to repair that", function()
   local _, said = run { fed = 2, late = 1 }
   assert.truthy(said:find("1 came too late, dropped", 1, true))
   assert.truthy(said:find("tidemill reload j --since", 1, true))
end)

it("fails if the retry has ended early", function()
   assert.equal(1, (run { fed = 2, is_whole = false }))
end)
