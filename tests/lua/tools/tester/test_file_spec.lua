-- Goal: a file of tests names its script and that script's values, as they were written.
require "half"
require "fake_engine"
local test_file = require "tidemill.tools.tester.test_file"

it("the head reads as it was written, with the script beside the file", function()
   local text = test_file.write_head("../my job.lua", { a = "x=1", b = "" }, { batch = "5s" })
   assert.same({ script = "tests/../my job.lua", args = { a = "x=1", b = "" },
      overrides = { batch = "5s" } }, test_file.read_head("tests/a.lua", text .. "\n"))
end)

it("a script is no such file", function()
   assert.is_nil(test_file.read_head("a.lua", "-- tests of the pumps\nreturn job\n"))
   assert.is_nil(test_file.read_head("a.lua", "return job\n-- tests of job.lua\n"))
end)

it("a value with line ends stays in its comment", function()
   local args = { a = "x\nerror('code')", b = "y\r", c = '"quoted"', d = "\\n" }
   local text = test_file.write_head("job.lua", args, {})
   assert.same({}, test_file.load("a.lua", text))
   assert.same(args, test_file.read_head("a.lua", text).args)
end)
