-- Goal: every kind of stage can be made and run. Method: the table itself, and streams.
local half = require "half"
local rooms = require "tidemill.api.rooms"
local stages = require "tidemill.api.stages"

it("each kind is described, and has a head", function()
   for name, stage in pairs(stages.KINDS) do
      assert.is_function(stage.describe, name)
      assert.is_function(stage.head, name)
   end
end)

it("only nodes of stages have one", function()
   assert.equal(stages.KINDS.tables, stages.of(half.last_node("values:count()")))
   assert.is_nil(stages.of(half.last_node("values:map(print)")))
end)

it("the room of a stage declares its methods, since they are looked for there", function()
   for _, room in ipairs(rooms.ALL) do
      for kind in pairs(room.stages or {}) do
         for name in pairs(rooms.stage(kind).methods or {}) do
            assert.equal(room.path, rooms.METHODS.Stream[name].room.path, name)
         end
      end
   end
end)
