-- Goal: the script that takes over is read anew, with the values of the one that runs unless others
-- were given; a stored version is loaded as it was. Method: an engine that notes what it is given.
local half = require "half"
require "fake_engine"
local successor = require "tidemill.tools.successor"

local SCRIPT = 'local mill = require "tidemill" local job = mill.job("test") '
   .. 'job:text_file_stream(mill.arg("input", "in")):print() return job\n'

local path

before_each(function()
   path = os.tmpname()
   local file = assert(io.open(path, "wb"))
   file:write(SCRIPT)
   file:close()
end)

after_each(function() os.remove(path) end)

local function prepare(request, known)
   known.args, known.overrides = known.args or { input = "old" }, known.overrides or {}
   known.path, known.allow, known.modules = known.path or path, {}, known.modules or {}
   return half.with_own_strings(successor.prepare, request, known)
end

describe("the script that takes over", function()
   it("is the saved one, with the values as they are", function()
      local launch, said = prepare({ choices = { { "--drop-state", "old" } } }, { text = "old" })
      assert.equal(SCRIPT, launch.spec.text)
      assert.equal("old", launch.spec.args.input)
      assert.same({ warnings = {}, choices = { { "--drop-state", "old" } } }, said)
   end)

   it("gets other values", function()
      local launch, said = prepare({ set = { input = "new", typo = "1" } }, {})
      assert.equal("new", launch.spec.args.input)
      assert.same({ "--set typo: the script does not use it" }, said.warnings)
   end)

   it("can be a version that the store keeps", function()
      local launch = prepare({ stored = 2 }, { path = "/gone/job.lua", text = SCRIPT .. "-- 2" })
      assert.equal(SCRIPT .. "-- 2", launch.spec.text)
   end)

   it("must be there, in a file", function()
      assert.matches("regular file", half.failure(prepare, { script = "/dev/zero" }, {}))
      assert.matches("No such file", half.failure(prepare, { script = "/no/such.lua" }, {}))
   end)

   it("shows where it is wrong", function()
      local text = SCRIPT:gsub("print", "prin")
      local err = half.failure(prepare, { stored = 2 }, { path = "job.lua", text = text })
      assert.matches('job.lua:1: a stream has no operator "prin"; did.*\n  .*:prin%(%).*\n +%^$',
         err)
   end)
end)
