-- Goal: an argument that a method does not take is noted, and no other. Method: jobs.
local job = require "tidemill.api.job"

it("a field, a function or a table after the last parameter is noted", function()
   local made = job.new("x")
   local stream = made:queue_stream {}
   stream:count("a")
   stream:filter("a", print)
   stream:map(print, nil, {})
   assert.equal(3, #made.ignored)
   assert.matches('count ignores "a"; it counts all records', made.ignored[1], 1, true)
   assert.matches("filter ignores the function", made.ignored[2], 1, true)
   assert.matches("map ignores the table; remove that argument", made.ignored[3], 1, true)
end)

it("a number, a nil, and the streams of a union are not", function()
   local made = job.new("x")
   local stream = made:queue_stream {}
   stream:union(stream, stream):key_by("a", nil):group_by_key(4)
   assert.same({}, made.ignored)
end)
