-- Goal: a test's methods note its steps, with the line of the script, and a wrong call says what to
-- write instead.
-- Method: tests of a job that is only planned.
require "half"
local plans = require "tidemill.compile.plan"
local script = require "tidemill.compile.script"
local steps = require "tidemill.tools.tester.steps"

local function plan_of(text)
   return script.plan { path = "job.lua", modules = {}, args = {}, overrides = {}, allow = {},
      text = 'local mill = require "tidemill" local job = mill.job("a", { batch = "2s" }) '
         .. text .. " return job" }
end

--- Run a test. @return the steps, or the message
local function run(body, job)
   local plan = plan_of((job or 'job:file_stream("in", { format = "json" }):print()')
      .. ' job:test("a", function(t) ' .. body .. " end)")
   local t = steps.new(plan, 2000)
   local ok, err = pcall(plan.job.tests[1].run, t)
   return ok and t.steps or err, t
end

it("a batch has the records that came before it", function()
   local list, t = run 't:input("{}", { a = 1 }) t:input("x") t:advance("4s") t:input("y")'
   assert.same({ { batch = { { "{}", '{"a":1}', "x" } } }, { batch = { {} } } }, list)
   assert.same({ { "y" } }, t.waiting)
   assert.equal("job.lua:1", t.unread_line)
end)

it("what is expected knows its line, and whether input waits", function()
   local list = run 't:input("x") t:expect({ 1 }, { tolerance = 0.5 }) t:restart()'
   assert.same({ { expect = "expect", rows = { 1 }, output = 1, tolerance = 0.5, line = "job.lua:1",
      unread_line = "job.lua:1" }, { restart = true } }, list)
   list = run 't:expect_in_order { 1 } t:expect_state("s", "k", nil) t:expect_late { 2 }'
   assert.equal("expect_in_order", list[1].expect)
   assert.same({ state = "s", key = "k", line = "job.lua:1", unread_line = false }, list[2])
   assert.same({ letters = "late", list = { 2 }, line = "job.lua:1", unread_line = false }, list[3])
end)

it("a wrong call says what to write", function()
   assert.matches('a test has no "run"; there are advance, .*, restart, state', (run "t:run()"))
   for body, message in pairs {
      ["t.advance()"] = "t.advance: write a colon, t:advance(...)",
      ["t:expected()"] = 'a test has no "expected"; did you mean t:expect?',
      ["t:answers { a = 1 }"] = "t:answers: the job has no lookup",
      ["t:input(nil)"] = "t:input: record 1 is nil",
      ["t:expect { tea = 7 }"] =
         "t:expect: the rows must be a list, without names; a pair is { key, value }",
      ["t:expect({}, { tolerance = -1 })"] =
         "t:expect: tolerance = -1 is not allowed; it must be a number from 0 to inf",
      ["t:expect_state('s')"] =
         't:expect_state: needs a key: t:expect_state("operator", key, state)',
      ["t:expect_dead_letters({ reason = 'x' })"] =
         't:expect_dead_letters: needs a list of records, such as { "x" } or { { reason = "x" } }',
   } do
      assert.equal("job.lua:1: " .. message, run(body))
   end
   assert.equal('job.lua:1: t:input: a line must be a string, not a table; pass several lines '
      .. 'as separate arguments: t:input("first", "second")',
      run("t:input({ 'a' })", "job:stdin():print()"))
   assert.equal("job.lua:1: t:input: a line must be a string, not a table; write it as the source "
      .. "has it", run("t:input({ a = 1 })", "job:stdin():print()"))
end)

it("a source without a name is called by its kind", function()
   local list = run('t:input_to("stdin", "a") t:advance()',
      'job:stdin():union(job:text_file_stream("in")):print()')
   assert.same({ { batch = { { "a" }, {} } } }, list)
end)

it("a table of a queue is itself", function()
   local list = run("t:input({ 1 }) t:advance()", "job:queue_stream({}):print()")
   assert.same({ { batch = { { { 1 } } } } }, list)
   assert.is_false(plans.is_text(plan_of("job:queue_stream({}):print()").sources[1]))
end)
