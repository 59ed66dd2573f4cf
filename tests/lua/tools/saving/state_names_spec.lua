-- Goal: each state that was typed gets a name of its own, and nothing else changes.
local half = require "half"
local script = require "tidemill.compile.script"
local state_names = require "tidemill.tools.saving.state_names"

local HEAD = 'local mill = require "tidemill" local job = mill.job("j") '
   .. 'local s = job:queue_stream {} s:key_by("old"):running():count():print()\n'

local function named(text)
   local result, warnings = half.with_own_strings(state_names.add, HEAD .. text, #HEAD, function(t)
      return script.plan { path = "j.lua", text = t .. "\nreturn job", args = {}, overrides = {} }
   end)
   assert.equal(HEAD, result:sub(1, #HEAD))
   return result:sub(#HEAD + 1), table.concat(warnings, "\n")
end

for _, wanted in ipairs {
   's:key_by("user"):running():sum("n"):named("sum_by_user"):print()',
   'local visits = s:key_by("user"):running():count():named("visits") visits:print()',
   's:event_time("t", { max_delay = "1m" }):key_by(e -> e.shop):tumbling("1h")'
      .. ':summarize {\nn = mill.count(),\n}:named("summary_by_shop"):print()',
   's:key_by("a"):latest():named("latest_by_a"):join(s:key_by("a"):latest():named("latest_by_a_2"))'
      .. ':named("join"):print()',
   's:key_by("a"):map_keys(tostring):running():count():named("count"):print()',
} do
   it(wanted:gsub("\n", " "), function()
      assert.same({ wanted, "" }, { named((wanted:gsub(":named%b()", ""))) })
      assert.equal(wanted, (named(wanted)))
   end)
end

it("states of one call cannot share a name", function()
   local text = 'for _, k in ipairs { "a", "b" } do s:key_by(k):running():count():print() end'
   local result, warnings = named(text)
   assert.equal(text, result)
   assert.matches("^save: one call of count makes several states[^\n]*$", warnings)
end)

it("a step that works on one batch gets a warning", function()
   assert.matches("count_by_value works on each", select(2, named "s:count_by_value():print()"))
end)

it("an event time without a delay gets a warning", function()
   assert.matches("has no max_delay", select(2, named 's:event_time("t"):print()'))
end)
