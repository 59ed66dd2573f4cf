-- Goal: a job that subscribes to what it publishes is named, and no other. Method: scripts.
local half = require "half"

local SOURCE = 'job:mqtt { url = %q, topics = { "$share/g/home/#", "in/+" } }:print()\n'
local OUTPUT = "values:to_mqtt { url = %q, topic = %s }\n"

it("a fixed topic is compared with the filters at the same broker, in either order", function()
   for _, case in ipairs {
      { 1, "mqtt://h", "mqtt://h", "home" }, { 1, "mqtt://h", "mqtts://u@H:8883/", "in/a" },
      { 1, "mqtt://localhost:7", "mqtt://127.0.0.1:7", "home/a/b" },
      { 1, "${secret:A}", "${secret:A}", "home" }, { 0, "${secret:A}", "${secret:B}", "home" },
      { 0, "mqtt://h", "mqtt://h", "in/a/b" }, { 0, "mqtt://h", "mqtt://g", "home" },
      { 0, "mqtt://h:7", "mqtt://h:8", "home" }, { 0, "mqtt://h", "mqtt://h", "$share" },
   } do
      local source, output = SOURCE:format(case[2]), OUTPUT:format(case[3], ("%q"):format(case[4]))
      assert.equal(case[1], #half.plan(source .. output).notes, output)
      assert.equal(case[1], #half.plan(output .. source).notes, output)
   end
end)

it("an output with a function gets the filters", function()
   local plan = half.plan(OUTPUT:format("mqtt://h", "tostring") .. SOURCE:format("mqtt://h"))
   assert.equal("home/#\nin/+\n", plan.outputs[1].node.settings.read_back)
end)
