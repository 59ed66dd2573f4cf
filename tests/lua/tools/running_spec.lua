-- Goal: `tidemill run` tells the engine what the command line asks for, and warns of mistakes.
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

--- What the last launch was told to do, after `run` with these words.
local function options_of(...)
   assert.equal(0, (run("run", ...)))
   return engine.launches[#engine.launches].options
end

describe("a start that asks for a rebuild", function()
   local launch = engine.launch

   after_each(function() engine.launch = launch end)

   --- @return what each start was told, the plan that was carried out, standard error
   local function rebuilt(...)
      local answer, starts, plan = { ... }, {}, nil
      function engine.rebuild(given)
         plan = given.plan
         return unpack(answer)
      end
      function engine.launch(...)
         local made = launch(...)
         function made.run(_, given)
            table.insert(starts,
               { rebuild = given.rebuild, keeps = given.keeps, choices = given.choices })
            return given.keeps and 0 or "a plan"
         end
         return made
      end
      local code, _, err = run("run", "--rebuild", "--reset-state", "a", "PATH")
      assert.equal(0, code)
      return starts, plan, err
   end

   it("carries it out, and starts without the choices that it has used", function()
      local starts, plan = rebuilt(0)
      assert.equal("a plan", plan)
      assert.same({ { rebuild = true, choices = { { "--reset-state", "a" } } },
         { rebuild = true, keeps = true, choices = {} } }, starts)
   end)

   it("goes on with its states and its choices if that fails", function()
      local starts, _, err = rebuilt(3, "the past is too short")
      assert.same({ { "--reset-state", "a" } }, starts[2].choices)
      assert.matches("warning: cannot rebuild, .*: the past is too short", err)
   end)
end)

describe("run", function()
   it("goes on in the job's folder, by the machine's clock", function()
      assert.same({ data = ".tidemill/test", mode = "live", clock = "machine",
         cut_by_time = false, jit_off = false, show_status = true, shuns_withdrawn = true,
         choices = {} },
         options_of("PATH"))
   end)

   it("tells the engine what was asked for", function()
      assert.same({ data = "d", mode = "once", fresh = true, cut_by_time = true,
         clock = "virtual", jit_off = true, show_status = false, shuns_withdrawn = true,
         choices = {} },
         options_of("--data", "d", "--once", "--fresh", "--cut", "time", "--clock", "virtual",
            "--jit", "off", "-q", "PATH"))
      assert.equal("manual", options_of("--clock", "manual", "-q", "PATH").clock)
      assert.is_true(options_of("--fresh", "--discard", "PATH").discard)
   end)

   it("says as much as is wanted, and how", function()
      assert.is_true(options_of("PATH").show_status)
      assert.same({ "info", "text" }, { engine.level, engine.format })
      assert.is_false(options_of("--log-format", "json", "PATH").show_status)
      assert.same({ "info", "json" }, { engine.level, engine.format })
      assert.is_false(options_of("--log-level", "warn", "PATH").show_status)
      assert.is_true(options_of("--log-level", "debug", "PATH").show_status)
      assert.is_false(options_of("--log-level", "debug", "-q", "PATH").show_status)
      assert.same({ "error", "text" }, { engine.level, engine.format })
   end)

   it("tells the engine what was decided about refusals, in the order of the help", function()
      assert.same({ { "--adopt", "out" }, { "--adopt", "b" }, { "--drop-state", "totals" } },
         options_of("--drop-state", "totals", "--adopt", "out", "--adopt", "b", "PATH").choices)
   end)

   it("takes a stored version of the script instead of its file", function()
      local kept = 'local m = require "kept" ' .. SCRIPT
      local modules = { kept = { text = "return 1", path = "kept.lua" } }
      for words, number in pairs { ["--stored"] = 1, ["--stored 2"] = 2, ["--stored=2"] = 2 } do
         engine.answers.stored = { { path = "/old/job.lua", text = kept, modules = modules,
            args = { input = "old", output = "out" }, overrides = { batch = "2s" },
            allow = { os = "" } } }
         local given = {}
         for word in (words .. " --data d --set input=x job"):gmatch("%S+") do
            given[#given + 1] = word
         end
         local code, out, err = run("run", unpack(given))
         assert.same({ 0, "" }, { code, out })
         assert.is_not_nil(err:find("running the stored version " .. number .. " of /old/job.lua\n",
            1, true))
         assert.same({ "d", number }, engine.asked_stored)
         local launch = engine.launches[#engine.launches]
         local spec = launch.spec
         assert.same({ "/old/job.lua", kept, modules, "d" },
            { spec.path, spec.text, spec.modules, launch.options.data })
         assert.same({ { input = "x", output = "out" }, { batch = "2s" }, { os = "" } },
            { spec.args, spec.overrides, spec.allow })
      end
      engine.answers.stored = { nil, "the store is in use", 3 }
      assert.same({ 3, "", "tidemill: the store is in use\n" },
         { run("run", "--stored", "--data", "d", "job") })
   end)

   it("ends with the engine's code and message", function()
      engine.answers.run = { 3, "the folder is another job's" }
      assert.same({ 3, "", "tidemill: the folder is another job's\n" }, { run("run", "PATH") })
   end)
end)

describe("run --watch", function()
   it("starts a job that failed again when its script is saved", function()
      engine.answers.run, engine.answers.saves = { 1, "no disk" }, 2
      local before = #engine.launches
      local code, _, err = run("run", "--watch", "PATH")
      assert.equal(1, code)
      assert.equal(3, #engine.launches - before)
      assert.same({ path }, engine.awaited)
      assert.equal(("tidemill: no disk\n"):rep(3), err)
   end)

   it("does the same with one that cannot be loaded", function()
      write("nonsense")
      assert.equal(2, (run("run", "--watch", "PATH")))
      assert.equal(-1, engine.answers.saves)
   end)

   it("ends with a job that was stopped", function()
      engine.answers.run = { 1, "rows wait", true }
      assert.equal(1, (run("run", "--watch", "PATH")))
      assert.is_nil(engine.answers.saves)
   end)

   it("is for a job that goes on", function()
      assert.equal(2, (run("run", "--watch", "--once", "PATH")))
      assert.equal(2, (run("run", "--watch", "--stored", "PATH")))
   end)
end)

describe("a warning", function()
   local function warnings(...) return (select(3, run("run", ...))) end

   it("tells of what is not run, not asked for, or kept where it is lost", function()
      write(SCRIPT:gsub("return job", "local n = 0 job:queue_stream({}) job:queue_stream({})"
         .. ":map(function(r) n = n + 1 return n end):print() return job"))
      local place = path .. ":1"
      assert.equal(("tidemill: warning: queue_stream at %s leads to no output and is not run\n"
         .. "tidemill: warning: --set inptu: the script does not use it\n"
         .. "tidemill: warning: map at %s assigns to the captured variable \"n\" (line 1): each "
         .. "worker has its own copy, and a crash loses it; keep state with map_with_state\n")
         :format(place, place), warnings("--set", "inptu=x", "PATH"))
   end)

   it("is not given where all is well, nor to those who want quiet", function()
      assert.equal("", warnings("--set", "input=x", "PATH"))
      assert.equal("", warnings("-q", "--set", "inptu=x", "--allow", "io", "PATH"))
   end)

   it("names what the script may use", function()
      assert.equal("tidemill: the script may use ffi, io, os, require\n", warnings("--allow", "os",
         "--allow", "require", "--allow", "io", "--allow", "ffi", "PATH"))
      assert.equal("tidemill: the script may use ffi\n", warnings("--allow", "ffi", "PATH"))
   end)
end)
