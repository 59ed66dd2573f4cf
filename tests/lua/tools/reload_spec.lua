-- Goal: a reload asks the job for the script by its whole path, prints what changes, and ends with
-- the job's answer. Method: an engine that answers for the job.
local half = require "half"
local engine = require "fake_engine"
local reload = require "tidemill.tools.reload"

before_each(function()
   engine.answers = { ask = { 7 }, progress = { "= total: keeps its state" } }
end)

describe("a reload", function()
   it("prints the changes and says that the script runs", function()
      local code, out, err = half.capture(reload.main, { data = "d" }, { script = "job.lua" })
      assert.equal(0, code)
      assert.equal("= total: keeps its state\n", out)
      assert.equal("tidemill: reloaded, from batch 7 on\n", err)
      assert.same({ data = "d", verb = "reload", fields = { script = "/real/job.lua" } },
         engine.asked)
   end)

   it("adopts the script by its whole path, too", function()
      half.capture(reload.main, { data = "d" },
         { script = "moon.lua", choices = { { "--adopt", "moon.lua" }, { "--adopt", "out" } } })
      assert.same({ { "--adopt", "/real/moon.lua" }, { "--adopt", "out" } },
         engine.asked.fields.choices)
   end)

   it("only prints them with --check", function()
      local _, out, err = half.capture(reload.main, { data = "d", check = true }, { check = true })
      assert.equal("= total: keeps its state\n", out)
      assert.equal("", err)
   end)

   it("gives the job's refusal", function()
      engine.answers.ask = { nil, "refused", 3 }
      assert.same({ 3, "refused" }, { reload.main({ data = "d" }, {}) })
   end)
end)
