-- Goal: the figures of a job are sentences and a table for people, and JSON for programs.
-- Method: an engine that answers for the job.
local half = require "half"
local engine = require "fake_engine"
local looking = require "tidemill.tools.looking"

local function run(verb, answer, options)
   engine.answers = { ask = { answer } }
   return half.capture(looking[verb], options or { data = "d" })
end

local BATCH = { epoch = 7, time = 0, records = 3, bytes = 9, rows = 2, keys = 1, errors = 0,
   late = 0, scheduling_delay = 0.4, processing_delay = 1500, total_records = 10 }

describe("stats", function()
   it("is a table of operators below the batch", function()
      local code, out = run("stats", { batch = BATCH, event_times = {},
         sources = { { source = "lines", bytes = 2048, received_bytes = 0,
            unread = { { partition = "in/a", offset = 5, bytes = 2048 } } } },
         operators = { { operator = "map", ["in"] = 3, out = 2, filtered = 0, dead = 1, skipped = 0,
            late = 0 } },
         loops = { { steps = { "map", "filter", "print" }, records = 3, ns = 71.6, in_c = false },
            { steps = { "count" }, records = 9, ns = 2, in_c = true } } })
      assert.equal(0, code)
      assert.matches("\nmap %.%.%. print  3        72\ncount, in C    9        2\n$", out)
      assert.matches("^batch 7 of .*: 3 records, 2 rows; began 0 ms late, took 1.5 s\n", out)
      assert.matches("lines: 2 KiB are not read yet\n   in/a: read up to byte 5, 2 KiB left\n", out)
      assert.matches("\nmap       3   2    %-         1", out)
   end)

   it("says how operators run, how large states are, and where partitions are", function()
      local function operator(name, code, why, state)
         return { operator = name, ["in"] = 1, out = 1, filtered = 0, dead = 0, skipped = 0,
            late = 0, code = code, why_not_compiled = why, state = state }
      end
      local _, out = run("stats", { batch = BATCH, sources = {}, loops = {},
         event_times = { { event_time = "event_time", watermark = 1000,
            slowest = { { partition = "in/b", watermark = 1000 },
               { partition = "c", watermark = 0 } } } },
         operators = { operator("map", "interpreted", "a.lua:5: slow"),
            operator("filter", "interpreted", "a.lua:5: slow"),
            operator("total", "compiled", "", { keys = 3, bytes = 96, is = "exact" }),
            operator("count", "", "", { keys = 1e6, bytes = 2 ^ 20, is = "estimated" }) } })
      assert.matches("is at [%d: -]+\n   in/b: at [%d: -]+\n   c: at no time yet\n", out)
      assert.matches("LATE  CODE         KEYS      STATE\n", out)
      assert.matches("%-     compiled     3         96 B\n", out)
      assert.matches("%-     %-            ~1000000  ~1 MiB\nnot compiled: a.lua:5: slow\n$", out)
   end)

   it("gives what the job answers as JSON", function()
      local _, out = run("stats", { batch = { epoch = 1 } }, { data = "d", json = true })
      assert.equal('{"batch":{"epoch":1}}\n', out)
   end)

   it("ends with the engine's message and code", function()
      engine.answers = { ask = { nil, "gone", 3 } }
      assert.same({ 3, "gone" }, { looking.stats { data = "d" } })
   end)
end)

describe("errors", function()
   it("says why, how often and where the first is", function()
      local _, out = run("errors", {
         { operator = "map", kind = "dead_letter", count = 2, reason = "odd", partition = "in/a",
            line = 5, kept_in = "d/dead_letters" },
      })
      assert.matches("^map: 2 .*: odd\n   the first: in/a:5\n   kept in d/dead_letters\n$", out)
   end)

   it("says that there are none", function()
      local _, out = run("errors", {})
      assert.matches("^no record has failed", out)
   end)
end)

describe("state", function()
   it("shows keys with their values", function()
      engine.answers = { ask = { { { key = '"ann"', value = { count = 2 } } } } }
      local _, out = half.capture(looking.state, { data = "d", operator = "total", limit = 10 })
      assert.equal('"ann"  {"count":2}\n', out)
      assert.same({ operator = "total", limit = 10 }, engine.asked.fields)
   end)

   it("looks for text first, then for what it is as JSON", function()
      engine.answers = { ask = { {} } }
      assert.same({ 1, "there is no state of 5" }, { looking.state { data = "d", key = "5" } })
      assert.equal(5, engine.asked.fields.key)
      looking.state { data = "d", key = "ann" }
      assert.equal("ann", engine.asked.fields.key)
   end)
end)

describe("peek and trace", function()
   local answer = { errors = {}, steps = {
      { step = "lines", count = 12, rows = { '"a"' } }, { step = "filter", count = 0, rows = {} },
      { step = "map", count = 1, rows = { '{"v":1}' } },
   } }

   it("show the rows of each step", function()
      engine.answers = { ask = { answer } }
      local _, out = half.capture(looking.trace, { data = "d", record = "a 1", source = 2 })
      assert.equal([[
lines gives 12 rows, the first 1:
   "a"
filter gives nothing
map gives 1 row:
    v
   ---
    1
]], out)
      assert.same({ steps = "", record = "a 1", source = 2 }, engine.asked.fields)
   end)

   it("say how late a record is", function()
      local late = { steps = {}, late_by = 4000,
         errors = { { operator = "count", kind = "late", count = 2, reason = "late: a window" } } }
      engine.answers = { ask = { late } }
      local _, out = half.capture(looking.trace, { data = "d", record = "a 1" })
      assert.equal("count: late by 4.0 s, so its window has closed\n", out)
      _, out = half.capture(looking.peek, { data = "d" })
      assert.equal("count: 2 of these records belong to windows that have closed\n", out)
      late.errors[1].reason = "late: the watermark had passed its time"
      _, out = half.capture(looking.peek, { data = "d" })
      assert.equal("count: 2 of these records are behind the watermark\n", out)
   end)

   it("show records as a table", function()
      engine.answers = { ask = { { errors = {}, steps = {
         { step = "map", count = 2, rows = { '{"v":1,"a":"x"}', '{"v":20,"a":"y"}' } },
      } } } }
      local _, out = half.capture(looking.peek, { data = "d" })
      assert.equal("map gives 2 rows:\n    v  | a\n   ----+---\n     1 | x\n    20 | y\n", out)
   end)

   it("take one step by its name", function()
      engine.answers = { ask = { nil, "no step", 1 } }
      assert.same({ 1, "no step" }, { looking.peek { data = "d", step = "map", limit = 3 } })
      assert.same({ steps = "map", limit = 3 }, engine.asked.fields)
   end)
end)
