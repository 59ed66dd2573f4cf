-- Goal: words become options, or an exit code. cli_spec.lua has the commands.
-- Method: an engine that notes what it is given; what is written.
local half = require "half"
local engine = require "fake_engine"
local command_line = require "tidemill.tools.command_line"

it("gives the options of a command, and begins the log as they say", function()
   local options = command_line.read { "run", "--stored", "job.lua", "--quiet" }
   assert.same({ "run", "job.lua", 1 }, { options.command, options.script, options.stored })
   assert.equal("error", engine.level)
end)

it("gives an exit code for words that name no command", function()
   local function code_of(args) return select(2, command_line.read(args)) end
   assert.equal(0, (half.capture(code_of, { "--version" })))
   assert.equal(2, (half.capture(code_of, { "--no-such-option" })))
end)
