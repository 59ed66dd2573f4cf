-- Goal: `tidemill health` says how the job is, and exits with 0 or 1 only. Method: an engine that
-- answers for the job.
local half = require "half"
local engine = require "fake_engine"
local health = require "tidemill.tools.health"

local function ask(options, ...)
   local answer = { ... }
   function engine.health(data, timeout_ms)
      assert.same({ "d", 1500 }, { data, timeout_ms })
      return unpack(answer)
   end
   options.data, options.timeout = "d", 1.5
   local code, out = half.capture(health.main, options)
   return { code, out }
end

describe("health", function()
   it("exits with 0 for a job that is healthy", function()
      assert.same({ 0, "healthy\n" }, ask({}, "healthy"))
   end)

   it("asks all jobs that run if none is named", function()
      local function of(running)
         function engine.running_jobs() return running end
         function engine.health(data) return data == "/b" and "hangs" or "healthy", "it hangs" end
         local code, out = half.capture(health.main, { timeout = 1 })
         return { code, out }
      end
      assert.same({ 0, "healthy\n" }, of { "/a", "/c" })
      assert.same({ 1, "not healthy: /b: it hangs\n" }, of { "/a", "/b", "/c" })
      assert.same({ 1, "not healthy: no job of this user runs\n" }, of {})
   end)

   it("exits with 1 and the reason for any other", function()
      assert.same({ 1, "not healthy: batch 3 hangs\n" }, ask({}, "hangs", "batch 3 hangs"))
      assert.same({ 1, "not healthy: no job runs\n" }, ask({}, "stopped", "no job runs"))
   end)
end)
