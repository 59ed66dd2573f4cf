-- Goal: luacheck's findings have their codes and lines, and globals are left to T101.
-- Method: luacheck itself, and none.
require "half"
local luacheck = require "tidemill.tools.lint.luacheck"

local function findings(text)
   local found = {}
   luacheck.findings({ texts = { ["a.lua"] = text } }, function(code, place, message)
      found[#found + 1] = ("%s:%d: %s"):format(code, place.line, message)
   end)
   return found
end

it("what luacheck finds is reported", function()
   assert.same({ "W211:1: unused variable 'a'" },
      findings "local a = 1\nlocal function f(x) unknown() end\nreturn   f\n")
end)

it("without luacheck there are no findings", function()
   local loaded = package.loaded.luacheck
   package.loaded.luacheck = nil
   package.preload.luacheck = function() error("not installed") end
   assert.same({}, findings "local a = 1\n")
   package.preload.luacheck, package.loaded.luacheck = nil, loaded
end)

it("short functions are checked like long ones", function()
   assert.same({ "W211:2: unused variable 'b'" },
      findings "local a = 1\nreturn e -> e.ms > a, |x, y| -> do local b return x, y end\n")
end)

it("other syntax that only LuaJIT knows is not a finding", function()
   assert.same({}, findings "local a = 1\na += 1\nreturn a\n")
end)
