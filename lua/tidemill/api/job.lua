--- A job: its options, its sources, and what the script adds to them. A script only makes a graph
--- of nodes; plan.lua turns it into what the engine runs.
local caller = require "tidemill.api.caller"
local cluster = require "tidemill.api.cluster"
local counterparts = require "tidemill.api.counterparts"
local editions = require "tidemill.api.editions"
local needless = require "tidemill.api.needless"
local old_names = require "tidemill.api.old_names"
local options = require "tidemill.api.options"
local rooms = require "tidemill.api.rooms"
local similar = require "tidemill.api.similar"
local sources = require "tidemill.api.sources"

local M = {}

local Job = {}
Job.__index = Job

local JOB_OPTIONS = rooms.options("mill", "job")

--- job.options is read-only, because a value that a script assigned would not be checked.
local function read_only(given)
   setmetatable(given, { __index = function(_, name)
      return rawget(given, old_names.resolve(JOB_OPTIONS, name))
   end })
   return setmetatable({}, { __index = given, __newindex = function(_, name)
      options.fail("job.options.%s: options are given to mill.job", tostring(name))
   end })
end

--- Copy options under their new names. Beside its new name an old one stays, for the check to fail.
---@param merged table
---@param given table
---@return table merged
local function merge(merged, given)
   for written, value in pairs(given) do
      local name = old_names.resolve(JOB_OPTIONS, written)
      merged[given[name] == nil and name or written] = value
   end
   return merged
end

--- Make a job.
---@param name string also the name of its data directory
---@param given table? the options of mill.job
---@param overrides table? {[name] = text}, from the command line's --option
function M.new(name, given, overrides)
   if not options.is_name(name) then
      options.fail("mill.job: the name %s is not allowed; it must be %s", options.show(name),
         options.NAME_RULE)
   end
   options.check("mill.job", JOB_OPTIONS, given)
   local merged = merge(merge({}, given or {}), overrides or {})
   local job = setmetatable({
      name = name, nodes = {}, tests = {}, handlers = {}, notes = {}, doubts = {}, ignored = {},
      edition = editions.current(),
   }, Job)
   local checked = options.check("--option", JOB_OPTIONS, merged)
   if checked.cluster and checked.on_change == "rebuild" and not merged.on_change then
      checked.on_change = "refuse" -- a cluster has no past to rebuild from
   end
   job.options = read_only(checked)
   job.cluster = job.options.cluster and cluster.settings(name, job.options.cluster)
   return job
end

function M.is_job(value)
   return getmetatable(value) == Job
end

--- Add a node to the graph. Its number is its place in the script, the same in every Lua state.
function Job:add(node)
   if self.is_planned then
      options.fail("%s: the job is running; create operators before `return job`", node.kind)
   end
   node.id = #self.nodes + 1
   node.job = self
   node.line = caller.line()
   self.nodes[node.id] = node
   return node
end

sources.install(Job)
needless.install(Job, needless.OF_JOB, function(job) return job end)

--- Add a test that `tidemill test` runs.
function Job:test(name, f)
   if type(name) ~= "string" or type(f) ~= "function" then
      options.fail('job:test: write job:test("what it shows", function(t) ... end)')
   end
   self.tests[#self.tests + 1] = { name = name, run = f, line = caller.line() }
end

local EVENTS = { batch_started = true, batch_completed = true, error = true, stopped = true }

--- Call f(info) at an event of the running job. f runs outside the workers, for at most a second.
--- An error in f is only a warning.
function Job:on(event, f)
   if not EVENTS[event] then
      options.fail("job:on: the events are batch_started, batch_completed, error and stopped, "
         .. "not %s", options.show(event))
   elseif type(f) ~= "function" then
      options.fail('job:on: write job:on("%s", function(info) ... end)', event)
   elseif self.is_planned then
      options.fail("job:on: the job is running; add handlers before `return job`")
   end
   local label = ("job:on(%q) at %s"):format(event, caller.line())
   self.handlers[#self.handlers + 1] = { event = event, fn = f, label = label }
end

--- Call the function of an event. C calls this (run/events.c).
function M.call_handler(plan, index, info)
   return plan.job.handlers[index].fn(info) -- a tail call, so that tracebacks do not show `fn`
end

--- Unknown methods raise an error.
setmetatable(Job, {
   __index = function(_, name)
      if name ~= "is_planned" and type(name) == "string" then
         local instead = counterparts.find(name, Job)
         options.fail("a job has no source %q%s", name,
            instead and "; write " .. instead or similar.advice(name, rooms.METHODS.Job))
      end
   end,
})

return M
