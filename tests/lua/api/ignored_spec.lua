local ignored = require "tidemill.api.ignored"

local MEANT, USE = " -- lint: ignore T101 T103\n", " return function() return a end"

local function is_meant(text, path)
   local test = ignored.of_variables({ { path = "job.lua", text = text } }, "T103")
   return test(loadstring(text, "@" .. (path or "job.lua"))(), 1)
end

it("takes a comment in the line, or alone above it", function()
   assert.is_true(is_meant("local b, a = {}, {}" .. MEANT .. USE))
   assert.is_true(is_meant(MEANT .. "local a = {\n{},\n}" .. USE))
   assert.is_true(is_meant("local a" .. MEANT .. "\na = {}" .. USE))
   assert.is_true(is_meant("local a =" .. MEANT .. "type(1)" .. USE))
   assert.is_false(is_meant("local b" .. MEANT .. "local a = {}" .. USE))
   assert.is_false(ignored.in_line({ MEANT }, "T102", 1))
end)

it("does not take the comment of another variable", function()
   assert.is_false(is_meant("local a = {}" .. MEANT .. USE, "module.lua"))
   assert.is_false(is_meant("local a = {}" .. MEANT .. "local a = {}" .. USE))
   assert.is_false(is_meant("local b = type(1)" .. MEANT .. "for a in next, { 1 } do" .. USE
      .. " end"))
end)
