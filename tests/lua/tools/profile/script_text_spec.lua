-- Goal: a line leads to its function, and a search stays within it.
-- Method: a small text.
require "half"
local script_text = require "tidemill.tools.profile.script_text"

local script = script_text.new { ["a.lua"] = [[
local function f(e, m)
   local x = e.ip == m.ip
   local y = e.kind
   return x, y, e.kind, function() return 1 end
end
local z = 1]] }

it("a search stays within its function", function()
   local f = script:function_from("a.lua", 1)
   assert.equal(f, script:function_of("a.lua", 2))
   assert.equal(3, script:find("a.lua", f, "kind"))
   assert.is_nil(script:find("a.lua", f, "z"))
end)
