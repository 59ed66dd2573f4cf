-- Goal: `tidemill diff` hands the engine the script by its whole path, and the batch at which the
-- job's newest script began. Method: an engine that answers for the job.
local half = require "half"
local engine = require "fake_engine"
require("tidemill.values.values").unpack = require "msgpack_reader"
local comparison = require "tidemill.tools.comparison"
local msgpack = require("tidemill.values.records").msgpack

describe("a comparison", function()
   local given, entries

   before_each(function()
      entries = { { kind = "script", batch = 1 }, { kind = "script", batch = 7 },
         { kind = "edit", batch = 9 } }
      function engine.past() return entries and { entries = entries } end
      function engine.diff(_, options)
         given = options
         return 1
      end
   end)

   after_each(function() engine.diff, engine.past = nil, nil end)

   it("begins with the job's newest script", function()
      assert.equal(1, comparison.main({ data = "d" }, { script = "new.lua" }))
      assert.equal(7, given.script_batch)
      assert.same({ script = "/real/new.lua" }, msgpack.decode(given.request))
   end)

   it("begins where --since says", function()
      comparison.main({ data = "d", since = "2h" }, { set = { limit = "5" } })
      assert.equal("2h", given.since)
      assert.is_nil(given.script_batch)
   end)

   it("names the values of the job that --set leaves out", function()
      engine.answers.history = { [0] = { { set = { limit = "1", input = "in" }, option = {} } } }
      local _, _, err = half.capture(comparison.main, { data = "d" }, { set = { limit = "5" } })
      assert.matches("to keep the others, add %-%-set input=in\n$", err)
   end)

   it("takes all the past if one script has run it", function()
      table.remove(entries, 2)
      comparison.main({ data = "d" }, {})
      assert.is_nil(given.script_batch)
   end)

   it("leaves it to the engine to say why there is no past", function()
      entries = nil
      assert.equal(1, comparison.main({ data = "d" }, {}))
      assert.is_nil(given.script_batch)
   end)
end)
