-- Goal: a command line does what its help says or is refused with one line, and the exit code says
-- which: 0 good, 2 wrong usage or script, else what the engine gives.
-- Method: an engine that notes what it is given; scripts on the disk; what is written.
local half = require "half"
local engine = require "fake_engine"
local cli = require "tidemill.tools.cli"

local SCRIPT = 'local mill = require "tidemill" local job = mill.job("test") '
   .. 'job:text_file_stream(mill.arg("input", "in")):print() return job\n'

local path

local function write(text)
   local file = assert(io.open(path, "wb"))
   file:write(text)
   file:close()
end

engine.service_begin, engine.service_end = function() end, function() end

before_each(function()
   path = os.tmpname()
   write(SCRIPT)
   engine.answers = {}
   engine.level, engine.format = nil, nil
end)

after_each(function() os.remove(path) end)

--- Run a command; PATH is the script's. @return exit code, standard output, standard error
local function run(...)
   local args = { ... }
   for i, word in ipairs(args) do args[i] = word:gsub("PATH", path) end
   return half.capture(half.with_own_strings, cli.main, args)
end

describe("the command line", function()
   it("tells its version", function()
      assert.same({ 0, "tidemill 1.2.3\n", "" }, { run("--version") })
   end)

   it("shows its help where no command is given", function()
      local code, out, err = run()
      assert.equal(2, code)
      assert.is_not_nil(out:find("Usage: tidemill", 1, true))
      for _, name in ipairs { "run", "explain", "stop", "history", "backup", "test" } do
         assert.is_not_nil(out:find("\n   " .. name .. " ", 1, true), name)
      end
      assert.equal("", err)
   end)

   it("is refused with what is wrong with it", function()
      local known = {
         { "bogus", "unknown command 'bogus'" }, { "run", "missing argument 'script'" },
         { "run PATH more", "too many arguments" },
         { "run --bogus PATH", "unknown option '--bogus'" },
         { "run --allow all PATH",
            "argument for option '--allow' must be one of 'io', 'os', 'require', 'ffi', 'net'" },
         { "run --cut never PATH", "argument for option '--cut' must be one of 'time'" },
         { "run --clock sun PATH",
            "argument for option '--clock' must be one of 'machine', 'virtual', 'manual'" },
         { "run --jit maybe PATH", "argument for option '--jit' must be one of 'on', 'off'" },
         { "test", "missing argument 'files'" },
         { "test --workers many PATH", "malformed argument 'many'" },
         { "test --jit maybe PATH", "argument for option '--jit' must be one of 'on', 'off'" },
         { "failpoints", "unknown command 'failpoints'" },
      }
      for _, usage in ipairs(known) do
         local words = {}
         for word in usage[1]:gmatch("%S+") do words[#words + 1] = word end
         local code, out, err = run(unpack(words))
         assert.same({ 2, "" }, { code, out })
         assert.equal(("tidemill: %s\nTry `tidemill --help`.\n"):format(usage[2]), err)
      end
   end)

   it("lists failpoints in builds that have them", function()
      engine.answers.failpoints = { "after_commit" }
      assert.same({ 0, "after_commit\n", "" }, { run("failpoints") })
      engine.answers.failpoints = { "after_commit", "before_commit" }
      assert.same({ 0, "after_commit\nbefore_commit\n", "" }, { run("failpoints") })
   end)
end)

describe("another command", function()
   --- What the module that does it was given, after `name` with these words.
   local function given_to(module, ...)
      local given
      package.loaded[module] = { main = function(options)
         given = options
         return 7
      end }
      assert.equal(7, (run(...)))
      package.loaded[module] = nil
      return given
   end

   it("is a test of files", function()
      local given = given_to("tidemill.tools.tester", "test", "a.lua", "b.case")
      assert.same({ { "a.lua", "b.case" }, 1, "on" }, { given.files, given.workers, given.jit })
      assert.is_nil(given.verbose)
      given = given_to("tidemill.tools.tester", "test", "--workers", "2", "--jit", "off", "-v",
         "a.lua")
      assert.same({ 2, "off", true }, { given.workers, given.jit, given.verbose })
   end)

   it("stops a job by its name or its data directory", function()
      assert.same({ 0, "", "" }, { run("stop", "totals") })
      assert.equal(".tidemill/totals", engine.stopped)
      assert.same({ 0, "", "" }, { run("stop", "--data", "d") })
      assert.equal("d", engine.stopped)
      engine.answers.stop = { 1, "no job runs in d" }
      assert.same({ 1, "", "tidemill: no job runs in d\n" }, { run("stop", "--data", "d") })
      assert.same({ 2, "", "tidemill: stop: name the job, or its data directory with --data\n" },
         { run("stop") })
   end)

   it("tells the history of a job", function()
      local given = given_to("tidemill.tools.history", "history", "--diff", "totals")
      assert.same({ ".tidemill/totals", 1 }, { given.data, given.diff })
      given = given_to("tidemill.tools.history", "history", "--data", "d", "--json", "--diff", "3")
      assert.same({ "d", 3, true }, { given.data, given.diff, given.json })
   end)

   it("goes back to a stored version", function()
      local asked = {
         [{ "undo", "totals" }] = { ".tidemill/totals", 2 },
         [{ "undo", "totals", "3" }] = { ".tidemill/totals", 3 },
         [{ "undo", "--data", "d" }] = { "d", 2 },
         [{ "undo", "--data", "d", "4" }] = { "d", 4 },
      }
      for words, wanted in pairs(asked) do
         assert.equal(0, (run(unpack(words))))
         assert.same({ wanted[1], "reload", wanted[2] },
            { engine.asked.data, engine.asked.verb, engine.asked.fields.stored })
      end
      assert.equal(2, (run("undo")))
   end)

   it("copies a job's data directory", function()
      assert.same({ 0, "", "tidemill: b is a backup of .tidemill/totals, up to batch 7\n" },
         { run("backup", "totals", "b") })
      assert.same({ ".tidemill/totals", "b" }, engine.copied)
      assert.equal(0, (run("backup", "--data", "d", "b")))
      assert.same({ "d", "b" }, engine.copied)
      engine.answers.backup = { error = "b is not empty", code = 2, findings = {} }
      assert.same({ 2, "", "tidemill: b is not empty\n" }, { run("backup", "totals", "b") })
      for _, words in ipairs { {}, { "totals" }, { "--data", "d" } } do
         local code, _, err = run("backup", unpack(words))
         assert.equal(2, code)
         assert.is_not_nil(err:find("and a new folder", 1, true))
      end
   end)

   it("explains a script", function()
      local given = given_to("tidemill.tools.explain", "explain", "--set", "a=b", "job.lua")
      assert.same({ "job.lua", { "a=b" } }, { given.script, given.set })
   end)
end)
