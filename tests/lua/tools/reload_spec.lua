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
      assert.same({ data = "d", verb = "reload",
         fields = { script = "/real/job.lua" } }, engine.asked)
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

describe("a rebuild", function()
   local plan

   before_each(function()
      plan = nil
      function engine.review() return "of the review" end
      function engine.rebuild(given)
         plan = given.plan
         return 0
      end
   end)

   it("is carried out if the job answers with a plan", function()
      engine.answers.ask = { "of the job" }
      assert.equal(0, (half.capture(reload.main, { data = "d" }, {})))
      assert.equal("of the job", plan)
   end)

   it("works on a stopped job, but only if it is asked for", function()
      engine.answers = { ask = { nil, "no job runs in d", 1 } }
      assert.equal(1, (reload.main({ data = "d" }, {})))
      assert.is_nil(plan)
      assert.equal(0, (reload.main({ data = "d" }, { rebuild = true })))
      assert.equal("of the review", plan)
   end)
end)
