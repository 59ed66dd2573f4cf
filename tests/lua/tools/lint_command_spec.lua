-- Goal: the exit code is the worst of all scripts. lint_spec.lua has the findings.
-- Method: scripts on the disk; what is written.
local half = require "half"
require "fake_engine"
local lint_command = require "tidemill.tools.lint_command"

local SCRIPT = 'local job = require("tidemill").job("test") '
   .. 'job:text_file_stream("in"):map(function(x) return %s(x) end):print() return job\n'

local function lint(...)
   local options = { script = { ... }, set = {}, option = {}, allow = {} }
   return half.capture(half.with_own_strings, lint_command.main, options)
end

it("checks each script, also after one that cannot be loaded", function()
   local path = os.tmpname()
   finally(function() os.remove(path) end)
   local file = assert(io.open(path, "wb"))
   file:write(SCRIPT:format("pritn"))
   file:close()
   assert.equal(1, (lint(path)))
   local code, out = lint(path .. ".missing", path)
   assert.equal(2, code)
   assert.matches(":1: T101: ", out)
end)
