-- Goal: a session that runs again gets the answers that it got, and asks nobody.
-- Method: its text is run with a few calls.
require "half"
local job_answers = require "tidemill.tools.job_answers"

local function run(answers, calls)
   local env = { error = error, require = function() return {} end }
   return assert(load(answers:text { "past", "reload", "state" } .. calls, "=again", "t", env))()
end

it("entries that stay, and the running one, get their answers in order", function()
   local answers = job_answers.new()
   for value, is_kept in ipairs { true, false, true, false } do
      answers:begin_entry(false)
      answers:add("state", { value = { n = value } })
      if is_kept then answers:keep() end
   end
   assert.same({ 1, 3, 4 }, { run(answers, " reload() return state().n, state().n, state().n") })
   answers:begin_entry(false)
   assert.error_matches(function() run(answers, " state() state() state()") end, "asks the job")
end)

it("only a line that goes on with a stream gets the same past", function()
   local answers, found = job_answers.new(), { question = "a" }
   answers:add("past", found)
   answers:begin_entry(true)
   assert.equal(found, answers:find_past("a"))
   assert.is_nil(answers:find_past("b"))
   answers:begin_entry(false)
   assert.is_nil(answers:find_past("a"))
end)
