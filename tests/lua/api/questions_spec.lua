-- Goal: only the prompt has these methods. Method: each is called in a script.
local half = require "half"
local questions = require "tidemill.api.questions"

it("a script is told what to write instead", function()
   for name in pairs(questions.METHODS) do
      assert.matches(name .. " works only at the prompt.*; write %l",
         half.plan_refusal(("values:%s()"):format(name)))
   end
end)

it("an entry runs up to its first call without an answer", function()
   local a = require("prompt_world").stream()
   local b, prompt = a:take(1), questions.open(a.job, { { value = { rows = "" } } })
   assert.equal(b, prompt:run_to_question(function() return a:first(), b:first(), a:first() end))
end)
