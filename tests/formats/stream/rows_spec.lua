local half = require "half"

local READ = 'job:file_stream("m", { format = "stream", holds = %q })'

it("only changing rows need a state", function()
   assert.equal("latest", half.last_node(READ:format("pairs changes")).stage)
   assert.is_nil(half.last_node(READ:format("pairs time")).stage)
end)

it("join_latest is refused for them, since their versions do not cross", function()
   local join = READ:format("pairs time") .. ":join_latest(" .. READ:format("pairs time changes")
      :gsub('"m"', '"n"') .. "):print()"
   assert.matches("Move the join into the job that writes", half.plan_refusal(join))
end)
