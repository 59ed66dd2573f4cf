local origins = require "tidemill.analysis.origins"

local function line_in(text) return origins.of(loadstring(text))(loadstring(text)(), 1) end

it("finds the variable that is in scope", function()
   assert.equal(1, line_in "local a = {}\ndo local a = {} end\nreturn function() return a end")
   assert.equal(2, line_in "local a = {}\nlocal a = {}\nreturn function() return a end")
end)

it("follows a variable through the functions around", function()
   assert.equal(2, line_in "\nlocal a = type(\n1)\nreturn (function()\n\z
      return function() return a end end)()")
end)

it("has no line for a parameter", function()
   assert.is_nil(line_in "local a = {}\nreturn (function(a) return function() return a end end)()")
end)

it("has no line if two functions of one line disagree", function()
   assert.is_nil(line_in "local a = {}\nlocal function f() return a end local a = {} \z
      return function() return a end")
end)
