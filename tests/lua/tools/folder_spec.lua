-- Goal: the scripts of a folder get the options of the command line; those of one job are refused.
-- Method: an engine that notes what it is given.
local half = require "half"
local engine = require "fake_engine"
local cli = require "tidemill.tools.cli"

engine.service_begin, engine.service_end = function() end, function() end

before_each(function() engine.answers = { is_folder = true } end)
after_each(function() engine.answers = {} end)

--- @return exit code, standard output, standard error
local function run(...)
   return half.capture(half.with_own_strings, cli.main, { "run", ... })
end

describe("run FOLDER", function()
   it("gives each script the options that were given", function()
      assert.same({ 0, "", "" }, { run("--set", "a=1", "--set=b= 2", "--option", "batch=50ms",
         "--allow", "io", "-q", "--log-format", "json", "jobs//") })
      assert.same({
         path = "jobs",
         arguments = { "--jit=on", "--log-level=info", "--log-format=json", "--set=a=1",
            "--set=b= 2", "--option=batch=50ms", "--allow=io", "--quiet" },
      }, engine.folder)
   end)

   it("serves all scripts at one address, which no script gets", function()
      package.loaded["tidemill.page"] = "the page"
      assert.same({ 0, "", "" }, { run("--http", "8080", "--http-host", "mill", "jobs") })
      assert.same({ 8080, "mill" }, { engine.folder.http.port, engine.folder.http.hosts })
      assert.same({ "--jit=on", "--log-level=info", "--log-format=text", "--http=0" },
         engine.folder.arguments)
      assert.same({ 2, "", "tidemill: --http-key needs --http-certificate\n" },
         { run("--http", "8080", "--http-key", "k.pem", "jobs") })
   end)

   it("takes a folder whose name looks like an option", function()
      run("--", "-jobs/")
      assert.equal("./-jobs", engine.folder.path)
      run("/")
      assert.equal("/", engine.folder.path)
   end)

   it("refuses options that are for one job", function()
      for option, name in pairs {
         ["--once"] = "once", ["--fresh"] = "fresh", ["--data=x"] = "data", ["--adopt=x"] = "adopt",
         ["--clock=virtual"] = "clock", ["--skip-epoch=1"] = "skip-epoch",
      } do
         assert.same({ 2, "", ("tidemill: --%s is for one job, and jobs is a folder: name the "
            .. "script\n"):format(name) }, { run(option, "jobs") })
      end
   end)

   it("ends with what the engine says", function()
      engine.answers.run_folder = { 1, "no luck" }
      assert.same({ 1, "", "tidemill: no luck\n" }, { run("jobs") })
   end)
end)

describe("a script of a folder", function()
   it("knows who runs it, and has a log of its name", function()
      engine.answers = {}
      run("--supervised=17", "jobs/no\n.lua")
      assert.same({ 17, "jobs" }, engine.supervisor)
      assert.equal("no?.lua", engine.script)
   end)
end)
