-- Goal: a rehearsal starts its job as often as it should, and with the right script and options.
-- Method: a fake engine. tests/cases/script/reloads.case and test_rehearsals.py use the real one.
local engine = require "fake_engine"
local rehearsal = require "tidemill.tools.cases.rehearsal"

local BATCH = { batch = {} }

--- @return table "SCRIPT WORKERS DATA" of each start, string? what is wrong
local function starts_of(steps, restarts, stages)
   local has, starts = {}, {}
   for _, step in ipairs(steps) do has[step.kind or "batch"] = true end
   engine.launches = {}
   local err = rehearsal.run({
      root = "t", current = { script = "old", options = "" }, run_options = {}, workers = 1,
      restarts = restarts, has = has, tester = { add_batches = function() end },
      prepare = function(script, workers)
         return engine.launch(script.script .. " " .. workers),
            { sources = {}, outputs = {}, stages = stages or {} }
      end,
   }, steps)
   for i, launch in ipairs(engine.launches) do
      assert.is_true(launch.is_closed)
      starts[i] = launch.spec .. " " .. (launch.options.data or "memory")
   end
   return starts, err
end

before_each(function() engine.answers = {} end)

it("--restarts gives each batch a start with another number of workers", function()
   assert.same({ "old 1 t/data", "old 2 t/data", "old 3 t/data", "old 1 t/data" },
      (starts_of({ BATCH, BATCH, BATCH, BATCH }, true)))
end)

it("a job that starts once is on disk only with --restarts and a stage", function()
   assert.same({ "old 1 memory" }, (starts_of({ BATCH, BATCH }, false, { {} })))
   assert.same({ "old 1 memory" }, (starts_of({ BATCH }, true)))
   assert.same({ "old 1 t/data" }, (starts_of({ BATCH }, true, { {} })))
end)

it("a script stays until another one is given", function()
   assert.same({ "old 1 t/data", "new 1 t/data", "new 1 t/data" },
      (starts_of { { kind = "run" }, { kind = "run", script = "new" }, { kind = "run" } }))
end)

it("no batch follows one that has ended the job", function()
   engine.answers.steps = { "no luck" }
   local _, err = starts_of { BATCH, { kind = "error", lines = { "luck" } }, { kind = "restart" },
      BATCH }
   assert.equal("no batch may follow a batch that has ended the job", err)
end)
