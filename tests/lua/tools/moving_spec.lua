-- Goal: only a script with a cluster reaches the engine, with the values of its last run. Method:
-- an engine that gives a stored version.
local engine = require "fake_engine"
local moving = require "tidemill.tools.moving"

local SCRIPT = [[
local mill = require "tidemill"
local brokers = mill.arg("brokers")
local job = mill.job("j", { cluster = %s })
job:kafka { brokers = brokers, topics = "t" }:to_stdout()
return job]]

local function refill(cluster, is_running)
   local given
   engine.answers.history = {
      { path = "j.lua", text = SCRIPT:format(cluster), set = { brokers = "127.0.0.1:9" } } }
   function engine.is_running() return is_running end
   function engine.refill(options)
      given = options
      return {}
   end
   local code, text = moving.main { action = "refill", data = ".tidemill/j", set = {} }
   return code, text, given
end

it("loads the stored script with its values", function()
   local code, _, given = refill("{ brokers = brokers }")
   assert.is_nil(code)
   assert.equal("127.0.0.1:9", given.launch.description.settings.brokers)
end)

it("refuses a single job, and an instance that runs", function()
   assert.same({ 2, ".tidemill/j is not an instance of a cluster" }, { refill("nil") })
   assert.equal(3, (refill("{ brokers = brokers }", true)))
end)

it("refuses the options of the other action", function()
   assert.equal(2, (moving.main { action = "adopt", accept_stale = true }))
   assert.equal(2, (moving.main { action = "refill", set = {}, publish_again = true }))
end)

it("loads no script for the backup of a single job", function()
   assert.same({}, { moving.load_for_backup { data = ".tidemill/j" } })
end)
