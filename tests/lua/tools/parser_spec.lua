-- Goal: decisions about refusals come in the order of the help, each with its name; a test build
-- has a command more. Method: command lines, parsed.
require "fake_engine"
local parser = require "tidemill.tools.parser"

describe("the parser", function()
   it("gives choices with their options", function()
      local _, options = parser.make(false):pparse { "run", "--skip-file", "b", "--adopt", "a",
         "--adopt", "c", "job.lua" }
      assert.same({ { "--adopt", "a" }, { "--adopt", "c" }, { "--skip-file", "b" } },
         parser.choices_of(options))
   end)

   it("names the default of an option once", function()
      local twice, count = {}, 0
      for _, command in ipairs(parser.make(true)._commands) do
         for line in command:get_help():gmatch("[^\n]+") do
            local text = line:match("^(.*) %(default: %S+%)$") -- argparse adds this
            count = count + (text and 1 or 0)
            if text and text:find("default") then twice[#twice + 1] = line end
         end
      end
      assert.same({}, twice)
      assert.is_true(count > 0)
   end)

   it("shows the common flags of run first, and each flag once", function()
      local run = parser.find(parser.make(false), { "run" })
      local shown, count = {}, 0
      for name in run:get_help():gmatch("\n   %-?%l?,? ?(%-%-[%l-]+)") do
         shown[#shown + 1] = name
      end
      for _, option in ipairs(run._options) do count = count + (option._hidden and 0 or 1) end
      assert.same({ "--once", "--fresh", "--watch", "--set" }, { unpack(shown, 1, 4) })
      assert.equal(count, #shown)
   end)

   it("knows failpoints in test builds only", function()
      assert.is_true((parser.make(true):pparse { "failpoints" }))
      assert.is_false((parser.make(false):pparse { "failpoints" }))
   end)
end)
