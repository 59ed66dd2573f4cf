-- Goal: a repair is asked for with the right script, from the right batch on.
-- Method: an engine that has some versions, and notes what it is to repair.
local engine = require "fake_engine"
local msgpack = require("tidemill.values.records").msgpack
local repair = require "tidemill.tools.repair"

local asked, versions
local ask = engine.ask

before_each(function()
   versions = { { epoch = 30, text = "c" }, { epoch = 20, text = "b" }, { epoch = 1, text = "a" } }
   function engine.ask(_, _, request) return versions[request.number] or versions end
   function engine.repair(arguments)
      asked = arguments
      return 0
   end
end)

after_each(function() engine.ask, engine.repair = ask, nil end)

local function undo(number)
   local code = repair.undo({ data = "d", number = number }, {})
   return code == 0 and { asked.version.text, asked.since } or code
end

describe("undo --repair", function()
   it("runs a version from where the newer ones began", function()
      assert.same({ "b", "batch:30" }, undo())
      assert.same({ "a", "batch:20" }, undo(3))
   end)

   it("only repairs if the job has gone back", function()
      assert.equal(2, undo(1))
      versions[1].repair_from = 20
      assert.same({ "c", "batch:20" }, undo())
   end)

   it("takes back a change of values, unless a version is named", function()
      versions[1].values_before = { replaced_in = 35, set = { limit = "5" } }
      assert.same({ "c", "batch:35" }, undo())
      assert.same({ limit = "5" }, asked.version.args)
      assert.same({ "b", "batch:30" }, undo(2))
   end)
end)

describe("reload --since", function()
   it("makes a named file the job's script, and leaves states to the fork", function()
      local choices = { { "--drop-state", "a" }, { "--adopt", "b.lua" }, { "--was", "c=d" } }
      repair.main({ data = "d", since = "2h" }, { script = "b.lua", choices = choices })
      assert.equal(msgpack.encode { { "--was", "c=d" }, { "--adopt", "/real/b.lua" } },
         asked.choices)
   end)
end)
