-- Goal: at the prompt of a running job each function asks the job, and shows or gives the answer.
-- Method: an engine that answers for the job.
local half = require "half"
local engine = require "fake_engine"
local attached = require "tidemill.tools.attached"

local function call(name, answer, ...)
   engine.answers = { ask = answer }
   return half.capture(attached.new("d").env[name], ...)
end

describe("the functions of a running job", function()
   it("give the state of a key as a value", function()
      assert.same({ count = 2 }, (call("state", { { { key = '"ann"', value = { count = 2 } } } },
         "total", "ann")))
      assert.same({ operator = "total", key = "ann" }, engine.asked.fields)
      assert.is_nil((call("state", { {} }, "total", "bob")))
   end)

   it("print what is a table", function()
      local value, out = call("state", { { { key = '"ann"', value = 2 } } }, "total")
      assert.is_nil(value)
      assert.equal('"ann"  2\n', out)
   end)

   it("list states from a key on", function()
      call("scan", { {} }, "total", "5", 3)
      assert.same({ operator = "total", after = "5", limit = 3 }, engine.asked.fields)
   end)

   it("pause and go on", function()
      assert.matches("takes no more input", select(2, call("pause", { true })))
      assert.matches("was not paused", select(2, call("resume", { false })))
   end)

   it("fail with the job's message", function()
      assert.equal("no step", half.failure(call, "peek", { nil, "no step", 1 }, "map"))
   end)

   it("reload and undo", function()
      call("undo", { 7 })
      assert.same({ stored = 2 }, engine.asked.fields)
      call("reload", { 7 }, "other.lua")
      assert.same({ script = "/real/other.lua" }, engine.asked.fields)
   end)
end)

describe("the prompt", function()
   it("calls a function by its name alone", function()
      engine.answers = { ask = { {} } }
      local world = attached.new("d")
      assert.same({}, (half.capture(world.show, world, world.env.errors)))
      assert.is_nil(world:show(5))
   end)

   it("helps", function()
      assert.equal(#attached.new("d").topics(), #attached.new("d").help())
      assert.matches("^undo%(%)", attached.new("d").help("undo")[1])
      assert.matches("no nope here", attached.new("d").help("nope")[1])
      assert.matches("without a key, the first states$", attached.new("d").help("state")[1])
      assert.equal("two", attached.new("d"):line_of(2, "one\ntwo"))
   end)
end)
