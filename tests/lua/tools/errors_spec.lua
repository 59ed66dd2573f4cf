-- Goal: `errors` says why records failed, how often, and where.
-- Method: an engine that answers for the job.
local half = require "half"
local engine = require "fake_engine"
local errors = require "tidemill.tools.errors"

local function run(verb, answer, options)
   engine.answers = { ask = { answer } }
   return half.capture(errors[verb], options or { data = "d" })
end

describe("errors", function()
   it("says why, how often and where the first is", function()
      local _, out = run("errors", {
         { operator = "map", kind = "dead_letter", count = 2, reason = "odd", partition = "in/a",
            line = 5, kept_in = "d/dead_letters" },
      })
      assert.matches("^map: 2 .*: odd\n   the first: in/a:5\n   kept in d/dead_letters\n$", out)
   end)

   it("says that there are none", function()
      local _, out = run("errors", {})
      assert.matches("^no record has failed or been late", out)
   end)

   it("does not deny the late records that the script has taken", function()
      local _, out = run("errors", { operators = { { late = 2 }, {} } })
      assert.matches("^no record has failed since the script started; late records: 2", out)
   end)
end)
