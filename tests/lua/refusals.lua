--- What v2 says at the start of a job whose streams are `rows` (CSV), `events` (JSON) and `keyed`
--- (pairs with event time): its refusals, or else its warnings, each after "warns: ".
local half = require "half"
local engine = require "fake_engine"

local HEAD = 'local mill = require "tidemill.v2" local job = mill.job("test") '
   .. 'local rows = job:file_stream("a", { format = "csv", types = { N = "number" } }) '
   .. 'local events = job:file_stream("b", { format = "json" }) '
   .. 'local keyed = events:event_time("t"):key_by("k") '

local M = {}

function M.of(text, modules)
   local launch = require "tidemill.tools.launch"
   local spec = { path = "job.lua", text = HEAD .. text .. "\n:to_stdout() return job", args = {},
      overrides = {}, modules = modules or {}, call = engine.call_loader }
   local ok, plan = pcall(half.with_own_strings, launch.plan, spec)
   if not ok then return plan end
   return (table.concat(launch.warnings(plan, spec), "\n"):gsub("[^\n]+", "warns: %0"))
end

function M.passes(text, modules)
   local said = M.of(text, modules)
   assert(said == "", text .. ": " .. said)
end

function M.refuses(text, part, modules)
   local said = M.of(text, modules)
   assert(said:find(part, 1, true) and not said:find("^warns"), text .. ": " .. said)
end

return M
