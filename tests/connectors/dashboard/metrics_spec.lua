-- Goal: no script can make /metrics invalid, and series last as long as fits their stream.
-- Method: scripts; the output's settings, or the words of the refusal.
local half = require "half"

local HOUR = 3600 * 1000

it("series expire by what comes before them", function()
   local timed = ":key_by(tostring):event_time(tonumber)"
   for steps, ms in pairs {
      [":count()"] = 0,
      [":key_by(tostring)"] = HOUR,
      [timed .. ':tumbling("1s"):count()'] = HOUR / 12,
      [timed .. ':session("1s"):count()'] = HOUR,
      [timed .. ':sliding("1d", "2h"):count():values()'] = 6 * HOUR,
      [timed .. ':tumbling("1d", { zone = "UTC" }):count()'] = 72 * HOUR,
   } do
      local plan = half.plan(('values%s:to_metrics("a")'):format(steps))
      assert.equal(ms, plan.outputs[1].node.settings.expire_ms, steps)
   end
end)

it("mistakes are refused", function()
   for arguments, wanted in pairs {
      ['"shop sales"'] = "needs a name",
      ['"9a"'] = "needs a name",
      ['"tidemill_ready"'] = "is reserved for",
      ['"process_cpu_seconds_total"'] = "is reserved for",
      ['"a") values:to_metrics("a"'] = "give each its own name",
      ['"a", { labels = "a-b" }'] = "cannot be a label",
      ['"a", { labels = "__name__" }'] = "cannot be a label",
      ['"a", { labels = { host = "x" } }'] = "a name, or a list",
      ['"a", { labels = { "b", "b" } }'] = "twice",
      ['"a", { labels = "field" }'] = "another name",
      ['"a", { help = "a\\nb" }'] = "one line",
      ['"a", { help = "\\255" }'] = "one line",
      ['"a", { expire_after = "soon" }'] = "a duration",
   } do
      assert.matches(wanted, half.plan_refusal(("values:to_metrics(%s)"):format(arguments)))
   end
end)
