-- Goal: `tidemill retry` asks a running job, and its exit code says whether it came to the end.
-- Method: an engine that gives answers.
local engine = require "fake_engine"
local printing = require "tidemill.tools.printing"
local retrying = require "tidemill.tools.retrying"

local function run(fields)
   local answer = { fed = 0, failed = 0, late = 0, gone = 0, ambiguous = 0, changed = 0, cut = 0,
      incomplete = 0, passed = 0, foreign = 0, other_files = 0, reasons = {}, is_whole = true,
      oldest_batch = 4, newest_batch = 6 }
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
   engine.answers.past = { batch = 1, is_whole = true, entries = { { kind = "retry", batch = 7 } } }
   local _, said = run { fed = 2, late = 1 }
   assert.truthy(said:find("1 came too late, dropped", 1, true))
   assert.truthy(said:find("tidemill reload j --since batch:4`", 1, true))
end)

it("names no --since that does not reach the letters", function()
   local function said(past)
      engine.answers.past = past
      return (select(2, run { gone = 1 }))
   end
   local retried = { { kind = "retry", batch = 4 } }
   assert.matches("since all` runs their", said { batch = 1, is_whole = true, entries = retried })
   assert.matches("from 2 on again; older ones are not kept", said { batch = 2, entries = retried })
   assert.matches("from 5 on again; older ones are not kept", said { batch = 5, entries = {} })
   assert.matches("No past is kept", said(nil))
end)

it("fails if the retry has ended early", function()
   assert.equal(1, (run { fed = 2, is_whole = false }))
end)
