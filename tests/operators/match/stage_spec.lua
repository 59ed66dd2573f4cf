-- Goal: match refuses options that cannot work, and says what to write. Method: refusals.
-- tests/operators/match/patterns.case runs it.
local half = require "half"

local TIMED = "local a = values:event_time('t'):key_by('k') "
local TWO = "{{'a', 'x'}, {'b', 'y', %s}}"

it("it says what it needs", function()
   for text, wrong in pairs {
      ["values:event_time('t'):match(TWO, {within = '1s'})"] = "works on pairs",
      ["values:key_by('k'):match(TWO, {within = '1s'})"] = "call event_time() first",
      ["a:match(TWO)"] = 'needs the option within, as in { within = "30m" }',
      ["a:match(TWO, {within = 'soon'})"] = 'must be "forever" or a duration',
      ["a:match(TWO, {within = '0ms'})"] = "at least 1ms",
      ["a:match(TWO, {within = '1s', overlap = true, one_at_a_time = true})"] = "leave out one",
      ["a:match(TWO, {within = '1s', max_open = 0})"] = "from 1 to 100000",
      ["a:tumbling('1s', {correct_for = '1m'}):count():match(TWO, {within = '1s'})"] =
         "gives rows that change",
   } do
      local message = half.plan_refusal(TIMED .. text:gsub("TWO", TWO:format("")))
      assert.truthy(message:find(wrong, 1, true), message)
   end
end)

it("rows that would never come need a duration", function()
   for _, case in ipairs {
      { "", "partial = true", "partial gives" },
      { "never = true", "", '"b", has never = true' },
      { "optional = true", "one_at_a_time = true", "takes all it can" },
      { "times = {1, 2}", "one_at_a_time = true", "takes all it can" },
   } do
      local message = half.plan_refusal(
         ("%s a:match(%s, {within = 'forever', %s})"):format(TIMED, TWO:format(case[1]), case[2]))
      assert.truthy(message:find(case[3], 1, true) and message:find("must be a duration"), message)
   end
end)
