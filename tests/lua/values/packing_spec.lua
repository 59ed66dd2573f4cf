-- Goal: any number of formats work, and an error names the caller's line.
-- Method: single calls. tests/e2e/test_packing.py compares with Python.
require "half"
local s = {}
require("tidemill.values.packing").install(s)

it("formats may come from the input", function()
   for n = 1, 1100 do assert.equal(n, s.packsize("c" .. n)) end
end)

it("an error names the caller", function()
   for _, format in ipairs { "i4", "y" } do
      assert.matches("packing_spec.lua", select(2, pcall(function() s.unpack(format, "") end)))
   end
end)
