-- Goal: a case's files stay in its folder, which is left and removed however the case ends.
-- Method: an engine that notes what it is asked. tests/cases/test_rehearsals.py has real folders.
local engine = require "fake_engine"
local folder = require "tidemill.tools.cases.folder"

it("a name must not lead out of the folder", function()
   for _, name in ipairs { "a", "in/a.csv", ".hidden", "a..b/..c" } do
      assert.is_true(folder.is_inside(name), name)
   end
   for _, name in ipairs { "", "/a", "..", "../a", "a/../../b", "a/", ".", "..\0/a" } do
      assert.is_false(folder.is_inside(name), name)
   end
end)

it("the folder is left and removed after an error", function()
   local calls = {}
   function engine.make_temporary_folder() return "t" end
   for _, name in ipairs { "make_folder", "change_folder", "remove_temporary_folder" } do
      engine[name] = function(path)
         calls[#calls + 1] = name .. " " .. path
         return true
      end
   end
   assert.equal("in /real/t", folder.with(true, function(root) error("in " .. root, 0) end))
   assert.same({ "make_folder /real/t/files", "change_folder /real/t/files",
      "change_folder /real/.", "remove_temporary_folder /real/t" }, calls)
end)
