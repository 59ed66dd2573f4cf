-- Goal: a rock's name works for require and for LuaRocks. Method: names.
require "half"
local template = require "tidemill.connectors.kit.template"

it("other names are refused", function()
   for _, name in ipairs { "", "a.b", "a-b", "A", "../a", "1a", "tidemill", ("a"):rep(65) } do
      assert.is_nil((template.make(name)))
   end
end)

it("a keyword is a name too", function()
   for path, text in pairs((template.make("end"))) do
      assert(path == "end/README.md" or loadstring(text), path)
   end
end)
