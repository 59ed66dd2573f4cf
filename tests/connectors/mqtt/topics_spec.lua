-- Goal: filters overlap if some topic matches both. Method: the examples of MQTT 5, section 4.7.
local topics = require "tidemill.connectors.mqtt.topics"

it("wildcards match levels, but not those of the broker", function()
   for _, case in ipairs {
      { true, "sport/#", "sport" }, { true, "sport/+", "sport/" }, { false, "sport/+", "sport" },
      { true, "+/+", "/finance" }, { false, "+", "/finance" }, { false, "#", "$SYS/a" },
      { true, "$share/g/a/+", "+/b" },
   } do
      assert.equal(case[1], topics.overlap(topics.levels_of(case[2]), topics.levels_of(case[3])))
   end
end)
