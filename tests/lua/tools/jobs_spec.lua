-- Goal: the list tells of each job what its process answers, else what its data directory tells.
-- Method: an engine that gives the jobs.
local half = require "half"
local engine = require "fake_engine"
local cli = require "tidemill.tools.cli"

local JOBS = {
   { name = "ads", data = "d/ads", held = true, pid = 7, script = "/old.lua", epoch = 1, since = 0,
      status = { pid = 7, script = "/real/./jobs/ads.lua", epoch = 12, records = 3e9,
         batch_time = 5000 } },
   { name = "full", data = "d/full", held = true, pid = 8, epoch = 1, since = 0,
      status = { pid = 8, script = "/full.lua", epoch = 2, records = 0, batch_time = 5000,
         paused = "the disk is full" } },
   { name = "hangs", data = "d/hangs", held = true, since = 0, epoch = 3, status = false },
   { name = "old", data = "d/old", held = false, since = 0, epoch = 4, script = "/a\27b.lua",
      status = false },
}

--- @return exit code, standard output, standard error
local function run(...)
   return half.capture(half.with_own_strings, cli.main, { "jobs", ... })
end

before_each(function() engine.answers = { jobs = JOBS } end)
after_each(function() engine.answers = {} end)

describe("jobs", function()
   it("shows a table", function()
      local code, out = run()
      local time = os.date("%Y-%m-%d %H:%M:%S", 0)
      assert.equal(0, code)
      assert.equal(([[
JOB    STATE                     SINCE                BATCH  RECORDS     PID  SCRIPT
ads    runs                      TIME  12     3000000000  7    jobs/ads.lua
full   paused: the disk is full  TIME  2      0           8    /full.lua
hangs  silent                    TIME  3      -           -    -
old    ended                     TIME  4      -           -    /a\x1Bb.lua
]]):gsub("TIME", time), out)
      assert.equal(".tidemill", engine.root)
   end)

   it("prints an object for each job", function()
      local _, out = run("--json", "--data", "d")
      assert.equal("d", engine.root)
      local lines = {}
      for line in out:gmatch("[^\n]+") do lines[#lines + 1] = line end
      assert.equal(4, #lines)
      assert.equal('{"batch_time":5000,"data":"d/full","epoch":2,"job":"full",'
         .. '"paused":"the disk is full","pid":8,"records":0,"script":"/full.lua","since":0,'
         .. '"state":"paused"}', lines[2])
      assert.equal('{"data":"d/hangs","epoch":3,"job":"hangs","since":0,"state":"silent"}',
         lines[3])
   end)

   it("says where it found none", function()
      engine.answers.jobs = {}
      assert.same({ 0, "", "tidemill: no job has its data in .tidemill\n" }, { run() })
      assert.same({ 0, "", "tidemill: no job has its data in d\n" },
         { run("--json", "--data=d") })
   end)
end)
