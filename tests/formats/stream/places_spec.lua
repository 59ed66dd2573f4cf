local half = require "half"

local function takes_places(holds)
   local loop = half.loop(('job:file_stream("m", { format = "stream", holds = %q }):print()')
      :format(holds))
   return loop:find("place%d+%(") ~= nil
end

it("only events with a time have places", function()
   assert.is_true(takes_places("records time"))
   assert.is_false(takes_places("records"))
   assert.is_false(takes_places("pairs time changes"))
end)
