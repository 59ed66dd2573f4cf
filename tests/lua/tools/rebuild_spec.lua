-- Goal: the engine gets the plan of a rebuild with the choices that it needs, and a refusal names
-- the way on. Method: an engine that notes what it is given.
local half = require "half"
local engine = require "fake_engine"
local msgpack = require("tidemill.values.records").msgpack
local rebuild = require "tidemill.tools.rebuild"

local given, answer

function engine.rebuild(options)
   given = options
   return unpack(answer)
end

before_each(function() given, answer, engine.answers = nil, { 0 }, {} end)

it("choices about states and the script are used up by the plan", function()
   assert.same({ { "--adopt", "out" }, { "--reread", "a.lua" } }, rebuild.other_choices {
      { "--drop-state", "a" }, { "--adopt", "out" }, { "--keep-state", "b" }, { "--was", "a=b" },
      { "--reset-state", "c" }, { "--adopt", "job.lua" }, { "--reread", "a.lua" } })
   assert.same({}, rebuild.other_choices(nil))
end)

it("the engine gets the plan, the options and the adopted targets", function()
   assert.equal(0, rebuild.run({ check = true, run_unsafe = true, skip_edits = true }, "d", "plan",
      { { "--was", "a=b" }, { "--adopt", "out" }, { "--reread", "f" } }))
   assert.same({ data = "d", plan = "plan", choices = msgpack.encode { { "--adopt", "out" } },
      check = true, consent = true, skips_edits = true }, given)
end)

describe("for a reload", function()
   it("a choice about the present input is refused before any work", function()
      local code, text = rebuild.reload({ data = "d" }, "plan", { { "--skip-epoch", "3" } })
      assert.equal(2, code)
      assert.matches("^%-%-skip%-epoch .* cannot be part of a rebuild", text)
      assert.is_nil(given)
   end)

   it("a failure names the way on, if there is one", function()
      answer = { 3, "too short", "--keep-state a" }
      assert.same(
         { 3, "cannot rebuild: too short\nTo go on without a rebuild, reload with --keep-state a" },
         { rebuild.reload({ data = "d" }, "plan") })
      answer = { 1, "the disk is full" }
      assert.same(answer, { rebuild.reload({ data = "d" }, "plan") })
   end)

   it("the plan may be in a file", function()
      local path = os.tmpname()
      local file = assert(io.open(path, "wb"))
      file:write("a\0\nplan")
      file:close()
      local code = rebuild.from_file { data = "d", plan = path }
      os.remove(path)
      assert.same({ 0, "a\0\nplan" }, { code, given.plan })
      assert.equal(2, (rebuild.from_file { data = "d", plan = path }))
   end)
end)

describe("for a stopped job", function()
   local function stopped(...)
      local review = { ... }
      function engine.review() return unpack(review, 1, 3) end
      return rebuild.stopped({ data = "/d" }, { rebuild = true })
   end

   it("the plan comes from a review", function()
      assert.equal(0, (stopped("plan")))
      assert.same({ "/d", "plan" }, { given.data, given.plan })
   end)

   it("nothing is done if the review refuses, or finds no change", function()
      assert.same({ 3, "refused" }, { stopped(nil, "refused", 3) })
      local code, _, err = half.capture(stopped, false)
      assert.equal(0, code)
      assert.matches("nothing has changed", err)
      assert.is_nil(given)
   end)

   it("the job's working folder must be there", function()
      engine.answers.places = { ["/d"] = { notes = "folder=/gone\n" } }
      function engine.change_folder() return false end
      assert.same({ 2, "cannot go to the job's working folder /gone" }, { stopped("plan") })
   end)
end)
