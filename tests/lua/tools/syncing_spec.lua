-- Goal: the exit code of `tidemill sync` tells how it went. Method: an engine that gives answers.
local engine = require "fake_engine"
local printing = require "tidemill.tools.printing"
local syncing = require "tidemill.tools.syncing"

local function run(answer, again)
   function engine.now_ms() return 0 end
   function engine.is_running() return true end
   function engine.ask() return answer end
   local said, line = {}, printing.line
   function printing.line(text) said[#said + 1] = text end
   local code = syncing.main { job = "j", data = "d", publish_again = { again } }
   printing.line = line
   return code, table.concat(said, "\n")
end

local FILES = { target = "out", skipped = "its target does not keep rows by key" }

it("a job without current rows is a mistake of the user", function()
   assert.same({ 2, "out: not synced: " .. FILES.skipped }, { run { FILES } })
end)

it("an output that fails is told, and those that append are not", function()
   assert.same({ 1, "sqlite:t: not synced: no room" },
      { run { FILES, { target = "sqlite:t", failed = "no room" } } })
end)

it("a running job takes no --publish-again", function()
   assert.equal(2, (run({}, "sqlite:t")))
end)
