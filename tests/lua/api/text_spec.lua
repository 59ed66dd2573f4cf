-- Goal: a script that changes the tools for text changes only its own.
local half = require "half"

it("each run of a script has its own tables of functions", function()
   half.plan("mill.hex.encode, utf8.len = nil, nil lines:print()")
   half.plan("assert(mill.hex.encode('a') == '61' and utf8.len('é') == 1) lines:print()")
end)
