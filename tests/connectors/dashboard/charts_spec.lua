-- Goal: a chart keeps what fits its stream, and mistakes are refused at the start. Method: scripts;
-- the output's settings, or the words of the refusal.
local half = require "half"

it("whole results replace each other, and changes add to each other", function()
   for steps, keep in pairs {
      [""] = "each",
      [":count_by_key():map_values(tostring)"] = "newest",
      [":running():count()"] = "each",
      [":map_with_state(tostring)"] = "each",
      [":update_state_by_key(tostring)"] = "newest",
      [':update_state_by_key(tostring, { emit = "changed" })'] = "each",
      [':event_time(tonumber):tumbling("1m"):count()'] = "newest",
      [':event_time(tonumber):session("1m"):count()'] = "each",
   } do
      local plan = half.plan(('values:key_by(tostring)%s:to_dashboard("a")'):format(steps))
      assert.equal(keep, plan.outputs[1].node.settings.keep, steps)
   end
end)

it("mistakes are refused", function()
   for text, wanted in pairs {
      ['values:to_dashboard { kind = "bar" }'] = "needs a title",
      ['values:to_dashboard("a", { kind = "pie" })'] = 'one of "line", "bar"',
      ['values:to_dashboard("a", { threshold = 5 })'] = 'is an option of kind = "line"',
      ['values:to_dashboard("a", { kind = "bar", threshold = { a = "b" } })'] = "must be a number",
      ['values:to_dashboard("a", { kind = "bar", threshold = 1 / 0 })'] = "must be a number",
      ['values:to_dashboard("a") values:to_dashboard("a")'] = "give each its own title",
   } do
      assert.matches(wanted, half.plan_refusal(text))
   end
end)

it("a line keeps its history, but loses the point of a withdrawn window", function()
   for steps, has_stage in pairs {
      [":latest()"] = false, [":running():last()"] = false,
      [':tumbling("1m", { emit = "update" }):last():values()'] = true,
   } do
      local plan = half.plan(('values:event_time("t"):key_by("a")%s'
         .. ':to_dashboard("a", { kind = "line", time = "t" })'):format(steps))
      assert.equal(has_stage, plan.outputs[1].node.input.kind == "current_rows", steps)
   end
end)
