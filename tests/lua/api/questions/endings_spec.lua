-- Goal: the input is left unread only if a take makes the rest irrelevant. Method: the outputs.
local prompt_world = require "prompt_world"
local endings = require "tidemill.api.questions.endings"

local function head_of(stream)
   for _, node in ipairs(endings.show(stream).nodes) do
      if node.output and node.purpose == "head" then return node.head_count end
   end
end

it("a take counts only before every other stage", function()
   local s = prompt_world.stream()
   assert.equal(5, head_of(s:take(5):sort_by("a")))
   assert.is_nil(head_of(s:sort_by("a"):filter(print):take(5)))
   assert.is_nil(head_of(s:take(5):union(s)))
   assert.is_nil(head_of(s:take(5):event_time("t"):key_by("a"):tumbling("1h"):count()))
end)
