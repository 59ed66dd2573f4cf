-- Goal: names of other engines lead to what does the same here, and that exists.
-- Method: the names as people type them; each operator that an answer names is looked up.
local half = require "half"
local counterparts = require "tidemill.api.counterparts"

it("names of Spark lead to what is written here", function()
   assert.matches("^key_by", counterparts.find("groupBy"))
   assert.matches("^running%(%):sum", counterparts.find("sum"))
   assert.equal(counterparts.find("foreach_rdd"), counterparts.find("foreachRDD"))
   assert.equal("flat_map", counterparts.find("flatMap", { flat_map = print }))
   assert.is_nil(counterparts.find("flat_map", { flat_map = print }))
   assert.is_nil(counterparts.find("nothing"))
end)

it("what is to be written exists", function()
   for _, name in ipairs { "agg", "avg", "collect", "distinct", "group_by", "order_by", "select",
      "where", "with_watermark", "write_stream" } do
      local operator = counterparts.find(name):match("^[%l_]+%f[({]") or "map"
      assert.not_matches("has no operator", half.plan_refusal(("values:%s({})"):format(operator))
         or "", 1, true)
   end
end)
