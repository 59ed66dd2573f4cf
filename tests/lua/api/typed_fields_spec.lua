-- Goal: a wrong option `types` is refused with the reason.
-- Method: sources of scripts on both sides of each rule.
local half = require "half"

local function refusal(text)
   return half.refusal('local mill = require "tidemill" local job = mill.job("test") '
      .. text .. ":print() return job"):match("^job.lua:1: (.*)$")
end

it("types are of columns, by name", function()
   for types, message in pairs {
      ['{ "number" }'] = 'types must name its columns: types = {price = "number"}',
      ['{ a = "int" }'] =
         'types: a must be one of string, number, decimal, boolean, time, not "int"',
      ["{ a = 5 }"] = "types: a must be one of string, number, decimal, boolean, time, not 5",
      ['{ b = "number" }'] = 'types: there is no column "b"',
   } do
      local text = 'job:file_stream("in", { format = "csv", columns = { "a" }, types = %s })'
      assert.equal("file_stream: " .. message, refusal(text:format(types)))
   end
end)
