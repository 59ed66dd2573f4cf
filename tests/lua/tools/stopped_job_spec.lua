-- Goal: a command gets the script that it asks for. Method: an engine with a stored script.
local engine = require "fake_engine"
local stopped_job = require "tidemill.tools.stopped_job"

local SCRIPT = 'local job = require("tidemill").job(%q) job:queue_stream({}):to_stdout() return job'

local function prepare(wants_stored)
   function engine.stored() return { path = "j.lua", text = SCRIPT:format "stored", args = {} } end
   local _, plan, is_stored = stopped_job.prepare({ data = "d", script = "j.lua",
      texts = { text = SCRIPT:format "edited" } }, wants_stored)
   return { plan.job.name, is_stored }
end

it("takes the file, unless the stored script is wanted", function()
   assert.same({ "edited", false }, prepare())
   assert.same({ "stored", true }, prepare(true))
end)

it("passes on why there is no stored script", function()
   function engine.stored() return nil, "no batch", 3 end
   assert.same({ nil, "no batch", 3 }, { stopped_job.prepare { data = "d" } })
end)
