-- Goal: the steps of a job that are to be seen get outputs; a name that none has is refused with
-- those that there are. Method: the graph of a script.
local half = require "half"
local script = require "tidemill.compile.script"

local function plan(steps, text)
   local spec = { path = "job.lua", modules = {}, args = {}, overrides = {}, steps = steps }
   spec.text = text or [[
      local mill = require "tidemill"
      local job = mill.job("test")
      job:text_file_stream("in"):map(function(l) return l end):named("clean"):to_files("out")
      return job ]]
   return half.with_own_strings(script.plan, spec)
end

local function names_of(made)
   local names = {}
   for _, operator in ipairs(made.operators) do
      if operator.node.output and operator.node.name then names[#names + 1] = operator.node.name end
   end
   return table.concat(names, " ")
end

describe("steps", function()
   it("are seen when they are wanted", function()
      assert.equal("", names_of(plan(nil)))
      assert.equal("step-1 step-2", names_of(plan("")))
      assert.equal("step-2", names_of(plan("clean")))
      assert.equal("step-1", names_of(plan("text_file_stream")))
   end)

   it("of changing rows add no stage, and are not the planner's own", function()
      local text = [[
         local job = require("tidemill").job("test")
         job:queue_stream {}:key_by("id"):latest()
            :lookup("city", { url = "http://127.0.0.1:1/{key}", into = "c" }):to_stdout()
         return job ]]
      local made = plan("", text)
      assert.equal(#plan(nil, text).stages, #made.stages)
      assert.equal("step-1 step-2 step-3 step-5", names_of(made))
      assert.equal("step-pairs-changes", names_of(plan("one:lookup", text)))
      assert.matches("it has: queue_stream, key_by, latest, lookup$",
         half.failure(plan, "current_rows", text))
   end)

   it("must be there", function()
      assert.matches('no step "nope"; it has: text_file_stream, clean',
         half.failure(plan, "nope"))
   end)
end)
