-- Goal: to_mqtt refuses what could not work, or would lose keys. Method: scripts.
local half = require "half"

it("wrong options are refused", function()
   for text, wanted in pairs {
      [""] = "needs a topic", ['topic = "a/#"'] = "has a wildcard",
      ['topic = "t", qos = 3'] = "qos = 3", ['topic = "t", id = "/"'] = "not allowed",
      ['topic = "t", format = "text"'] = "no place for the key",
   } do
      assert.matches(wanted, half.plan_refusal(
         ('values:map_to_pair(print):to_mqtt { url = "mqtt://h", %s }'):format(text)))
   end
end)

it("a cluster refuses a client id, which its instances would share", function()
   local node = half.plan('values:to_mqtt { url = "mqtt://h", topic = "t" }').outputs[1].node
   assert.is_nil(node.refuse_cluster(node))
   node.settings.client_id = "a"
   assert.matches("remove client_id", node.refuse_cluster(node))
end)

it("a retained message is known by its topic, and others by the key too", function()
   for retain, wanted in pairs { [true] = { "in/a" }, [false] = { "in/a", "k" } } do
      local node = half.plan(([[values:key_by("id"):latest():to_mqtt { url = "mqtt://h",
         retain = %s, topic = function(_, v) return "in/" .. v.city end }]]):format(retain))
         .outputs[1].node
      assert.same(wanted, node.target_rows.key_of("k", { city = "a" }))
      assert.is_true(node.target_rows.needs_row)
   end
end)
