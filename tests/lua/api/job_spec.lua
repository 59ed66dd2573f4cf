-- Goal: a job has a name and options that are what they must be, or says what is wrong.
-- Method: values on both sides of each rule.
local half = require "half"
local job_module = require "tidemill.api.job"

local refusal = half.job_refusal

describe("a job's name", function()
   it("may be that of a folder", function()
      for _, name in ipairs { "a", "A-Z_0.9", "0", "-", "_", "a..b", ("x"):rep(64) } do
         assert.equal(name, job_module.new(name).name)
      end
   end)

   it("is nothing else", function()
      for _, name in ipairs { "", ".", "..", ".a", "a b", "a/b", "a\n", "\228", ("x"):rep(65) } do
         assert.equal(("mill.job: the name %q is not allowed; it must be 1 to 64 of A-Z a-z 0-9 _ "
            .. "- and '.', not beginning with '.'"):format(name),
            half.failure(job_module.new, name))
      end
      assert.truthy(half.failure(job_module.new, 5):find("the name 5 is not allowed", 1, true))
   end)
end)

describe("a job's options", function()
   it("cannot be changed", function()
      assert.matches("job.options.batch: options are given to mill.job",
         half.failure(function() job_module.new("a").options.batch = "1s" end))
   end)

   it("have defaults", function()
      assert.same({
         batch = 1000, batch_bytes = 2 ^ 30, on_error = "dead_letter", max_error_ratio = 0.05,
         late = "dead_letter", deadline = 5000, max_strikes = 3, memory_max = 2 ^ 28, allow = {},
         shuffle_memory = 2 ^ 26, state_cache = 2 ^ 24, collect_max = 2 ^ 28,
         dead_letters_max = 2 ^ 30, dead_letters_when_full = "stop",
         received_max = 10 * 2 ^ 30, keep = 3600000, keep_max = 2 ^ 31,
         optimize = true,
      }, job_module.new("a").options)
   end)

   it("are those of the script, and those of the command line first", function()
      local given = { batch = "2s", workers = 2 }
      local options = job_module.new("a", given, { batch = "50ms", allow = "io,os" }).options
      assert.same({ 50, 2, { io = true, os = true } },
         { options.batch, options.workers, options.allow })
      assert.same({ batch = "2s", workers = 2 }, given)
   end)

   it("have bounds", function()
      local bounds = {
         { "batch", "1ms", "0ms", "at least 1ms" }, { "deadline", "10ms", "9ms", "at least 10ms" },
         { "workers", 1, 0, "a whole number from 1 to 256" },
         { "workers", 256, 257, "a whole number from 1 to 256" },
         { "max_strikes", 1000, 1001, "a whole number from 0 to 1000" },
         { "max_error_ratio", 0, -0.01, "a number from 0 to 1" },
         { "max_error_ratio", 1, 1.01, "a number from 0 to 1" },
         { "batch_bytes", "4KiB", "4095B", "at least 4KiB" },
         { "memory_max", "8MiB", "8191KiB", "at least 8MiB" },
         { "shuffle_memory", "1MiB", "1023KiB", "at least 1MiB" },
         { "state_cache", "1MiB", "1023KiB", "at least 1MiB" },
         { "late", "drop", "keep", 'one of "dead_letter", "drop"' },
         { "collect_max", "1MiB", "1023KiB", "at least 1MiB" },
         { "dead_letters_max", "1MiB", "1023KiB", "at least 1MiB" },
         { "keep", "1s", "999ms", "false, or at least 1s" },
         { "keep_max", "1MiB", "1023KiB", "at least 1MiB" },
         { "received_max", "256MiB", "255MiB", "at least 256MiB" },
         { "on_error", "skip", "stop", 'one of "dead_letter", "fail", "skip"' },
         { "allow", "ffi", "debug", "a list of io, os, require, ffi, net" },
      }
      for _, bound in ipairs(bounds) do
         local name, good, bad, allowed = unpack(bound)
         assert.is_not_nil(job_module.new("a", { [name] = good }).options[name])
         local shown = type(bad) == "string" and ("%q"):format(bad) or tostring(bad)
         local says = ("%s = %s is not allowed; it must be %s"):format(name, shown, allowed)
         assert.equal("mill.job: " .. says, half.failure(job_module.new, "a", { [name] = bad }))
         assert.equal("--option: " .. says,
            half.failure(job_module.new, "a", nil, { [name] = bad }))
      end
   end)

   it("are a table of known names", function()
      assert.equal("mill.job: the options must be a table, not a string",
         half.failure(job_module.new, "a", "1s"))
      local known = "known are: allow, batch, batch_bytes, cluster, collect_max, "
         .. "dead_letters_max, dead_letters_when_full, deadline, "
         .. "keep, keep_max, late, max_error_ratio, max_outage, max_strikes, memory_max, nulls, "
         .. "on_change, on_error, optimize, received_max, shuffle_memory, state_cache, workers"
      assert.equal('mill.job: unknown option "bach"; ' .. known,
         half.failure(job_module.new, "a", { bach = "1s" }))
      assert.equal('--option: unknown option "bach"; ' .. known,
         half.failure(job_module.new, "a", nil, { bach = "1s" }))
   end)
end)

it("only a job is one", function()
   assert.is_true(job_module.is_job(job_module.new("a")))
   for _, other in ipairs { {}, "a", 1, print } do assert.is_false(job_module.is_job(other)) end
end)

describe("job:test", function()
   it("notes the tests in order, with their lines", function()
      local job = half.load('local job = require("tidemill").job("a")\njob:test("one", print)\n'
         .. 'job:test("two", print) return job')
      assert.same({ "one", "job.lua:2", "two", "job.lua:3" },
         { job.tests[1].name, job.tests[1].line, job.tests[2].name, job.tests[2].line })
      assert.equal("function", type(job.tests[1].run))
   end)

   it("needs a name and a function", function()
      for _, wrong in ipairs { '"one"', "print", '"one", 5', "nil, print" } do
         assert.equal('job:test: write job:test("what it shows", function(t) ... end)',
            refusal(("job:test(%s)"):format(wrong)))
      end
   end)
end)

it("on notes a handler with its line, and takes nothing else", function()
   local handlers = half.plan('job:on("error", print) lines:print()').job.handlers
   assert.equal("error", handlers[1].event)
   assert.equal(1, #handlers)
   assert.matches('^job:on%("error"%) at ', handlers[1].label)
   assert.equal('job:on: the events are batch_started, batch_completed, error and stopped, '
      .. 'not "end"', refusal('job:on("end", print)'))
   assert.equal('job:on: write job:on("stopped", function(info) ... end)',
      refusal('job:on("stopped", 5)'))
end)

it("a source that there is not, now or ever, is named", function()
   assert.matches('^a job has no source "text_files"; d', refusal('job:text_files("in")'))
   assert.equal('a job has no source "textFileStream"; write text_file_stream',
      refusal('job:textFileStream("in")'))
   assert.equal('a job has no source "receiverStream"; write program{"./receiver.py"}, which reads '
      .. "what a program prints", refusal("job:receiverStream(receiver)"))
end)

it("nothing is added to a job that runs", function()
   local job = half.plan("lines:print()").job
   assert.equal("print: the job is running; create operators before `return job`",
      half.failure(job.add, job, { kind = "print" }))
end)
